// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
)

// A client's fencing request reaches the DC even if the DC's CIB daemon is down or hung. With an outdated outlet or
// level, the fencing would succeed although its target keeps running. The request therefore waits until the DC has seen
// an empty write of its own. If the DC hands over its role meanwhile, the client's node repeats the request.

const (
	// maxRequestHold is longer than the time after which a hung CIB daemon is restarted.
	maxRequestHold  = 20 * time.Second
	maxHeldRequests = 1024
)

// A heldRequest is a client's fencing request that waits for the DC's CIB to be current.
type heldRequest struct {
	fencing.Request
	until       time.Duration
	hasCaughtUp bool // the DC has seen all writes that preceded the request
}

// holdRequest queues a client's request for [fencer.releaseRequests].
func (f *fencer) holdRequest(req fencing.Request) {
	if slices.ContainsFunc(f.held, func(h *heldRequest) bool { return h.ID == req.ID }) {
		return
	}
	if len(f.held) >= maxHeldRequests {
		f.sendOutput(fencing.Refuse(req, "too many fencing requests are waiting; try again", f.Now.Wall))
		return
	}
	h := &heldRequest{Request: req, until: f.Now.Mono + maxRequestHold}
	f.held = append(f.held, h)
	f.writer.catchUp(func() { h.hasCaughtUp = true })
}

// releaseRequests starts or refuses the held requests that have waited long enough, in the order of their arrival.
func (f *fencer) releaseRequests() {
	for ; len(f.held) > 0; f.held = f.held[1:] {
		isCurrent := !f.Stale && !f.CIBCheck.Pending && !f.DistrustsCIB()
		switch h := f.held[0]; {
		case h.hasCaughtUp && isCurrent, f.hasBegun(h.ID):
			f.startFencing(h.Request)
		case f.Now.Mono >= h.until:
			why := "the CIB of " + f.Cfg.Name + " may be outdated: make sure that cibd runs on all nodes in the ring, and try again"
			f.sendOutput(fencing.Refuse(h.Request, why, f.Now.Wall))
		default:
			f.Emit(step.SetTimer{Name: timerRequests, At: h.until})
			return
		}
	}
}

// hasBegun reports whether this DC or an earlier one has started the request with the given ID.
func (f *fencer) hasBegun(id string) bool {
	return f.Fences.HasResult(id) || slices.ContainsFunc(f.Fences.Announced(), func(e fencing.Event) bool { return e.ID == id })
}

// catchUp calls a function once the local copy of the CIB shows all writes that have been acknowledged so far. It does
// not call the function if the CIB refuses a write.
func (w *writer) catchUp(then func()) {
	req := cib.Request{Op: cib.OpModify, Section: "status", Data: []byte("<status/>")}
	w.inFlight[w.emitWrite(req)] = func(v cib.Version, err error) {
		if err == nil || cib.OutcomeOf(err) == cib.OutcomeMade {
			w.whenSeen(v, then)
		}
	}
}
