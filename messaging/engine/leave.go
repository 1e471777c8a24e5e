// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/quorum"
)

const (
	// maxLeaveDelay limits the wait in [Engine.PrepareToLeave]. It is shorter than the time that "quorate run" gives a
	// daemon to stop.
	maxLeaveDelay = 12 * time.Second
	// leavePoll is how often PrepareToLeave checks whether it can stop waiting.
	leavePoll = 50 * time.Millisecond
)

// PrepareToLeave waits until this node can leave the ring without making the remaining members
// lose quorum. It calls onWait once if it has to wait.
//
// Waiting is necessary only if two conditions hold. First, the remaining members will need the quorum device's vote.
// Second, one of those members has just started, and has had no answer from the device yet. If this node left now, that
// member would be inquorate until the answer arrived. The member might then stop its resources, or its watchdog might
// expire.
func (e *Engine) PrepareToLeave(ctx context.Context, onWait func()) {
	for waited := time.Duration(0); waited < maxLeaveDelay; waited += leavePoll {
		var mustWait bool
		if err := e.call(ctx, func() { mustWait = e.isPeerAwaitingDevice() }); err != nil || !mustWait {
			return
		}
		if waited == 0 {
			onWait()
		}
		timer := e.cfg.Clock.NewTimer(leavePoll)
		select {
		case <-timer.C():
		case <-ctx.Done():
		}
		timer.Stop()
	}
}

// isPeerAwaitingDevice reports whether this node should delay leaving the ring. That is the
// case if both of these conditions hold:
//
//   - The remaining members would need the quorum device's vote.
//   - One of them is still waiting for its first answer from the device.
//
// Once the ring is older than the device's failover time, a device that has not answered is
// assumed to be down, and the result is false.
func (e *Engine) isPeerAwaitingDevice() bool {
	others := slices.DeleteFunc(slices.Clone(e.ringSet), func(id messaging.NodeID) bool { return id == e.cfg.Self })
	if e.cfg.Clock.Now()-e.arbitration.formedAt >= e.cfg.Device.Failover || !e.votes.DeviceDecides(others) {
		return false
	}
	r := e.votes.Result()
	return r.Quorate && slices.ContainsFunc(others, func(id messaging.NodeID) bool {
		return r.Devices[id]&(quorum.FlagDeviceRegistered|quorum.FlagDeviceAlive) == quorum.FlagDeviceRegistered
	})
}
