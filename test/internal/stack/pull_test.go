// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// An agent may do all the work of a migration in migrate_from. The resource then still runs on the source
// after a successful migrate_to, so the source must stop it or reset itself like any other host.
func TestSourceOfPulledMigrationCountsAsActive(t *testing.T) {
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

// Without fencing, the checkers accept a second copy, although a node that can stop its resources must do so.
func TestSourceOfPulledMigrationStopsItBeforeItWithdraws(t *testing.T) {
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

// The source leaves in maintenance mode before migrate_from has run.
func TestSourceOfPulledMigrationDoesNotCountAsStopped(t *testing.T) {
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
