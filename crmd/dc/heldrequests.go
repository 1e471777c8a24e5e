// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
)

// This file delays fencing requests from clients while the DC's CIB might be outdated. A request reaches the DC
// even if the DC's CIB daemon is down or hung. If the DC used an outdated power outlet or fencing level, the
// fencing could report success while the target kept running. If the DC role moves to another node during the
// delay, the client's node repeats the request.
//
// The DC does not use a test write to find out whether its CIB is current. Such a write could hang, because the fencing
// target might be blocking all CIB writes.

const (
	// maxRequestHold is the maximum delay of a request. The delay is long enough for a hung CIB daemon to be
	// restarted.
	maxRequestHold  = 20 * time.Second
	maxHeldRequests = 1024
)

// A heldRequest is a client's fencing request that waits for the DC's CIB to be current.
type heldRequest struct {
	fencing.Request
	needs cib.Version // the configuration that the client's node has seen
	boot  string      // the target's boot ID, from the client's node or else from the DC's records
	until time.Duration
}

// onFenceRequest starts a fencing that a client has requested.
func (f *fencer) onFenceRequest(msg *wire.FenceRequest) {
	if f.Root == nil {
		return
	}
	if msg.Client == fencing.Controller && f.Options.Bool("maintenance-mode") {
		// A node is asking for its own fencing. Ignore the request in maintenance mode. A node sends such a request
		// only if it does not know of maintenance mode, for example because its CIB daemon is down. The node's
		// controller will exit even without the fencing.
		f.Log(step.Warn, "ignoring a node's request to be fenced because the cluster is in maintenance mode", "target", msg.Target)
		return
	}
	timeout := msg.Timeout
	if timeout <= 0 {
		timeout = f.Options.Duration("stonith-timeout")
	}
	req := fencing.Request{
		ID: msg.ID, Target: msg.Target, Action: msg.Action, Client: msg.Client, Origin: msg.Origin, Timeout: timeout,
		Delay: max(msg.Delay, 0), NoDelay: msg.Delay < 0,
	}
	f.admitRequest(req, cib.Version{AdminEpoch: msg.AdminEpoch, Epoch: msg.Epoch}, msg.BootID)
}

// admitRequest starts, delays or refuses a client's fencing request. The argument "boot" is the target's boot ID
// as known to the client's node, or "" if that ID is unknown.
func (f *fencer) admitRequest(req fencing.Request, needs cib.Version, boot string) {
	hasSameTarget := func(h heldRequest) bool { return strings.EqualFold(h.Target, req.Target) }
	switch {
	case slices.ContainsFunc(f.held, func(h heldRequest) bool { return h.ID == req.ID }):
	case f.hasBegun(req.ID), req.Client == fencing.Controller:
		// Do not delay a request that has already begun. Do not delay a node's request for its own fencing either,
		// because that node's controller is about to exit.
		f.startFencing(req)
	case req.Action == "on" && slices.ContainsFunc(f.held, hasSameTarget):
		f.refuse(req, "the node is being fenced")
	case req.Action == "on": // A delayed unfencing could undo a later fencing.
		if why := f.whyNotUnfenceOnRequest(req.Target); why != "" {
			f.refuse(req, why)
		} else {
			f.startFencing(req)
		}
	case len(f.held) >= maxHeldRequests:
		f.refuse(req, "too many fencing requests are waiting; try again")
	default:
		h := heldRequest{Request: req, needs: needs, until: f.Now.Mono + maxRequestHold, boot: boot}
		if n := f.Peers.ByName(req.Target); n != nil && boot == "" {
			h.boot = f.Record(n).Boot()
		}
		f.held = append(f.held, h)
		f.releaseRequests()
	}
}

// releaseRequests starts or refuses the held requests that have waited long enough, in the order of their arrival.
func (f *fencer) releaseRequests() {
	for ; len(f.held) > 0; f.held = f.held[1:] {
		h := f.held[0]
		n := f.Peers.ByName(h.Target)
		switch {
		case f.hasBegun(h.ID), h.Action == "reboot" && f.coordinator.WouldShare(h.Request):
			f.startFencing(h.Request) // The request shares the result of a running operation.
		case h.Action == "reboot" && n != nil && f.Record(n).Outlived(h.boot):
			f.refuse(h.Request, h.Target+" has restarted since the request, and no device confirmed the fencing")
		case !f.Stale && !f.DistrustsCIB() && !f.LacksFenceConfig() && f.Version.Compare(h.needs) >= 0:
			f.startFencing(h.Request)
		case f.Now.Mono >= h.until:
			f.refuse(h.Request, "the CIB of "+f.Cfg.Name+" may be outdated: make sure that cibd runs on all nodes, and try again")
		default:
			f.Emit(step.SetTimer{Name: timerRequests, At: h.until})
			return
		}
	}
}

func (f *fencer) refuse(req fencing.Request, why string) {
	f.sendOutput(fencing.Refuse(req, why, f.Now.Wall))
}

// hasBegun reports whether this DC or an earlier one has started the request with the given ID.
func (f *fencer) hasBegun(id string) bool {
	return f.Fences.HasResult(id) || slices.ContainsFunc(f.Fences.Announced(), func(e fencing.Event) bool { return e.ID == id })
}

// whyNotUnfenceOnRequest checks a client's request to unfence a node. It returns the reason to refuse the request,
// or "" if the request is allowed. A node in the ring must not be running an old copy of a resource. The same rule
// applies when the scheduler plans an unfencing. An absent node is not checked: the client might only want to
// switch on the node's power, and the cluster cannot know whether the node has rebooted.
func (f *fencer) whyNotUnfenceOnRequest(target string) string {
	switch n := f.Peers.ByName(target); {
	case f.isConnected(target):
		return f.whyOldCopyIsUnsafe(f.Remote(target), f.Remote(target))
	case n == nil || !n.Ring:
		return ""
	case f.Record(n).AwaitsUnfencing && f.joins.phase(n.Member) != join.Confirmed:
		return whyUnjoined
	default:
		return f.whyOldCopyIsUnsafe(n.Name, n.UUID())
	}
}
