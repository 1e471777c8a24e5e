// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks that the cluster does not lose track of a migrating resource. The resource reaches the target node
// only after a probe has found it stopped there. During migrate_to, the controller on the target node restarts, and an
// administrator refreshes the resource. The migrate_to action times out, and the cluster probes the resource on the
// target node. The resource arrives there after the probe, so the cluster must not start the resource on another node.
// The control cases omit either the controller restart or the refresh.
func TestVMThatArrivesAfterProbeIsNotDuplicated(t *testing.T) {
	const (
		restart = "\nkill daemon=crmd node=node3 after=2s"
		refresh = "\nrefresh resource=vm after=2s"
	)
	for name, steps := range map[string]string{
		"the move is reverted":    restart + refresh + "\nmove resource=vm to=node2 after=1s",
		"the refresh comes first": refresh + restart + "\nmove resource=vm to=node2 after=1s",
		"the move stays":          restart + refresh,
	} {
		v := variant{text: `cluster nodes=3
resource name=vm kind=vm prefer=node2 migrate_to=5s
fail-action resource=vm action=migrate_to how=unkillable for=10s
move resource=vm to=node3
write on=migrate_to after=1s` + steps}
		t.Run(name+", without the restart", func(t *testing.T) { keepsGuarantees(t, v.without(restart), v, nil) })
		t.Run(name+", without the refresh", func(t *testing.T) { keepsGuarantees(t, v.without(refresh), v, nil) })
	}
}
