// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package calls

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/messaging"
)

// maxTag limits the length of a caller's tag, which is stored in the fencing history on every node.
const maxTag = 64

// errAwaitDC is the error for a request that cannot wait for a DC to be elected. Postponing such a request would be
// unsafe, because the state of the target node might change before the election ends.
var errAwaitDC = fmt.Errorf("%w: wait until crm_mon shows a DC, check the state of the node, and repeat the command", crmd.ErrNoDC)

// requestFencing asks the DC to fence a node. If there is no DC, an "off" or "reboot" request is postponed until a
// DC has been elected. An unfencing request ("on") fails immediately instead, because a postponed unfencing could
// undo a fencing that happens in the meantime.
func (b *Book) requestFencing(ev step.Fence) error {
	if !slices.Contains([]string{"off", "reboot", "on"}, ev.Action) {
		return fmt.Errorf("%w: unknown fencing action %q; expected off, reboot or on", crmd.ErrInvalid, ev.Action)
	}
	if ev.Action == "on" && b.DC == (messaging.MemberID{}) {
		return errAwaitDC
	}
	req := fencing.Request{
		ID: b.Cfg.NewID(), Target: ev.Node, Action: ev.Action, Client: "stonith_admin", Origin: b.Cfg.Name,
		Timeout: ev.Timeout, Delay: ev.Delay, Version: b.Epoch(),
	}
	if ev.Tag != "" {
		req.Client += fmt.Sprintf(".%.*s", maxTag, quote.Line(ev.Tag))
	}
	if n := b.Peers.ByName(ev.Node); n != nil && n.Online() {
		req.BootID, req.Member = n.BootID, n.Member
	}
	b.fences[req.ID] = fenceCall{token: ev.Token, req: req}
	if b.DC != (messaging.MemberID{}) {
		b.Send(&wire.Message{FenceRequest: &req})
	}
	return nil
}

// DCChanged repeats the pending fencing requests to the new DC. An unfencing fails instead, because its target may have been fenced
// since the request.
func (b *Book) DCChanged() {
	for _, id := range slices.Sorted(maps.Keys(b.fences)) {
		switch req := b.fences[id].req; req.Action {
		case "": // a confirmation, which needs no DC
		case "on":
			b.Fenced(req.Failure("the DC changed before the request was answered; check the state of "+req.Target+
				", and repeat the command if necessary", fencing.Withdrawn, b.Now.Wall))
		default:
			b.Send(&wire.Message{FenceRequest: &req})
		}
	}
}

// confirmFenced handles an administrator's word that a node is down.
func (b *Book) confirmFenced(ev step.ConfirmFenced) error {
	if !b.IsConnected() || b.Root == nil {
		return errAwaitDC
	}
	b.fences[b.confirm(ev.Node)] = fenceCall{token: ev.Token}
	return nil
}

// clearFencing tells all nodes to clear their fencing history.
func (b *Book) clearFencing(ev step.ClearFencing) error {
	if b.Member == (messaging.MemberID{}) {
		return crmd.ErrNoDC
	}
	id := b.Cfg.NewID()
	b.clears[id] = ev.Token
	b.Send(&wire.Message{FenceForget: &wire.FenceForget{ID: id, Target: ev.Node}})
	return nil
}

// Cleared replies to the call that asked to clear the fencing history.
func (b *Book) Cleared(id string) {
	if t, ok := b.clears[id]; ok {
		delete(b.clears, id)
		b.reply(t, nil)
	}
}

// Fenced reports a completed fencing operation to the caller that is waiting for it.
func (b *Book) Fenced(e fencing.Event) {
	if n := b.Peers.ByName(e.Target); n != nil && e.State == fencing.StateSuccess {
		b.covered[n.ID] = max(b.covered[n.ID], e.Covers)
	}
	if call, ok := b.fences[e.ID]; ok {
		delete(b.fences, e.ID)
		var err error
		if e.State == fencing.StateFailed {
			err = fencingError(e)
		}
		b.replyFencing(call.token, err)
	}
}

// CatchUp answers the calls whose results this node has only learned from another node's history.
func (b *Book) CatchUp() {
	for _, id := range slices.Sorted(maps.Keys(b.fences)) {
		if e, hasEnded := b.Fences.Result(id); hasEnded {
			b.Fenced(e)
		}
	}
}

// replyFencing delivers the result of a fencing request, which may have been made on behalf of a [failedCall].
func (b *Book) replyFencing(t step.Token, err error) {
	i := slices.IndexFunc(b.failed, func(f *failedCall) bool { return f.Token == t })
	if i < 0 {
		b.reply(t, err)
		return
	}
	f := b.failed[i]
	f.isAsking, f.failure = false, err
	f.retryAt = b.Now.Mono + time.Duration(f.attempts)*attemptPause
}
