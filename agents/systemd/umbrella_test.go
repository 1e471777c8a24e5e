// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/agents"
)

func TestUmbrellaUnitFailsOnlyIfNoneOfItsServicesRuns(t *testing.T) {
	ended := member{name: "db", isOwnPart: true, isWanted: true, hasEnded: true}
	running := member{name: "worker", isRunning: true}
	task := member{name: "task", isOwnPart: true, isStarting: true, isTask: true}
	for name, c := range map[string]struct {
		members        []member
		starting, dead string
	}{
		"the only part has ended":    {members: []member{ended}, dead: "db"},
		"only an exporter runs":      {members: []member{ended, {name: "exporter", kind: indirectMember, isRunning: true}}, dead: "db"},
		"a bound worker runs":        {members: []member{ended, {name: "worker", kind: directMember, isRunning: true}}},
		"a bound worker is starting": {members: []member{{name: "worker", kind: directMember, isOwnPart: true, isStarting: true}}},
		"another worker runs":        {members: []member{ended, running}},
		"an unwanted part has ended": {members: []member{{name: "db", isOwnPart: true, hasEnded: true}}},
		"another resource has ended": {members: []member{{name: "db", isWanted: true, hasEnded: true}}},
		"only a task is starting":    {members: []member{ended, task}, starting: "task"},
		"a task follows the daemon":  {members: []member{running, task}},
		"a second daemon is starting": {
			members: []member{running, {name: "db", isOwnPart: true, isStarting: true}}, starting: "db",
		},
	} {
		if starting, dead := judgeParts(c.members); starting != c.starting || dead != c.dead {
			t.Errorf("%s: the starting part is %q, and the dead part is %q", name, starting, dead)
		}
	}
}

// This test checks the result of an action on a unit that is only partly active. Such a unit does not provide its
// service, but the cluster still has to stop it. The action must therefore report a failure, and not success or
// "not running".
func TestPartlyActiveUnitIsReportedAsFailed(t *testing.T) {
	for _, c := range []struct {
		action, reason string
		u              unit
	}{
		{"monitor", "going to restart", unit{active: "activating", sub: "auto-restart"}},
		{"monitor", "db.service has exited", unit{active: "active", deadPart: "db.service"}},
		{"monitor", "db.service is still running", unit{active: "failed", leftoverPart: "db.service"}},
		{"start", "db.service has exited", unit{active: "active", deadPart: "db.service"}},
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

func TestUnitWithFailedDependencyCountsAsExited(t *testing.T) {
	const never, once = uint64(0), uint64(1)
	for name, c := range map[string]struct {
		left, checked   uint64
		condition, want bool
	}{
		"a dependency has failed": {left: never, checked: never, want: true},
		"an assertion has failed": {left: never, checked: once, condition: true, want: true},
		"a condition is not met":  {left: never, checked: once},
		"a oneshot task has run":  {left: once, checked: once, condition: true},
	} {
		m := memberOf("db.service", map[string]any{
			"ActiveState": "inactive", "InactiveExitTimestampMonotonic": c.left,
			"ConditionTimestampMonotonic": c.checked, "ConditionResult": c.condition,
		}, true)
		if m.hasEnded != c.want {
			t.Errorf("%s: hasEnded is %t", name, m.hasEnded)
		}
	}
}
