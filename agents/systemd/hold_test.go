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

// reloadingSystemd is a fake systemd that creates no hold unit until its daemon reload has ended.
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

// A resource without a recurring monitor has no later action that could create its hold unit.
func TestHoldUnitIsCreatedAfterLongReload(t *testing.T) {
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
