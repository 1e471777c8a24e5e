// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/pengine/status"
)

// A defectRun is a scenario in which node1 has a permanent fault, and the other nodes are healthy.
type defectRun struct {
	text    string
	edits   []func(*etree.Element)
	defects []defect
	service string // the resource that has to end up healthy
}

// requireFailover runs the scenario for ten minutes. The service has to be healthy for the given share of the last five.
func (d defectRun) requireFailover(t *testing.T, percent int) {
	t.Helper()
	for _, timing := range sampleTimings(3) {
		s, err := Parse(fmt.Sprint("cluster nodes=3 timing=", timing, "\n", d.text))
		must(err)
		var trace strings.Builder
		w := newWorld(s, &trace)
		for _, edit := range d.edits {
			edit(w.nodes[0].disk.stored)
		}
		w.defects = d.defects
		w.begin()
		var samples, up, shown int
		for next := 5 * time.Minute; w.now < 10*time.Minute; w.advance() {
			if w.now < next {
				continue
			}
			next += time.Second
			samples++
			if slices.ContainsFunc(w.machines, func(m *machine) bool { return m.services[d.service].healthy() }) {
				up++
			}
			if showsFailure(w.dc()) {
				shown++
			}
		}
		if 100*up < percent*samples {
			t.Errorf("timing %d: %s was up for %d of the last %d s, and the status showed a failure for %d s; "+
				"%d actions failed in all, and %d of the starts were on node2 or node3", timing, d.service, up, samples, shown,
				strings.Count(trace.String(), "because of a defect"),
				strings.Count(trace.String(), "node2 agent: start")+strings.Count(trace.String(), "node3 agent: start"))
		}
	}
}

// showsFailure reports whether the DC's status has a failed action or a fail count.
func showsFailure(dc *machine) bool {
	root := dc.cib.core.Root()
	state, err := status.Unpack(root, status.Settings{Now: dc.wall()})
	must(err)
	for pair := range document.All(document.Section(root, "status"), "nvpair") {
		if strings.HasPrefix(document.Get(pair, "name"), "fail-count") && document.Get(pair, "value") != "" {
			return true
		}
	}
	return len(state.Failed) > 0
}

func withResourceDefault(name, value string) func(*etree.Element) {
	return func(root *etree.Element) {
		document.Add(document.ByID(root, "meta_attributes", "defaults"), "nvpair", "id", "default-"+name, "name", name, "value", value)
	}
}

// This test checks that a bundle leaves a host on which its container starts but cannot be connected, as when the
// control port is blocked there. The bundle has a control port and no address range, and no failure expires.
func TestBundleLeavesHostOnWhichItCannotBeConnected(t *testing.T) {
	const rest = "\nresource name=db prefer=box-0"
	const container = "resource name=box-podman-0 guest=box-0 stop=3s"
	const others = "resource name=x copies=2 prefer=node2\nresource name=y copies=2 prefer=node3\n"
	bundle := []func(*etree.Element){wrapInBundle}
	banned := []func(*etree.Element){withLocation("db", "Started", "node1", "-INFINITY")}
	for name, d := range sampleMap(map[string]defectRun{
		"control: plain guest":     {container + " prefer=node1" + rest, banned, []defect{{"node1", "box-0", "start", 0}}, "db"},
		"control: container fails": {container + " prefer=node1" + rest, bundle, []defect{{"node1", "box-podman-0", "start", 0}}, "db"},
		"connection times out":     {container + " prefer=node1" + rest, bundle, []defect{{"node1", "box-0", "start", 0}}, "db"},
		"connection fails":         {container + " prefer=node1" + rest, bundle, []defect{{"node1", "box-0", "start", outcome.GenericError}}, "db"},
		"no location constraint":   {others + container + rest, bundle, []defect{{"node1", "box-0", "start", 0}}, "db"},
	}) {
		t.Run(name, func(t *testing.T) { d.requireFailover(t, 100) })
	}
}

