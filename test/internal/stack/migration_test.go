// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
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
	for kind, v := range sampleMap(kinds) {
		for name, step := range sampleMap(interruptions) {
			for _, to := range sample([]string{"node2", "node4"}) {
				t.Run(kind+"/"+name+"/"+to, func(t *testing.T) {
					v := v
					v.text += "\nmove resource=vm to=node3\n" + step + "\nmove resource=vm after=1s to=" + to
					want := "node2 migrate_to, node3 migrate_from, node2 stop, node3 migrate_to, " + to + " migrate_from, node3 stop"
					// Try several timing seeds, because the timing decides the order of the nodes in the CIB's status
					// section.
					for _, timing := range sample([]int{0, 2, 5, 6}) {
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

// Some agents move the service in migrate_from rather than in migrate_to. The tests call that a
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
	for _, fencing := range sample([]string{"device", "watchdog", "none"}) {
		for name, fault := range sampleMap(faults) {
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

func TestParameterChangeDuringMigrationTakesEffect(t *testing.T) {
	for _, stage := range sample([]string{"migrate_to", "migrate_from", "stop"}) {
		for _, kind := range sample([]string{"vm", "vm pull=true"}) {
			t.Run(stage+"/"+kind, func(t *testing.T) {
				v := variant{text: "cluster\nresource name=vm kind=" + kind + "\nmove resource=vm\nset resource=vm on=" + stage}
				if _, failure := v.play(t, 0); failure != nil {
					t.Error(failure)
				}
			})
		}
	}
}

// This test checks that a clone instance does not migrate to a node on which another instance is still stopping.
// One instance has migrated away from node2, and the stop that ends this migration is still running on node2. If a
// second instance migrated to node2 now, the stop would kill the second instance. In the control case, the stop
// finishes first.
func TestCloneInstanceDoesNotMigrateToNodeWithPendingStop(t *testing.T) {
	for kind, delay := range sampleMap(map[string]string{"control": "60s", "scenario": "8s"}) {
		v := variant{meta: [][3]string{{"vm-meta", "allow-migrate", "true"}}, text: `cluster nodes=3
resource name=vm migrate_to=2s migrate_from=15s stop=40s prefer=node2 kind=clone max=2
ban resource=vm node=node2 for=19s
write on=stop after=1s
standby node=node3 after=` + delay}
		for _, timing := range sampleTimings(8) {
			t.Run(fmt.Sprint(kind, "/", timing), func(t *testing.T) {
				trace, failure := v.play(t, timing)
				if failure != nil {
					t.Error(failure)
				}
				actions := actionsAfterMove(strings.Replace(trace, "STEP ban", "STEP move", 1))
				if _, later, _ := strings.Cut(actions, "node2 migrate_from"); strings.Contains(later, "node2 stop") {
					t.Errorf("the migration to node2 failed: %s", actions)
				}
			})
		}
	}
}

// This test checks that a parameter of the migrate_from operation is not mistaken for a configuration change. A VM
// whose migrate_from operation has its own parameter migrates, and an administrator then refreshes the VM. The
// configuration has not changed, so the VM must be neither reloaded nor restarted.
func TestMigrationParameterIsNotMistakenForConfigurationChange(t *testing.T) {
	const text = `cluster nodes=3
resource name=vm kind=vm prefer=node2 migrate_from=1s
move resource=vm to=node3
refresh resource=vm`
	for name, isTraced := range sampleMap(map[string]bool{"control": false, "the migration is traced": true}) {
		t.Run(name, func(t *testing.T) {
			s := parse(t, text)
			var trace bytes.Buffer
			w := newWorld(s, &trace)
			if isTraced {
				set := document.Add(document.ByID(w.nodes[0].disk.stored, "op", "vm-migrate_from"), "instance_attributes", "id", "traced")
				document.Add(set, "nvpair", "id", "traced-on", "name", "trace_ra", "value", "1")
			}
			for w.begin(); w.failure == nil && !w.finished; {
				w.advance()
			}
			_, later, _ := strings.Cut(trace.String(), "STEP refresh")
			if action := regexp.MustCompile(`.*agent: (stop|reload-agent) of vm.*`).FindString(later); w.failure != nil || action != "" {
				t.Errorf("the healthy machine was disturbed: %q; failure: %v", action, w.failure)
			}
		})
	}
}

// playWithPolicy runs a scenario after setting an on-fail policy on the operation with the given ID. The policy
// cannot be written in the scenario's text, for two reasons. A policy in the text would apply to the monitors too.
// In addition, on-fail=ignore in the text would disable the recovery check (G4).
func playWithPolicy(t *testing.T, text, opID, policy string) (w *world, trace string) {
	t.Helper()
	s := parse(t, text)
	var out bytes.Buffer
	w = newWorld(s, &out)
	document.Set(document.ByID(w.nodes[0].disk.stored, "op", opID), "on-fail", policy)
	_ = w.run()
	return w, out.String()
}

// This test checks that a VM is still monitored after a failure of migrate_to has been ignored. The migrate_to
// operation has on-fail=ignore and fails once. The VM crashes two minutes later. The VM's monitor has the default
// on-fail policy, so the cluster must restart the VM.
func TestVMIsMonitoredAfterIgnoredMigrationFailure(t *testing.T) {
	const (
		start = "cluster nodes=3 timing=%d\nresource name=vm kind=vm prefer=node1 migrate_to=3s\n"
		fault = "fail-action resource=vm action=migrate_to how=error\n"
		steps = "move resource=vm to=node2\ncrash-service resource=vm after=120s"
	)
	for _, c := range sample([]struct{ name, text, policy string }{
		{"control with the default policy", start + fault + steps, "restart"},
		{"control with a successful migration", start + steps, "ignore"},
		{"scenario", start + fault + steps, "ignore"},
	}) {
		t.Run(c.name, func(t *testing.T) {
			for _, timing := range sampleTimings(4) {
				w, trace := playWithPolicy(t, fmt.Sprintf(c.text, timing), "vm-migrate_to", c.policy)
				if w.failure != nil {
					t.Errorf("timing %d: %v; the DC refused %d certificates", timing, w.failure, strings.Count(trace, "certificate refused"))
				}
			}
		})
	}
}

// This test checks that a resource is recovered if its migrate_from action is still pending or has failed. The source
// node has already stopped the resource at that point. However, the target node's history entry for migrate_from still
// refers to the migrate_to action on the source node. The cluster must be able to recover the resource by using only
// the target node's history.
func TestResourceIsRecoveredAfterUnfinishedMigrateFrom(t *testing.T) {
	const cluster = "cluster nodes=4\nresource name=vm kind=vm migrate_from=10s stop=5s\nmove resource=vm to=node1\n"
	for visit, earlier := range sampleMap(map[string]string{
		"first":  "",
		"second": "move resource=vm to=node2\nmove resource=vm to=node3\n",
	}) {
		for state, move := range sampleMap(map[string]struct{ before, moment string }{
			"pending":   {"", "migrate_from"},
			"failed":    {"fail-action resource=vm action=migrate_from how=error\n", "stop"},
			"timed out": {"fail-action resource=vm action=migrate_from how=timeout\n", "stop"},
		}) {
			for _, step := range sample([]string{
				"write", "refresh", "cleanup resource=vm node=node2", "move resource=vm to=node4", "disable resource=vm for=20s",
				"kill node=dc daemon=crmd", "kill node=node2 daemon=crmd", "kill node=node2 daemon=lrmd",
				"power-off node=node2", "shutdown node=node2", "partition node=node2 for=1m", "maintenance for=30s",
			}) {
				t.Run(visit+"/"+state+"/"+step, func(t *testing.T) {
					for _, delay := range sample([]string{"1s", "6s"}) {
						text := cluster + earlier + move.before + "move resource=vm to=node2\n" + step + " on=" + move.moment + " after=" + delay
						if _, failure := (variant{text: text}).play(t, 0); failure != nil {
							t.Errorf("after %s: %v", delay, failure)
						}
					}
				})
			}
		}
	}
}

// This test checks that a VM does not start a second time after its migration target has shut down during
// maintenance. The target node is put into maintenance while migrate_to is running, so migrate_from never runs. An
// administrator then stops the cluster stack on the target, and the VM keeps running there. The cluster must not
// start the VM on another node. In the control cases, the maintenance begins after the migration has finished.
func TestMigrationTargetShutsDownInMaintenance(t *testing.T) {
	plain := variant{text: `cluster fencing=device
resource name=vm prefer=node1 kind=vm migrate_to=15s
move resource=vm to=node2
unmanage node=node2 for=2m on=migrate_to after=5s
shutdown node=node2 for=3m after=30s`}
	remote := variant{text: strings.ReplaceAll(plain.replacing("resource name", "remote\nresource name").text, "node2", "far")}
	const failure = "fail-action resource=vm action=migrate_to\nmove"
	for name, v := range sampleMap(map[string]variant{
		"power switch":             plain,
		"watchdog":                 plain.replacing("device", "watchdog"),
		"failed migration":         plain.replacing("move", failure),
		"lost source":              plain.replacing("after=30s", "after=30s\npower-off node=node1 for=20s after=10s"),
		"refresh":                  plain.replacing("after=30s", "after=30s\nrefresh resource=vm node=node1 after=10s"),
		"remote":                   remote,
		"remote, quick return":     remote.replacing("for=3m", "for=70s"),
		"remote, failed migration": remote.replacing("move", failure).replacing("for=3m", "for=70s"),
		"remote, lost source":      remote.replacing("after=30s", "after=30s\npower-off node=node1 for=20s after=10s"),
	}) {
		t.Run(name, func(t *testing.T) {
			keepsGuarantees(t, v.replacing("on=migrate_to after=5s", "on=migrate_to after=25s"), v, func(trace string) string {
				if strings.Contains(v.text, "for=70s") && strings.Contains(trace, "it was fenced") {
					return "the target was fenced although it returned before the maintenance ended"
				}
				return ""
			})
		})
	}
}

// This test checks that the target of a migration can shut down without being fenced. During migrate_to, an
// administrator refreshes the resource and then shuts the target node down. The target must not be fenced,
// regardless of whether the migration succeeds or fails.
func TestMigrationTargetShutsDownCleanlyAfterRefresh(t *testing.T) {
	const refresh = "\nrefresh resource=vm after=10ms"
	for _, options := range sample([]string{"pull=yes", "pull=yes stop=5s", "stop=5s"}) {
		for _, fault := range sample([]string{"write", "fail-action resource=vm action=migrate_to how=error"}) {
			t.Run(options+" "+fault, func(t *testing.T) {
				v := variant{text: `cluster nodes=5
resource name=vm kind=vm prefer=node2 migrate_to=5s migrate_from=3s ` + options + "\n" + fault + `
move resource=vm to=node3
write on=migrate_to after=1s` + refresh + `
shutdown node=node3 after=10ms for=5m`}
				keepsGuarantees(t, v.without(refresh), v, func(trace string) string {
					if strings.Contains(trace, "the fence agent starts") {
						return "a node is fenced after its clean shutdown"
					}
					return ""
				})
			})
		}
	}
}

// A resource becomes unmanaged during its migration, and arrives on the target. The target then goes down, so the
// resource runs nowhere. Its dependent must not start until the resource has been recovered.
func TestDependentWaitsForUnmanagedResourceAfterLossOfMigrationTarget(t *testing.T) {
	for _, verb := range sample([]string{"power-off", "shutdown"}) {
		t.Run(verb, func(t *testing.T) {
			loss := verb + " node=node2 after=40s\n"
			v := variant{text: `cluster
resource name=vm kind=vm prefer=node3 migrate_to=25s
resource name=app after=vm beside=1
move resource=vm to=node2
unmanage resource=vm on=migrate_to for=2m
` + loss}
			keepsGuarantees(t, v.without(loss), v, func(trace string) string {
				_, after, _ := strings.Cut(trace, "STEP "+verb)
				untilRecovery, _, _ := strings.Cut(after, "start of vm begins")
				if strings.Contains(untilRecovery, "start of app begins") {
					return "app started on a node that vm had left:\n" + stepsAndActions(trace)
				}
				return ""
			})
		})
	}
}
