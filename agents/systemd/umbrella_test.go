// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"strings"
	"testing"
	"testing/synctest"

	sd "github.com/coreos/go-systemd/v22/dbus"

	"github.com/quorate/quorate/agents"
)

func TestUmbrellaUnitIsDeadOnlyIfNoPartRuns(t *testing.T) {
	failed := sd.UnitStatus{Name: "db.service", ActiveState: "failed"}
	for name, c := range map[string]struct {
		parts          []sd.UnitStatus
		starting, dead string
	}{
		"the only part has failed":    {parts: []sd.UnitStatus{failed}, dead: "db.service"},
		"only a timer is left":        {parts: []sd.UnitStatus{failed, {Name: "dump.timer", ActiveState: "active"}}, dead: "db.service"},
		"another part runs":           {parts: []sd.UnitStatus{failed, {Name: "other.service", ActiveState: "active"}}},
		"an unwanted part has failed": {parts: []sd.UnitStatus{{Name: "other.service", ActiveState: "failed"}}},
		"the part has finished":       {parts: []sd.UnitStatus{{Name: "db.service", ActiveState: "inactive"}}},
		"another part is starting": {
			parts: []sd.UnitStatus{failed, {Name: "other.service", ActiveState: "inactive", JobType: "start"}}, starting: "other.service",
		},
	} {
		if starting, dead := judgeParts(c.parts, []string{"db.service"}); starting != c.starting || dead != c.dead {
			t.Errorf("%s: the starting part is %q, and the dead part is %q", name, starting, dead)
		}
	}
}

// None of these units works, but each needs a stop. The result must be neither a success nor "not running".
func TestUnitThatNeedsAStopIsReportedAsFailed(t *testing.T) {
	for _, c := range []struct {
		action, reason string
		u              unit
	}{
		{"monitor", "going to restart", unit{active: "activating", sub: "auto-restart"}},
		{"monitor", "db.service has failed", unit{active: "active", deadPart: "db.service"}},
		{"monitor", "db.service still runs", unit{active: "failed", leftoverPart: "db.service"}},
		{"start", "db.service has failed", unit{active: "active", deadPart: "db.service"}},
		{"start", "still starting: db.service", unit{active: "active", startingPart: "db.service"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			c.u.load = "loaded"
			r := run(t, class(t, &fake{u: c.u, jobResult: "done"}), c.action)
			if r.Exit != agents.GenericError || !strings.Contains(r.Reason, c.reason) {
				t.Errorf("%s of %+v: %+v", c.action, c.u, r)
			}
		})
	}
}
