// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package calls

import (
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// A client that requests a fencing needs a stronger guarantee than the cluster needs for recovery. The cluster
// only has to know that the target runs no cluster resources. A client such as a lock manager also depends on
// programs that the cluster does not control, and those programs might still be running on the target. A
// successful result from the fence device is therefore not enough. The controller reports success to the client
// only after the target has also left the ring.

const timerDeparture = "departure"

// A reportedFencing is a client's fencing request for which a device has reported success.
type reportedFencing struct {
	fenceCall
	result fencing.Event
	at     time.Duration // when the result arrived
}

// awaitDeparture postpones the reply to a fencing call until the fencing target has left the ring.
func (b *Book) awaitDeparture(call fenceCall, result fencing.Event) {
	b.reported = append(b.reported, reportedFencing{call, result, b.Now.Mono})
	b.checkReported()
}

// checkReported replies to each pending fencing call if the target has left the ring, or if the time limit for
// leaving has expired.
func (b *Book) checkReported() {
	b.observeRing()
	b.reported = slices.DeleteFunc(b.reported, func(r reportedFencing) bool {
		e := r.result
		switch {
		case b.hasDeparted(r.fenceCall):
			b.replyFencing(r.token, nil)
		case b.Now.Mono >= r.at+b.LossDetectionLimit():
			e.Why = "device " + e.Device + " reported success, but the node is still in the ring; " +
				"check the device, or switch the machine off by hand"
			b.replyFencing(r.token, fencingError(e))
		default:
			return false
		}
		return true
	})
	if len(b.reported) > 0 {
		b.Emit(step.SetTimer{Name: timerDeparture, At: b.reported[0].at + b.LossDetectionLimit()})
	}
}

// observeRing checks whether a new ring has formed. If so, it sets mayHaveRebooted on each pending fencing call
// whose target might have rebooted.
//
// If a machine reboots within the token timeout, the other nodes never see it leave the ring. They only see a new
// ring with the same members as the previous ring, and cannot tell which machine has rebooted. In that case,
// observeRing sets mayHaveRebooted on all pending calls.
func (b *Book) observeRing() {
	if b.ring == b.Quorum.Ring {
		return
	}
	var members []messaging.NodeID
	for _, n := range b.Quorum.Nodes {
		if n.Member {
			members = append(members, n.ID)
		}
	}
	before := b.members
	b.ring, b.members = b.Quorum.Ring, members
	mark := func(call fenceCall) fenceCall {
		n := b.Peers.ByName(call.req.Target)
		hasStayed := n != nil && slices.Contains(before, n.ID) && slices.Contains(members, n.ID)
		call.mayHaveRebooted = call.mayHaveRebooted || !hasStayed || slices.Equal(before, members)
		return call
	}
	for id, call := range b.fences { // any order: each call is updated independently
		b.fences[id] = mark(call)
	}
	for i, r := range b.reported {
		b.reported[i].fenceCall = mark(r.fenceCall)
	}
}

// hasDeparted reports whether the target of a fencing call has left the ring at some point after the call was
// made, as far as this node can tell.
func (b *Book) hasDeparted(call fenceCall) bool {
	n := b.Peers.ByName(call.req.Target)
	if n == nil || !n.Ring || b.Record(n).Outlived(call.boot) {
		return true
	}
	return call.mayHaveRebooted && (!n.Online() || n.Member != call.controller)
}
