// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a later monitor result does not cancel a pending fencing. A monitor with on-fail=fence
// fails once, and the fence device has a delay. During the delay, the same monitor reports "degraded" or a
// different monitor fails. In the control case, all later monitors succeed.
func TestLaterMonitorResultDoesNotCancelFencing(t *testing.T) {
	const text = `cluster nodes=3
device kind=switch delay=15s
resource name=web prefer=node2 on-fail=fence
write
fail-action resource=web action=monitor how=error after=5s`
	for name, step := range sampleMap(map[string]string{
		"control":                  "",
		"the next run is degraded": "\nfail-action resource=web action=monitor how=degraded after=10s",
		"another monitor fails":    "\nfail-action resource=web action=monitor how=error after=11s",
	}) {
		t.Run(name, func(t *testing.T) {
			addMonitor := func(w *world) {
				operations := document.ByID(w.nodes[0].disk.stored, "op", "web-monitor").Parent()
				document.Add(operations, "op", "id", "web-second", "name", "monitor", "interval", "6s")
			}
			trace, failure := playObserved(t, text+step+"\nwrite after=60s", addMonitor, func(*world) {})
			if failure != nil || !strings.Contains(trace, "the fence agent starts: reboot node2") {
				t.Errorf("node2 was not fenced; failure: %v", failure)
			}
		})
	}
}

// This test checks that an old "degraded" result does not make the cluster stop a service with the wrong
// parameters. A monitor reports "degraded" once, and succeeds from then on. A minute later, an administrator
// refreshes the service while a dependent resource is stopping, which delays the probe. The administrator then
// changes a parameter that identifies the service. The service must be stopped with its old parameters. Otherwise
// it would keep running, and a later move would start a second copy.
func TestPastDegradedResultDoesNotHideParameterChange(t *testing.T) {
	const (
		degraded = "\nfail-action resource=web action=monitor how=degraded"
		refresh  = "\nrefresh resource=web after=2s"
		text     = `cluster nodes=3
resource name=web prefer=node2
resource name=app after=web stop=15s` + degraded + `
disable resource=app for=30s after=70s` + refresh + `
set resource=web after=3s
move resource=web to=node3 after=90s`
	)
	// After a refresh, the simulated agent normally stops the service even if it is called
	// with the new parameters. Turn that tolerance off, because a real agent needs the old
	// parameters.
	requireOldParams := func(w *world) {
		if s := w.machine("node2").services["web"]; s != nil {
			s.forgotten = false
		}
	}
	for name, omitted := range sampleMap(map[string]string{
		"control without the degraded result": degraded,
		"control without the refresh":         refresh,
		"scenario":                            "",
	}) {
		t.Run(name, func(t *testing.T) {
			if _, failure := playObserved(t, strings.Replace(text, omitted, "", 1), func(*world) {}, requireOldParams); failure != nil {
				t.Error(failure)
			}
		})
	}
}

// This test checks that the cluster notices a parameter change even if it has ignored an earlier failure of the
// resource. A monitor with on-fail=ignore fails once, and succeeds from then on. A minute later, an administrator
// refreshes the resource, and then changes a parameter that identifies the service. The cluster must pass the old
// parameters to the action that stops the service.
func TestIgnoredFailureDoesNotHideParameterChange(t *testing.T) {
	const (
		failure = "\nfail-action resource=web action=monitor how=error"
		refresh = "\nrefresh resource=web after=2s"
		text    = `cluster nodes=3
resource name=web prefer=node2 on-fail=ignore
resource name=app after=web stop=15s` + failure + `
disable resource=app for=30s after=70s` + refresh + `
set resource=web after=3s
move resource=web to=node3 after=90s`
	)
	// A real agent can stop the service only if the agent is called with the old parameters. After a refresh, the
	// simulated agent normally accepts the new parameters too. This function makes the simulated agent as strict
	// as a real one.
	requireOldParams := func(w *world) {
		if s := w.machine("node2").services["web"]; s != nil {
			s.forgotten = false
		}
	}
	for name, omitted := range sampleMap(map[string]string{
		"control without the failure": failure,
		"control without the refresh": refresh,
		"scenario":                    "",
	}) {
		t.Run(name, func(t *testing.T) {
			if _, failure := playObserved(t, strings.Replace(text, omitted, "", 1), func(*world) {}, requireOldParams); failure != nil {
				t.Error(failure)
			}
		})
	}
}

