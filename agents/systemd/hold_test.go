// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/agents"
)

// reloadingSystemd is a fake systemd that is busy with a daemon reload. A request to create a hold unit blocks
// until the reload has ended.
type reloadingSystemd struct {
	*fake
	reloadEnds <-chan time.Time
	holds      *atomic.Int32
}

func (s reloadingSystemd) hold(ctx context.Context, _ string) error {
	select {
	case <-s.reloadEnds:
		s.holds.Add(1)
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// This test checks that a hold unit is created in the background if a long daemon reload makes the first attempt
// time out. The background attempt matters for a resource without a recurring monitor, because no later action
// would create the hold unit.
func TestSlowDaemonReloadOnlyDelaysCreatingTheHoldUnit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const reload = 10 * holdTimeout
		f := &fake{u: unit{load: "loaded", active: "active"}}
		c, holds := class(t, f), new(atomic.Int32)
		c.mgr = reloadingSystemd{fake: f, reloadEnds: time.After(reload), holds: holds}
		if r := run(t, c, "monitor"); r.Exit != agents.OK || holds.Load() != 0 {
			t.Fatalf("the probe failed or waited for the reload: %+v", r)
		}
		time.Sleep(2 * reload)
		if got := holds.Load(); got != 1 {
			t.Errorf("%d hold units were created, want 1", got)
		}
	})
}
