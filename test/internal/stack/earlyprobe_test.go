// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks that the cluster notices a migrating clone instance that arrives after the target node has been
// probed. The migrate_to action times out, but the agent cannot be killed and completes the migration later.
// Before the instance arrives, a refresh causes a probe on the target node, and a configuration change interrupts
// the recovery. Each control case runs the same scenario without the refresh.
func TestCloneInstanceThatArrivesAfterProbeIsFound(t *testing.T) {
	const refresh = "\nrefresh resource=vm after=22s"
	for _, target := range []string{"node4", "far"} {
		for name, next := range map[string]string{"is banned": "ban resource=vm", "shuts down": "shutdown for=3m"} {
			t.Run(target+" "+name, func(t *testing.T) {
				v := variant{meta: [][3]string{{"vm-meta", "allow-migrate", "true"}}, text: `cluster nodes=5
remote
resource name=vm prefer=node2 migrate_to=5s kind=clone max=2 stop=5s
move resource=vm to=node2
fail-action resource=vm action=migrate_to how=unkillable for=20s
move resource=vm to=` + target + `
ban resource=vm node=node2 after=0s
write on=migrate_to after=22s
` + next + " after=1ms node=" + target + refresh + `
write after=500ms`}
				keepsGuarantees(t, v.without(refresh), v, nil)
			})
		}
	}
}