// This test checks that a failure does not expire before the service has moved off the broken node. The stops of
// the recovery take 40 s. In each case, the recovery starts or promotes something other than the resource that has
// failed. The controls have a failure timeout that outlasts the test.
func TestFailureOutlastsRecoveryThatStartsAnotherResource(t *testing.T) {
	const failed = outcome.GenericError
	promoted := withLocation("db-clone", "Promoted", "node1", "50")
	inGuest := []func(*etree.Element){
		withLocation("app", "Started", "node1", "-INFINITY"),
		withLocation("app", "Started", "node2", "-INFINITY"),
		withLocation("app", "Started", "node3", "-INFINITY"),
	}
	for name, d := range sampleMap(map[string]defectRun{
		"promotion": {
			"resource name=db kind=promotable notify=true stop=40s\nresource name=app after=db beside=yes",
			[]func(*etree.Element){promoted},
			[]defect{{"node1", "db", "promote", failed}},
			"app",
		},
		"monitor of a clone": {
			"resource name=db kind=clone stop=40s\nresource name=app after=db beside=yes prefer=node1 stop=40s",
			nil,
			[]defect{{"node1", "db", "monitor", failed}},
			"app",
		},
		"connection of a guest": {
			"resource name=vm guest=inner prefer=node1 stop=40s\nresource name=app",
			inGuest,
			[]defect{{"node1", "inner", "start", 0}},
			"app",
		},
	}) {
		for prefix, timeout := range sampleMap(map[string]string{"control: ": "1h", "": "30s"}) {
			run := d
			run.edits = append(slices.Clone(d.edits), withResourceDefault("migration-threshold", "1"), withResourceDefault("failure-timeout", timeout))
			percent := 100
			if prefix+name == "monitor of a clone" {
				percent = 20 // The service returns to its preferred node after each expiry, as configured.
			}
			t.Run(prefix+name, func(t *testing.T) { run.requireFailover(t, percent) })
		}
	}
}

// This test checks that a service leaves a broken node although an unrelated resource keeps failing. The service "app"
// can never start on node1, and the stop after each attempt outlasts its failure timeout.
func TestServiceLeavesBrokenNodeWhileUnrelatedResourceKeepsFailing(t *testing.T) {
	const failed = outcome.GenericError
	const text = "resource name=app stop=130s\nresource name=probe kind=clone"
	edits := []func(*etree.Element){withResourceDefault("failure-timeout", "60s"), withLocation("app", "Started", "node1", "50")}
	for name, others := range sampleMap(map[string][]defect{
		"control: nothing else fails": nil,
		"a clone fails on one node":   {{"node3", "probe", "start", failed}},
		"a fence device never starts": {{"node1", "switch", "start", failed}, {"node2", "switch", "start", failed}, {"node3", "switch", "start", failed}},
	}) {
		defects := append(slices.Clone(others), defect{"node1", "app", "start", failed})
		t.Run(name, func(t *testing.T) { defectRun{text, edits, defects, "app"}.requireFailover(t, 100) })
	}
}

func (w *world) isServing(name string) bool {
	return slices.ContainsFunc(w.machines, func(m *machine) bool { return m.services[name].healthy() })
}

// This test checks that a node that cannot reach the fence device delays a cold start by only one timeout. The other
// four nodes can reach the device.
func TestUnreachableDeviceCostsOneTimeoutAtColdStart(t *testing.T) {
	for name, node := range sampleMap(map[string]string{"control: the node is not the DC": "node5", "the node is the DC": "node1"}) {
		t.Run(name, func(t *testing.T) {
			var downUntil time.Duration
			trace := playUntil("cluster nodes=5\ndevice kind=fabric\nresource name=web", 8*time.Minute, func(w *world) {
				w.badPaths, w.defects = []badPath{{node, "fabric", "hangs"}}, []defect{{node, "fabric", "start", 0}}
			}, func(w *world) {
				if !w.isServing("web") {
					downUntil = w.now
				}
			})
			if downUntil > 90*time.Second {
				t.Errorf("web started after %v, and the agent timed out %d times on %s",
					downUntil.Round(time.Second), strings.Count(trace, "with fabric hangs"), node)
			}
		})
	}
}

// This test checks that an idle DC leaves promptly if the notifications in its plan belong to actions that have not
// begun. The clone "cache" runs nowhere yet, because it waits for a start on node2 that takes 25 minutes.
func TestIdleDCDoesNotWaitForNotificationsOfFutureActions(t *testing.T) {
	order := func(root *etree.Element) {
		document.Add(document.Section(root, "constraints"), "rsc_order", "id", "db-then-cache", "first", "db", "then", "cache-clone")
	}
	for name, notify := range sampleMap(map[string]string{"control without notifications": "false", "with notifications": "true"}) {
		t.Run(name, func(t *testing.T) {
			_, trace := variant{edit: order, text: "cluster nodes=3\nresource name=db prefer=node2 start=25m\n" +
				"resource name=cache kind=clone notify=" + notify + "\nshutdown after=30s for=1h node=node1"}.playFor(t, 15*time.Minute)
			if !strings.Contains(trace, "handing over the dc role") && !strings.Contains(trace, "node1 crmd exits") {
				t.Error("node1 runs nothing, but is still the DC 14 minutes after its shutdown began")
			}
		})
	}
}

