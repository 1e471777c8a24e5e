// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// Some agents move the service in migrate_from rather than in migrate_to. The tests in this file call that a
// pulled migration. In a pulled migration, the resource still runs on the source node after migrate_to has
// succeeded. If the source node has a fault at that point, the node must stop the resource or reset itself, like
// any other node with an active resource.
func TestResourceCountsAsActiveOnSourceDuringMigration(t *testing.T) {
	faults := map[string]string{
		"cut off":          "partition node=node2 for=5m",
		"target cut off":   "partition node=node3 for=5m",
		"without crmd":     "kill node=node2 daemon=crmd for=5m",
		"without cibd":     "kill node=node2 daemon=cibd for=5m",
		"without the ring": "kill node=node2 daemon=messagingd for=5m",
		"without lrmd":     "kill node=node2 daemon=lrmd for=5m",
		"fenced":           "fence node=node2",
		"refreshed":        "refresh node=node2",
		"shut down":        "shutdown node=node2",
		"cut off and down": "partition node=node2 for=5m on=migrate_from after=1s\nshutdown node=node2 after=1s",
	}
	for _, fencing := range []string{"device", "watchdog", "none"} {
		for name, fault := range faults {
			t.Run(fencing+"/"+name, func(t *testing.T) {
				if !strings.Contains(fault, " on=") {
					fault += " on=migrate_from after=1s"
				}
				pulled := variant{text: "cluster nodes=3 fencing=" + fencing +
					"\nresource name=vm kind=vm pull=yes prefer=node2 migrate_from=20s\nmove resource=vm to=node3\n" + fault}
				keepsGuarantees(t, pulled.without(" pull=yes"), pulled, nil)
			})
		}
	}
}

// This test checks that the source node of a pulled migration stops the resource after losing its cibd. The stop
// must happen before the resource starts on another node. The test examines the trace, because the checkers
// tolerate a second copy of a resource when fencing is disabled.
func TestMigrationSourceStopsResourceWhenCIBDaemonDies(t *testing.T) {
	pulled := variant{text: `cluster nodes=3 fencing=none
resource name=vm kind=vm pull=yes prefer=node2 migrate_to=2s
move resource=vm to=node3
kill node=node2 daemon=cibd for=5m on=migrate_to after=1s`}
	keepsGuarantees(t, pulled.without(" pull=yes"), pulled, func(trace string) string {
		if before, _, stopped := strings.Cut(actionsAfterMove(trace), "node2 stop"); !stopped || strings.Contains(before, "start") {
			return "the agents ran " + actionsAfterMove(trace)
		}
		return ""
	})
}

// This test checks that the source node of a pulled migration does not count as cleanly stopped while it still
// runs the resource. The source node shuts down in maintenance mode before migrate_from has run, so the resource
// keeps running on that node.
func TestMigrationSourceShutsDownInMaintenance(t *testing.T) {
	trace, failure := variant{text: `cluster nodes=3 fencing=watchdog
resource name=vm kind=vm pull=yes prefer=node2 migrate_to=2s
move resource=vm to=node3
shutdown node=node2 for=5m on=migrate_to
maintenance for=1m after=300ms`}.play(t, 0)
	if failure != nil {
		t.Error(failure)
	}
	if strings.Contains(trace, "node node2 from detached to stopped") {
		t.Error("node2 counts as stopped, although it runs the resource")
	}
}
