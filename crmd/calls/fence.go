// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package calls

import (
	"fmt"
	"maps"
	"slices"
	"strings"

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
	req := wire.FenceRequest{
		ID: b.Cfg.NewID(), Target: ev.Node, Action: ev.Action, Client: "stonith_admin", Origin: b.Cfg.Name,
		Timeout: ev.Timeout, Delay: ev.Delay, AdminEpoch: b.Version.AdminEpoch, Epoch: b.Version.Epoch,
	}
	if ev.Tag != "" {
		req.Client += fmt.Sprintf(".%.*s", maxTag, quote.Line(ev.Tag))
	}
	call := fenceCall{token: ev.Token, req: req}
	if n := b.Peers.ByName(ev.Node); n != nil {
		call.boot, call.controller = b.Record(n).Boot(), n.Member
		if n.Online() {
			// Include the target's boot ID only if the target is online. For an absent target, this node and the DC
			// might remember different boot IDs indefinitely.
			req.BootID = call.boot
		}
	}
	b.fences[req.ID] = call
	if b.DC != (messaging.MemberID{}) {
		b.Send(&wire.Message{FenceRequest: &req})
	}
	return nil
}

// DCChanged resends the pending fencing requests to the new DC. Three kinds of request fail instead of being resent. A
// reboot request fails if the target has rebooted since the request, because the new DC would reboot the target again.
// A manual confirmation (stonith_admin --confirm) fails because only the administrator knows whether the node is still
// down. An unfencing request fails because the target might have been fenced since the request.
func (b *Book) DCChanged() {
	for _, target := range slices.Sorted(maps.Keys(b.manuals)) {
		b.Fenced(fencing.Event{Target: target, Action: "off", Device: "manual_ack"}.Lapsed())
	}
	for _, id := range slices.Sorted(maps.Keys(b.fences)) {
		call := b.fences[id]
		req := call.req
		var why string
		switch n := b.Peers.ByName(req.Target); {
		case req.Action == "on":
			why = "the DC changed before the request was answered; check the state of " + req.Target +
				", and repeat the command if necessary"
		case n != nil && req.Action == "reboot" && b.Record(n).Outlived(call.boot):
			why = req.Target + " has restarted since the request, but no device confirmed the fencing"
		default:
			b.Send(&wire.Message{FenceRequest: &req})
			continue
		}
		b.Fenced(fencing.Event{
			ID: id, Target: req.Target, Action: req.Action, State: fencing.StateFailed, Cause: string(fencing.Withdrawn), Why: why,
		})
	}
}

// confirmFenced sends the DC an operator's confirmation that a node is down.
func (b *Book) confirmFenced(ev step.ConfirmFenced) error {
	if b.DC == (messaging.MemberID{}) {
		return errAwaitDC
	}
	key := strings.ToLower(ev.Node)
	b.manuals[key] = append(b.manuals[key], ev.Token)
	b.Send(&wire.Message{FenceManual: &wire.FenceManual{Target: ev.Node, Client: "stonith_admin", Origin: b.Cfg.Name}})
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

// Fenced reports a completed fencing operation to the callers that are waiting for it.
func (b *Book) Fenced(e fencing.Event) {
	var err error
	if e.State == fencing.StateFailed {
		err = fencingError(e)
	}
	b.noteLateFencing(e)
	if f, ok := b.fences[e.ID]; ok {
		delete(b.fences, e.ID)
		if err == nil {
			err = b.checkSelfFencing(f.token, e)
		}
		if err == nil && e.Action != "on" && !b.CutsOff(e.Device) {
			b.awaitDeparture(f, e)
		} else {
			b.replyFencing(f.token, err)
		}
	}
	if e.Manual() {
		for _, t := range b.manuals[strings.ToLower(e.Target)] {
			b.reply(t, err)
		}
		delete(b.manuals, strings.ToLower(e.Target))
	}
}
