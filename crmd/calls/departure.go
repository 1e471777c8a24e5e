// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package calls

import (
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
)

// A client that asks for a fencing needs more than the cluster does. The cluster can recover once the target runs no
// resources, but a client such as a lock manager protects programs that the cluster does not control. It is therefore
// told of a device's success only when the target has left the ring.

const timerDeparture = "departure"

// A reportedFencing is a client's fencing request for which a device has reported success.
type reportedFencing struct {
	fenceCall
	result   fencing.Event
	deadline time.Duration // the time by which the ring would notice that the target is off
}

// awaitDeparture postpones the reply to a call until its target has left the ring.
func (b *Book) awaitDeparture(call fenceCall, result fencing.Event) {
	if orderedAt, ok := b.Fences.OrderedAt(result.ID); ok {
		call.at = max(call.at, orderedAt)
	}
	b.reported = append(b.reported, reportedFencing{call, result, b.Now.Mono + b.LossDetectionLimit()})
	b.CheckDepartures()
}

// CheckDepartures replies to the fencing calls whose targets have left the ring, or have failed to do so in time. Call it
// after each event.
func (b *Book) CheckDepartures() {
	b.reported = slices.DeleteFunc(b.reported, func(r reportedFencing) bool {
		e := r.result
		switch n := b.Peers.ByName(e.Target); {
		case n == nil || !b.Record(n).InRingSince(r.at) || b.Record(n).Outlived(r.boot):
			b.reply(r.token, nil)
		case b.Now.Mono >= r.deadline:
			e.Why = "device " + e.Device + " reported success, but the node is still in the ring; " +
				"check the device, or switch the machine off by hand"
			b.reply(r.token, fencingError(e))
		default:
			return false
		}
		return true
	})
	if len(b.reported) > 0 {
		b.Emit(step.SetTimer{Name: timerDeparture, At: b.reported[0].deadline})
	}
}