// This test checks that the on-fail policy of a failed reload or migration still applies if an
// executor restarts after the failure.
func TestFailedMigrationOrReloadIsRememberedAfterExecutorRestart(t *testing.T) {
	for kind, rsc := range sampleMap(map[string]string{
		"vm":    "resource name=r kind=vm prefer=node1 %s\n",
		"pull":  "resource name=r kind=vm pull=yes prefer=node1 %s\n",
		"guest": "resource name=r kind=vm guest=inner prefer=node1 %s\nresource name=app prefer=inner\n",
	}) {
		for _, action := range sample([]string{"migrate_to", "migrate_from", "reload-agent"}) {
			for _, policy := range sample([]string{"restart", "block", "fence"}) {
				for _, node := range sample([]string{"none", "node1", "node2"}) {
					for _, delay := range sample([]string{"2500ms", "9s"}) {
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
	for kind, rsc := range sampleMap(map[string]string{
		"promotable": "resource name=r kind=promotable max=1 %s\n",
		"in guest":   "resource name=box guest=inner prefer=node1\nresource name=r prefer=inner %s\n",
		"on remote":  "remote\nresource name=r prefer=far %s\n",
	}) {
		for name, steps := range sampleMap(map[string]string{
			"control": "",
			"each":    "restart-lrmd node=node1 after=40s\nrestart-lrmd node=node2 after=9s\nrestart-lrmd node=node3 after=9s\n",
			"twice":   "restart-lrmd node=host:r after=40s\nrestart-lrmd node=host:r after=9s\n",
			"crash":   "restart-lrmd node=host:r after=40s\nkill daemon=lrmd node=host:r after=9s\n",
		}) {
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

// delayMonitor adds a start delay to each monitor of the resource "web".
func delayMonitor(root *etree.Element) {
	for _, op := range document.ByID(root, "primitive", "web").FindElements(".//op[@name='monitor']") {
		document.Set(op, "start-delay", "10s")
	}
}

// This test checks that maintenance mode cancels a monitor that is still waiting for its start delay. This must hold
// even if the monitor's history entry reaches the CIB only after maintenance mode has begun. Maintenance mode is turned
// off briefly, so the DC requests the monitor. A daemon on the monitor's node hangs until maintenance mode is on again,
// which delays the history entry. In the control case, no daemon hangs.
func TestMaintenanceCancelsMonitorThatIsRecordedLate(t *testing.T) {
	// Turn probes off, because the DC would otherwise request the monitor only after the hanging node had answered one.
	edit := func(root *etree.Element) {
		delayMonitor(root)
		document.Add(document.ByID(root, "cluster_property_set", "cib-bootstrap-options"), "nvpair",
			"id", "no-probes", "name", "enable-startup-probes", "value", "false")
	}
	for _, daemon := range sample([]string{"crmd", "cibd"}) {
		t.Run(daemon, func(t *testing.T) {
			scenario := func(fault string) variant {
				return variant{text: "cluster nodes=3\nresource name=web prefer=node3\nmaintenance for=5s after=20s\n" +
					fault + " after=4800ms\nmaintenance for=1m after=1200ms\nwrite after=50s", edit: edit}
			}
			keepsGuarantees(t, scenario("write"), scenario("hang node=node3 daemon="+daemon+" for=2s"), func(trace string) string {
				during := trace[strings.LastIndex(trace, "STEP maintenance"):strings.LastIndex(trace, "STEP write")]
				if strings.Contains(during, "Result of monitor operation for web") {
					return "web was monitored during the maintenance"
				}
				return ""
			})
		})
	}
}

// This test checks that the DC does not request the monitors of a promotable clone over and
// over again. The monitors have a start delay, and the clocks of two nodes are an hour behind.
func TestClockSkewDoesNotRepeatDelayedCloneMonitors(t *testing.T) {
	const clocks = "step-clock node=node3 by=-1h\nstep-clock node=node2 by=-1h\n"
	v := variant{
		text: "cluster nodes=3\nresource name=web kind=promotable\nresource name=slow start=40s\n" + clocks +
			"disable resource=slow for=3s after=20s\nmaintenance for=3s after=5s\nkill node=dc daemon=crmd after=60s\nwrite after=60s",
		edit: delayMonitor,
	}
	keepsGuarantees(t, v.without(clocks), v, func(trace string) string {
		if n := strings.Count(trace, "Initiating monitor operation web"); n > 80 {
			return fmt.Sprint("monitors were ordered ", n, " times")
		}
		return ""
	})
}

// This test checks that a parameter of the start operation is not mistaken for a configuration change. The start
// operation of a service has its own parameter. In maintenance mode, the cluster stack is restarted on the node
// that runs the service. The configuration has not changed, so the service must keep running when maintenance mode
// ends.
func TestStartOperationParameterCausesNoRestart(t *testing.T) {
	const text = `cluster nodes=3
resource name=web prefer=node2 start=1s
maintenance for=60s
write after=5s`
	for name, isTraced := range sampleMap(map[string]bool{"control": false, "the start is traced": true}) {
		t.Run(name, func(t *testing.T) {
			s := parse(t, text)
			var trace bytes.Buffer
			w := newWorld(s, &trace)
			if isTraced {
				set := document.Add(document.ByID(w.nodes[0].disk.stored, "op", "web-start"), "instance_attributes", "id", "traced")
				document.Add(set, "nvpair", "id", "traced-on", "name", "trace_ra", "value", "1")
			}
			w.begin()
			for restarted := false; w.failure == nil && !w.finished; w.advance() {
				if m := w.machine("node2"); !restarted && w.script.done() {
					restarted = true
					m.stopStack(func() { w.afterFault(restTime, m.restorePower) })
				}
			}
			_, later, _ := strings.Cut(trace.String(), "STEP write")
			if w.failure != nil || strings.Contains(later, "agent: stop of web begins") {
				t.Errorf("the healthy service was stopped; failure: %v", w.failure)
			}
		})
	}
}