// This test checks that a failure expires while the planned start of a related resource waits for a fencing that keeps
// failing. Node3 is lost with "db" and cannot be fenced. The service "web" may run only on node1, where it crashes once.
// It has requires=quorum and merely prefers a node without "db", so it can run again once its failure has expired.
func TestFailureExpiresWhileFencingKeepsFailing(t *testing.T) {
	const text = `cluster nodes=3
resource name=db prefer=node3
resource name=web prefer=node1 migration-threshold=1 failure-timeout=30s
break-device how=fails for=1h
power-off node=node3 for=1h after=1s
crash-service resource=web after=20s`
	for name, isRelated := range sampleMap(map[string]bool{"control without the colocation": false, "scenario": true}) {
		t.Run(name, func(t *testing.T) {
			s, err := Parse(text)
			must(err)
			var trace strings.Builder
			w := newWorld(s, &trace)
			root := w.nodes[0].disk.stored
			withLocation("web", "Started", "node2", "-INFINITY")(root)
			withLocation("web", "Started", "node3", "-INFINITY")(root)
			meta := document.Add(document.ByID(root, "primitive", "web"), "meta_attributes", "id", "web-requires")
			document.Add(meta, "nvpair", "id", "web-requires-quorum", "name", "requires", "value", "quorum")
			if isRelated {
				document.Add(document.Section(root, "constraints"), "rsc_colocation",
					"id", "apart", "rsc", "web", "with-rsc", "db", "score", "-10")
			}
			w.begin()
			var downAt, downUntil time.Duration
			for ; w.now < 20*time.Minute; w.advance() {
				if w.now > 10*time.Second && !w.isServing("web") {
					if downAt == 0 {
						downAt = w.now
					}
					downUntil = w.now
				}
			}
			if downAt == 0 {
				t.Fatal("web never crashed")
			}
			if downUntil-downAt > 5*time.Minute {
				t.Errorf("web stayed down for %v, although its failure-timeout is 30 s", (downUntil - downAt).Round(time.Second))
			}
		})
	}
}

// triesSecondNode returns a check that fails if all failed starts of a resource were on the same node.
func triesSecondNode(rsc string) func(trace string) string {
	failedStart := regexp.MustCompile(`(node\d) result of ` + rsc + ` start/0s: exit [1-9]`)
	return func(trace string) string {
		var nodes []string
		for _, m := range failedStart.FindAllStringSubmatch(trace, -1) {
			nodes = append(nodes, m[1])
		}
		if len(slices.Compact(slices.Clone(nodes))) < 2 {
			return fmt.Sprintf("%s was never tried on a second node; its starts failed on %v", rsc, nodes)
		}
		return ""
	}
}

// This test checks that a resource leaves the node on which it cannot start, even if the stop after the failed start
// takes longer than failure-timeout. Otherwise one broken node keeps the service down forever.
func TestFailedStartFailsOverIfStopOutlastsFailureTimeout(t *testing.T) {
	const text = `cluster nodes=3
resource name=db stop=%s failure-timeout=60s
fail-action resource=db action=start times=8
crash-service resource=db`
	keepsGuarantees(t, variant{text: fmt.Sprintf(text, "50s")}, variant{text: fmt.Sprintf(text, "70s")}, triesSecondNode("db"))
}

// This test checks that a group leaves the node on which its last member cannot start. That member stops at once, but
// the stop of an earlier, healthy member takes longer than failure-timeout.
func TestGroupFailsOverIfStopOfHealthyMemberOutlastsFailureTimeout(t *testing.T) {
	const text = `cluster nodes=3
resource name=disk group=g
resource name=db group=g stop=%s
resource name=app group=g failure-timeout=60s
fail-action resource=app action=start times=8
crash-service resource=app`
	keepsGuarantees(t, variant{text: fmt.Sprintf(text, "50s")}, variant{text: fmt.Sprintf(text, "70s")}, triesSecondNode("app"))
}

