// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks a migration whose source is a remote node. The connection to the source is lost, so migrate_to is
// recorded as failed, although the agent keeps running. The cluster stops the resource on the target, but that stop
// must not count as proof that the resource is inactive there. The resource arrives after the stop on the target, and
// the source reconnects before it is fenced. In the control case, the migration ends before that stop.
func TestEarlyStopOnTargetDoesNotCountAfterRemoteSourceReconnects(t *testing.T) {
	const text = `cluster
remote
device kind=switch delay=15s
resource name=vm kind=vm prefer=far migrate_to=30s
move resource=vm to=far
move resource=vm to=node3
partition for=25s node=far on=migrate_to after=1ms
move resource=vm to=node1 after=12s`
	keepsGuarantees(t, variant{text: strings.Replace(text, "migrate_to=30s", "migrate_to=8s", 1)}, variant{text: text}, nil)
}

// This test checks that a resource keeps running after it has migrated to a cluster node. The source node is cut off
// for a few seconds, but completes the migration. It then runs a stop for the resource because it has lost quorum, and
// returns before it is fenced. The test avoids a source node that is also the DC, because that case is a known
// limitation (see docs/operations/limits.md).
func TestMigratedResourceIsNotRestartedAfterSourceReturns(t *testing.T) {
	const text = `cluster
device kind=switch delay=15s
resource name=vm kind=vm prefer=node1 migrate_to=8s
move resource=vm to=node1
move resource=vm to=node3
partition for=6s node=node1 on=migrate_to after=2s`
	for timing := range 12 {
		trace, failure := variant{text: text}.play(t, timing)
		if strings.Contains(trace, "DC node1 left") {
			trace, failure = variant{text: strings.ReplaceAll(text, "node1", "node2")}.play(t, timing)
		}
		_, outage, _ := strings.Cut(trace, "STEP partition")
		_, later, hasArrived := strings.Cut(outage, "vm has arrived")
		if isRestarted := strings.Contains(later, "agent: start of vm begins"); !hasArrived || isRestarted || failure != nil {
			t.Errorf("timing %d: arrived: %t, restarted: %t, checker: %v", timing, hasArrived, isRestarted, failure)
		}
	}
}
