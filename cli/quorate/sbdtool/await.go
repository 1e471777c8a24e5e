// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sbdtool

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/internal/clock"
)

const (
	// diskTimeout is how long to wait for at least one SBD disk to appear. The sbd daemon uses the same timeout by
	// default.
	diskTimeout = 2 * time.Minute
	// senderGrace is added to msgwait when this node waits for its own fencing to complete. The node that wrote
	// the poison pill needs this extra time to verify that the pill is still on the disk.
	senderGrace = 2 * time.Second
)

// awaitFencing checks whether this node's slot holds a poison pill. If so, it waits long enough for the node that
// wrote the pill to complete the fencing. It returns a message that describes what it did.
//
// awaitFencing must run before the sbd daemon starts, because sbd clears the node's slot at startup. If sbd
// cleared the slot before msgwait had passed, fence_quorate_sbd would write the poison pill again, and the node
// would be reset after every boot.
func awaitFencing(ctx context.Context, s sbd.Settings) string {
	if s.CleanStart || s.Delay < 0 {
		return "no need to wait for fencing: SBD_STARTMODE or SBD_DELAY_START already keeps sbd from clearing a poison pill too early"
	}
	var wait time.Duration
	for _, t := range awaitDisks(ctx, s.Devices) {
		if at := t.Find(s.Node); at >= 0 && t.Slots[at].Message.Pill() {
			wait = max(wait, t.Header.MsgWait+senderGrace-s.Delay)
		}
	}
	if wait == 0 {
		return "no need to wait for fencing: there is no sign that this node is being fenced"
	}
	pause(ctx, wait)
	return "found a poison pill, and waited " + wait.String() + " for the fencing of this node to complete"
}

// awaitDisks reads the disks as soon as one of them exists.
func awaitDisks(ctx context.Context, devices []string) []sbd.Table {
	ctx, cancel := context.WithTimeout(ctx, diskTimeout)
	defer cancel()
	for ; ctx.Err() == nil; pause(ctx, time.Second) {
		tables, faults := disks.Tables(ctx, clock.Runtime(), devices)
		if slices.ContainsFunc(faults, func(err error) bool { return !errors.Is(err, fs.ErrNotExist) }) {
			return tables
		}
	}
	return nil
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