// withDatedBan returns an edit that bans the resource web from node1 while a date expression is true.
func withDatedBan(expression ...string) func(*etree.Element) {
	return func(root *etree.Element) {
		ban := document.Add(document.At(root, "configuration", "constraints"), "rsc_location", "id", "ban", "rsc", "web")
		rule := document.Add(ban, "rule", "id", "ban-rule", "score", "-INFINITY", "boolean-op", "and")
		document.Add(rule, "expression", "id", "ban-node", "attribute", "#uname", "operation", "eq", "value", "node1")
		document.Add(rule, "date_expression", append([]string{"id", "ban-date"}, expression...)...)
	}
}

// This test checks that a date rule takes effect after the clocks were set forward past its start, with or without
// periodic scheduler runs. The test reads only the trace, because the checkers do not know date rules as a cause of a stop.
func TestDateRuleAppliesAfterClocksAreSetForward(t *testing.T) {
	const text = `cluster nodes=3 cluster-recheck-interval=%s
resource name=web prefer=node1
step-clock node=all by=25h
write after=20m`
	ban := withDatedBan("operation", "gt", "start", epoch.Add(24*time.Hour).Format("2006-01-02 15:04:05Z"))
	for _, interval := range sample([]string{"15min", "0"}) {
		t.Run(interval, func(t *testing.T) {
			trace, _ := variant{text: fmt.Sprintf(text, interval), edit: ban}.play(t, 0)
			if before, _, _ := strings.Cut(trace, "STEP write"); !strings.Contains(before, "Initiating stop operation web_stop_0") {
				t.Error("web still runs on the banned node 20 minutes after the clocks were set")
			}
		})
	}
}

// This test checks that a failure expires if the planned start on another node can never run. After one crash, "app"
// is banned from node1 for a minute. Its prerequisite "disk" keeps failing to start on node2.
func TestFailureExpiresIfPlannedStartIsNeverReached(t *testing.T) {
	tier.RequireFull(t)
	for name, isFatal := range sampleMap(map[string]bool{"control with a prerequisite that is banned": true, "the prerequisite is retried": false}) {
		t.Run(name, func(t *testing.T) {
			_, trace := variant{text: fmt.Sprintf(`cluster nodes=2 start-failure-is-fatal=%t
resource name=disk kind=clone
resource name=app after=disk beside=yes prefer=node1 failure-timeout=60s migration-threshold=1
standby node=node2 for=20s
fail-action resource=disk action=start times=5000 after=10s
crash-service resource=app after=30s`, isFatal)}.playFor(t, time.Hour)
			if !strings.Contains(trace, `attribute ^fail-count-app#.* of node1 = ""`) {
				t.Error("app is still banned from node1 an hour after a failure whose failure-timeout is one minute")
			}
		})
	}
}

// This test checks that the starts of a guest's machine are retried with a backoff if they keep failing.
func TestFailingStartOfGuestBacksOff(t *testing.T) {
	for name, guest := range sampleMap(map[string]string{"control without a guest": "", "the machine is a guest": "guest=g1"}) {
		t.Run(name, func(t *testing.T) {
			_, trace := variant{text: `cluster nodes=2 start-failure-is-fatal=false
resource name=vm prefer=node1 ` + guest + `
fail-action resource=vm action=start times=300
crash-service resource=vm`}.playFor(t, time.Minute)
			if n := strings.Count(trace, "result of vm start"); n > 30 {
				t.Errorf("vm was started %d times within a minute", n)
			}
		})
	}
}

// This test checks that a promotion is retried after every recovery while a slow start keeps a transition running.
// The agent would succeed at its next attempt, and the cluster is idle for most of the hour.
func TestPromotionIsRetriedAfterFourFailuresDuringLongStart(t *testing.T) {
	for _, c := range sample([]struct {
		name, start string
		failures    int
	}{
		{"control with three failures", "12m", 3},
		{"control without a long start", "1ms", 4},
		{"four failures", "12m", 4},
	}) {
		t.Run(c.name, func(t *testing.T) {
			w, _ := variant{text: fmt.Sprintf(`cluster nodes=3 cluster-recheck-interval=0
resource name=db kind=promotable max=1
resource name=warehouse start=%s
fail-action resource=db action=promote times=%d after=0s`, c.start, c.failures)}.playFor(t, time.Hour)
			if !slices.ContainsFunc(w.nodes, func(m *machine) bool { s := m.services["db"]; return s.active() && s.promoted }) {
				t.Error("db is not promoted after an hour")
			}
		})
	}
}

