// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"testing"

	"github.com/quorate/quorate/pengine/internal/terse"
)

func TestMigratedResourceSurvivesLossOfSourceDuringCleanup(t *testing.T) {
	const history = `option dc-version=2.1.5-quorate stonith-enabled=true
node n1 lost
primitive f class=stonith type=fence_xvm
` + runningVM + `ran n1 vm migrate_to migrate_source=n1 migrate_target=n2
ran n2 vm migrate_from migrate_source=n1 migrate_target=n2
ran n1 vm stop status=-1 rc=193 id=vm_last_0`
	for name, c := range map[string]struct {
		stopKey  string
		restarts bool
	}{
		"the stop belongs to the migration":  {},
		"a start may have preceded the stop": {" transition-key=9:5:0:11111111-2222-3333-4444-555555555555", true},
	} {
		t.Run(name, func(t *testing.T) {
			root, err := terse.CIB(history + c.stopKey)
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
