// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// This test checks that the on-fail policy of a failed reload or migration still applies if an
// executor restarts after the failure.
func TestFailedMigrationOrReloadIsRememberedAfterExecutorRestart(t *testing.T) {
	for kind, rsc := range map[string]string{
		"vm":    "resource name=r kind=vm prefer=node1 %s\n",
		"pull":  "resource name=r kind=vm pull=yes prefer=node1 %s\n",
		"guest": "resource name=r kind=vm guest=inner prefer=node1 %s\nresource name=app prefer=inner\n",
	} {
		for _, action := range []string{"migrate_to", "migrate_from", "reload-agent"} {
			for _, policy := range []string{"restart", "block", "fence"} {
				for _, node := range []string{"none", "node1", "node2"} {
					for _, delay := range []string{"2500ms", "9s"} {
						if node == "none" && delay == "9s" {
							continue
						}
						t.Run(strings.Join([]string{kind, action, policy, node, delay}, "-"), func(t *testing.T) {
							trigger, of := "move resource=r to=node2\n", action
							if action == "reload-agent" {
								trigger, of = "set resource=r reload=1\n", "start"
							}
							step := "restart-lrmd node=" + node + " after=" + delay + "\n"
							if node == "none" {
								step = ""
							}
							trace, failure := variant{text: "cluster nodes=3 fence-time=10s\n" +
								fmt.Sprintf(rsc, "stop=4s migrate_to=500ms migrate_from=500ms on-fail="+policy+" on-fail-of="+of) +
								"fail-action resource=r how=error action=" + action + "\n" + trigger + step + "write after=100s\n"}.play(t, 1)
							_, rest, _ := strings.Cut(trace, "STEP fail-action")
							fenced, started := strings.Contains(rest, "the fence agent starts"), strings.Contains(rest, "result of r start")
							if failure != nil || fenced != (policy == "fence") || policy == "block" && started {
								t.Errorf("fenced: %t, started: %t, checker: %v", fenced, started, failure)
							}
						})
					}
				}
			}
		}
	}
}

// This test checks that a resource with on-fail=block stays blocked after a failed reload,
// even if executors restart. It covers a promoted instance, a resource in a guest node and a
// resource on a remote node.
func TestResourceStaysBlockedAfterFailedReload(t *testing.T) {
	for kind, rsc := range map[string]string{
		"promotable": "resource name=r kind=promotable max=1 %s\n",
		"in guest":   "resource name=box guest=inner prefer=node1\nresource name=r prefer=inner %s\n",
		"on remote":  "remote\nresource name=r prefer=far %s\n",
	} {
		for name, steps := range map[string]string{
			"control": "",
			"each":    "restart-lrmd node=node1 after=40s\nrestart-lrmd node=node2 after=9s\nrestart-lrmd node=node3 after=9s\n",
			"twice":   "restart-lrmd node=host:r after=40s\nrestart-lrmd node=host:r after=9s\n",
			"crash":   "restart-lrmd node=host:r after=40s\nkill daemon=lrmd node=host:r after=9s\n",
		} {
			if kind != "promotable" && (name == "twice" || name == "crash") {
				continue
			}
			t.Run(kind+"/"+name, func(t *testing.T) {
				trace, failure := variant{text: "cluster nodes=3\n" + fmt.Sprintf(rsc, "on-fail=block on-fail-of=start") +
					"write after=20s\nfail-action resource=r action=reload-agent how=error\nset resource=r reload=1\n" + steps +
					"write after=100s\n"}.play(t, 1)
				_, rest, _ := strings.Cut(trace, "STEP set")
				if acted := regexp.MustCompile(`result of r (start|stop|promote|demote)`).FindString(rest); failure != nil || acted != "" {
					t.Errorf("the block has ended: %q, checker: %v", acted, failure)
				}
			})
		}
	}
}
