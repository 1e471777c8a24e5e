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

// PrepareToLeave waits until this node can leave the ring without costing the other members their quorum. It returns
// at once unless they will need the quorum device, and one of them has just started and has had no answer from the
// device yet. That member would lose quorum until the answer came, which could stop its resources or let its watchdog
// expire. The callback is called once if there is a reason to wait.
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

// isPeerAwaitingDevice reports whether the other members need the quorum device without this node, and one of them may
// still get its first answer from the device. A device that has been silent for longer than its failover time since the
// ring was formed is assumed to be down.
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