// This test checks that the promoted role leaves its preferred node if promotions fail there, even if the stop of the
// failed instance takes longer than failure-timeout.
func TestFailedPromotionFailsOverIfStopOutlastsFailureTimeout(t *testing.T) {
	prefer := func(root *etree.Element) {
		document.Add(document.At(root, "configuration", "constraints"), "rsc_location",
			"id", "prefer-db", "rsc", "db-clone", "role", "Promoted", "node", "node2", "score", "1000")
	}
	failure := regexp.MustCompile(`(node\d) result of db promote/0s: exit [1-9]`)
	for name, stop := range sampleMap(map[string]string{"control with a shorter stop": "50s", "the stop outlasts the timeout": "70s"}) {
		t.Run(name, func(t *testing.T) {
			_, trace := variant{edit: prefer, text: `cluster nodes=3
resource name=db kind=promotable failure-timeout=60s migration-threshold=1 stop=` + stop + `
fail-action resource=db action=promote times=50 after=0s`}.playFor(t, 20*time.Minute)
			var nodes []string
			for _, m := range failure.FindAllStringSubmatch(trace, -1) {
				nodes = append(nodes, m[1])
			}
			if len(slices.Compact(slices.Clone(nodes))) < 2 {
				t.Errorf("no other node was tried; the promotions failed on %v", nodes)
			}
		})
	}
}

// This test checks that the remaining instances are told that the DC's instance has stopped, however long that stop
// takes. Node1 is the DC. The scenario contains no fault.
func TestSlowStopOfDepartingDCIsNotified(t *testing.T) {
	for _, c := range sample([]struct{ name, node, stop string }{
		{"control with a shorter stop", "node1", "20s"},
		{"control with a node that is not the DC", "node3", "40s"},
		{"the stop on the DC takes 40 seconds", "node1", "40s"},
	}) {
		t.Run(c.name, func(t *testing.T) {
			_, trace := variant{text: "cluster nodes=3\nresource name=db kind=clone notify=true stop=" + c.stop +
				"\nshutdown for=1h node=" + c.node}.playFor(t, 5*time.Minute)
			_, after, hasStopped := strings.Cut(trace, c.node+" result of db stop")
			if !hasStopped {
				t.Fatal("db has not stopped")
			}
			if !strings.Contains(after, "node2 result of db notify") {
				t.Error("node2 has not been notified after the stop")
			}
		})
	}
}

// This test checks that an idle DC passes on its role and leaves although nothing changes in the CIB. A start on
// node2 takes 25 minutes. In the last case, a constraint keeps the DC from ever being probed for that resource.
func TestIdleDCLeavesWhileCIBIsQuiet(t *testing.T) {
	tier.RequireFull(t)
	neverProbe := func(root *etree.Element) {
		document.Add(document.At(root, "configuration", "constraints"), "rsc_location",
			"id", "no-db", "rsc", "db", "node", "node1", "score", "-INFINITY", "resource-discovery", "never")
	}
	const text = "cluster nodes=3 fencing=watchdog\nresource name=db prefer=node2 start=25m\nshutdown after=30s for=1h node=node1"
	leavesSoon := func(text string) func(*testing.T) {
		return func(t *testing.T) {
			if _, trace := (variant{text: text}).playFor(t, 5*time.Minute); !strings.Contains(trace, "handing over the dc role") {
				t.Error("node1 is still the DC after more than four minutes")
			}
		}
	}
	runInFullTier(t, "control with a write", leavesSoon(text+"\nwrite after=1m"))
	t.Run("the role is passed on", leavesSoon(text))
	t.Run("the node is not reset", func(t *testing.T) {
		_, trace := variant{text: text, edit: neverProbe}.playFor(t, 30*time.Minute)
		bad := regexp.MustCompile(`.* node1 (crmd: exiting without completing the shutdown|goes down).*`)
		if lines := bad.FindAllString(trace, -1); lines != nil {
			t.Errorf("G3: node1 is healthy and runs nothing, but its shutdown has failed:\n%s", strings.Join(lines, "\n"))
		}
	})
}
