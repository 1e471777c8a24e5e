// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that a refresh does not disturb a live migration. An administrator refreshes the resource vm
// while its migrate_to action is running. No action fails, so vm must keep running on the target node. The
// dependent resource app must not start unless vm is running. Each control case runs the same scenario without the
// refresh.
func TestRefreshDoesNotDisturbLiveMigration(t *testing.T) {
	const refresh = "\nrefresh resource=vm node=node3 after=10ms"
	for _, kind := range []string{"vm", "clone max=1"} {
		t.Run(kind, func(t *testing.T) {
			v := variant{text: `cluster nodes=3
resource name=vm migrate_to=5s migrate_from=3s kind=` + kind + `
resource name=app after=vm beside=1
move resource=vm to=node2
move resource=vm to=node3
write on=migrate_to after=1s` + refresh}
			if kind != "vm" {
				v.meta = [][3]string{{"vm-meta", "allow-migrate", "true"}}
			}
			keepsGuarantees(t, v.without(refresh), v, func(trace string) string {
				_, later, _ := strings.Cut(trace, "STEP move resource=vm to=node3")
				if strings.Contains(later, "node3 agent: stop of vm begins") {
					return "the migrated service was stopped on the target"
				}
				return ""
			})
		})
	}
}
