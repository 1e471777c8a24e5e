// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"regexp"
	"strings"
	"testing"
)

// This test checks that a resource can be moved again while it is still migrating. The first live migration must
// finish, and a second live migration must take the resource to the new target. This must work at every stage of
// the first migration, and even if the DC changes during that migration.
func TestInterruptedMigrationIsCompleted(t *testing.T) {
	const cluster = "cluster nodes=4\nresource name=vm migrate_to=20s migrate_from=20s stop=20s prefer=node2 "
	kinds := map[string]variant{
		"primitive": {text: cluster + "kind=vm"},
		"clone":     {text: cluster + "kind=clone max=1", meta: [][3]string{{"vm-meta", "allow-migrate", "true"}}},
	}
	interruptions := map[string]string{
		"migrate_to":             "write on=migrate_to after=1s",
		"migrate_from":           "write on=migrate_from after=1s",
		"stop":                   "write on=stop after=1s",
		"new DC in migrate_to":   "kill node=dc daemon=crmd on=migrate_to after=1s",
		"new DC in migrate_from": "kill node=dc daemon=crmd on=migrate_from after=1s",
	}
	for kind, v := range kinds {
		for name, step := range interruptions {
			for _, to := range []string{"node2", "node4"} {
				t.Run(kind+"/"+name+"/"+to, func(t *testing.T) {
					v := v
					v.text += "\nmove resource=vm to=node3\n" + step + "\nmove resource=vm after=1s to=" + to
					want := "node2 migrate_to, node3 migrate_from, node2 stop, node3 migrate_to, " + to + " migrate_from, node3 stop"
					// Try several timing seeds, because the timing decides the order of the nodes in the CIB's status
					// section.
					for _, timing := range []int{0, 2, 5, 6} {
						trace, failure := v.play(t, timing)
						if failure != nil {
							t.Errorf("timing %d: %v", timing, failure)
						}
						if got := actionsAfterMove(trace); got != want {
							t.Errorf("timing %d: the agents ran\n%s, want\n%s", timing, got, want)
						}
					}
				})
			}
		}
	}
}

// actionsAfterMove lists the start, stop and migration actions of the resource "vm" in a trace. It ignores the
// part of the trace before the first "move" step.
func actionsAfterMove(trace string) string {
	_, trace, _ = strings.Cut(trace, "STEP move")
	var list []string
	for _, m := range regexp.MustCompile(`(\w+) +agent: (start|stop|migrate_\w+) of vm\S* begins`).FindAllStringSubmatch(trace, -1) {
		list = append(list, m[1]+" "+m[2])
	}
	return strings.Join(list, ", ")
}

// This test checks that the migration of a remote connection finishes even if the reason for the migration
// disappears. The node that holds the connection goes into standby briefly, so the connection begins to migrate to
// another node. The standby ends before the target node has connected. The migration must still finish, and the
// connection must not be restarted.
func TestInterruptedMigrationOfConnectionIsCompleted(t *testing.T) {
	trace, failure := variant{text: `cluster nodes=3
remote
resource name=web prefer=far
hang node=node3 daemon=lrmd for=3s
hang node=node2 daemon=lrmd for=3s after=1ms
standby node=host:far for=1s after=100ms`}.play(t, 0)
	if failure != nil {
		t.Error(failure)
	}
	if _, later, _ := strings.Cut(trace, "STEP standby"); strings.Contains(later, "result of far start") ||
		!strings.Contains(later, "result of far migrate_from") {
		t.Error("the connection was restarted instead of being migrated")
	}
}
