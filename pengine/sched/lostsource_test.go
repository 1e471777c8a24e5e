// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"testing"

	"github.com/quorate/quorate/pengine/internal/terse"
)

// This test checks that a resource keeps running on n2 after migrating there from n1, even if n1 is lost during
// the final stop of the migration. The resource must restart only if the history shows that it might have become
// active on n1 again.
func TestMigratedResourceSurvivesLossOfTheSource(t *testing.T) {
	const (
		history = `option dc-version=2.1.5-quorate stonith-enabled=true
node n1 lost
primitive f class=stonith type=fence_xvm
` + runningVM + `ran n1 vm migrate_to migrate_source=n1 migrate_target=n2
ran n2 vm migrate_from migrate_source=n1 migrate_target=n2
`
		stop      = "ran n1 vm stop status=-1 rc=193 id=vm_last_0"
		laterStop = stop + " transition-key=9:5:0:11111111-2222-3333-4444-555555555555"
	)
	for name, c := range map[string]struct {
		text     string
		restarts bool
	}{
		"the stop belongs to the migration":       {stop, false},
		"a later transition ordered the stop":     {laterStop, false},
		"a start may have preceded the stop":      {"ran n2 vm start\n" + laterStop, true},
		"the resource has migrated to the source": {"ran n1 vm migrate_from migrate_source=n3 migrate_target=n1\n" + laterStop, true},
	} {
		t.Run(name, func(t *testing.T) {
			root, err := terse.CIB(history + c.text)
			if err != nil {
				t.Fatal(err)
			}
			steps := runnableSteps(graphOfCIB(t, root))
			if hasStep(steps, "stop vm on n2") != c.restarts {
				t.Errorf("want a restart: %v, got %q", c.restarts, steps)
			}
		})
	}
}
