// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/beevik/etree"
)

const migratableVM = "primitive vm meta.allow-migrate=true params.size=1\nlocation l vm n1 10"

func TestParameterChangeTurnsMigrationIntoRestart(t *testing.T) {
	for name, c := range map[string]struct {
		interrupted bool
		want        []string
	}{
		"before the migration": {false, []string{"start vm on n2", "stop vm on n1"}},
		"after migrate_to":     {true, []string{"start vm on n2", "stop vm on n1", "stop vm on n2"}},
	} {
		t.Run(name, func(t *testing.T) {
			root := settledStack(t, migratableVM)
			setValue(root, "n1-attrs-standby", "on")
			if c.interrupted {
				root = interruptAfter(t, root, "vm_migrate_to_0")
			}
			setValue(root, "vm-params-size", "2")
			if got := stepsOfVM(t, root); !slices.Equal(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// This test checks that an earlier parameter change does not turn an interrupted migration into a restart. The
// test changes a parameter, lets the resource restart, and then interrupts a migration of the resource. The
// history of the migration's target still contains a probe with the old parameters. That probe must not cause
// another restart, because it is older than the running copy of the resource.
func TestMigrationContinuesAfterEarlierParameterChange(t *testing.T) {
	root := settledStack(t, migratableVM)
	setValue(root, "vm-params-size", "2")
	_, root = runTransition(t, root)
	setValue(root, "n1-attrs-standby", "on")
	root = interruptAfter(t, root, "vm_migrate_to_0")
	if got, want := stepsOfVM(t, root), []string{"migrate_from vm on n2", "stop vm on n1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// stepsOfVM returns the sorted steps of the next transition, without those of the fence device.
func stepsOfVM(t *testing.T, root *etree.Element) []string {
	t.Helper()
	steps := slices.DeleteFunc(stackSteps(afterResults(t, root).Result.Graph), func(step string) bool {
		return strings.Contains(step, " fence on ")
	})
	slices.Sort(steps)
	return steps
}
