// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// reportNeedlessRestart returns a complaint if vm was restarted, or app was stopped, after the migration of vm began.
func reportNeedlessRestart(trace string) string {
	_, later, ok := strings.Cut(trace, "agent: migrate_to of vm begins")
	switch {
	case !ok:
		return "vm did not migrate"
	case strings.Contains(later, "agent: start of vm begins"):
		return "vm was restarted although nothing had failed"
	case strings.Contains(later, "agent: stop of app begins"):
		return "app was stopped although nothing had failed"
	}
	return ""
}

// This test checks that a live migration to a remote node is finished after maintenance has interrupted it. The
// maintenance begins during migrate_to, and nothing fails. In the control cases, the target is a cluster node.
func TestMigrationToRemoteNodeIsFinishedAfterMaintenance(t *testing.T) {
	for _, step := range []string{"maintenance", "unmanage resource=vm", "unmanage node=node3"} {
		v := variant{text: `cluster nodes=3 faults=none
remote
resource name=vm kind=vm migrate_to=30s prefer=node3
resource name=app after=vm prefer=node2
write
move resource=vm to=far
` + step + " for=2m on=migrate_to after=2s"}
		t.Run(step, func(t *testing.T) {
			keepsGuarantees(t, v.replacing("to=far", "to=node1"), v, reportNeedlessRestart)
		})
	}
}
