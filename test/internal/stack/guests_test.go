// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// In these tests, the container of the guest "far" is ordered after fs, and cannot start while fs is stopped. The other
// resources do not depend on fs, and may run on any cluster node.
const guestAfterFS = "cluster nodes=3\nresource name=fs prefer=node3\nresource name=box guest=far prefer=node1 after=fs\n"

// colocateBoxWithFS turns a scenario into its control. With the colocation, the scheduler knows that the guest is
// unavailable while fs is stopped.
func colocateBoxWithFS(v variant) variant {
	v.text = strings.Replace(v.text, "after=fs", "after=fs beside=yes", 1)
	return v
}

// The only node that may run fs loses power, so the guest has to stop. The resource web prefers the guest, and must move
// to a cluster node. In the control, fs may run on other nodes, and the guest is only restarted.
func TestResourceLeavesGuestWhosePrerequisiteHasLostItsNode(t *testing.T) {
	const text = guestAfterFS + "resource name=web prefer=far\npower-off node=node3"
	pin := withLocations([3]string{"fs", "node1", "-INFINITY"}, [3]string{"fs", "node2", "-INFINITY"})
	for name, edit := range sampleMap(map[string]func(*etree.Element){"control": nil, "scenario": pin}) {
		t.Run(name, func(t *testing.T) {
			// The checkers do not know that fs is pinned, so look at web after five minutes.
			w, trace := variant{text: text, edit: edit}.playFor(t, 5*time.Minute)
			if w.hostOf("web") == nil {
				t.Errorf("web is still stopped (blocked actions were reported: %t):\n%s",
					strings.Contains(trace, "are blocked"), stepsAndActions(trace))
			}
		})
	}
}

// The guest has no history in these scenarios, because it has never booted or has been lost together with its host.
func TestResourceAvoidsBlockedGuestWithoutHistory(t *testing.T) {
	const text = guestAfterFS + "resource name=web prefer=far\nresource name=copies kind=clone\n"
	onlyNode1 := withLocations([3]string{"fs", "node2", "-INFINITY"}, [3]string{"fs", "node3", "-INFINITY"})
	nowhere := withLocations([3]string{"fs", "node1", "-INFINITY"}, [3]string{"fs", "node2", "-INFINITY"},
		[3]string{"fs", "node3", "-INFINITY"})
	for name, v := range sampleMap(map[string]variant{
		"the guest has never booted": {text: text + "write", edit: nowhere},
		"its host is lost":           {text: text + "power-off node=node1", edit: onlyNode1},
		"its history is refreshed":   {text: text + "disable resource=fs\nrefresh resource=web\nshutdown node=host:web"},
	}) {
		t.Run(name, func(t *testing.T) {
			if w, trace := v.playFor(t, 3*time.Minute); w.hostOf("web") == nil {
				t.Errorf("web is stopped:\n%s", stepsAndActions(trace))
			}
		})
	}
}

// expectWebToRun checks that web runs after five minutes, both in a scenario and in its control with a colocation.
func expectWebToRun(t *testing.T, v variant) {
	t.Helper()
	for name, v := range sampleMap(map[string]variant{"control": colocateBoxWithFS(v), "scenario": v}) {
		t.Run(name, func(t *testing.T) {
			if w, trace := v.playFor(t, 5*time.Minute); w.hostOf("web") == nil {
				t.Errorf("web is still stopped (blocked actions were reported: %t):\n%s",
					strings.Contains(trace, "are blocked"), stepsAndActions(trace))
			}
		})
	}
}

// The guest is disconnected during maintenance, and has to stop afterward because fs has been disabled. No resource
// counts as active in the guest, but web may be running there. It must start on a cluster node once the guest has stopped.
func TestResourceStartsElsewhereAfterDisconnectedGuestHasStopped(t *testing.T) {
	const text = guestAfterFS + "resource name=web prefer=far\n"
	const steps = "maintenance for=70s\ndisable resource=fs\npartition node=far for=30s"
	t.Run("fencing is disabled", func(t *testing.T) {
		expectWebToRun(t, variant{text: strings.Replace(text, "nodes=3", "nodes=3 fencing=none", 1) + steps})
	})
	t.Run("web is created during the maintenance", func(t *testing.T) {
		expectWebToRun(t, variant{text: text + "delete resource=web for=70s\n" + steps})
	})
}

// The resource app can migrate, and prefers a guest that cannot boot. It keeps running on a cluster node, so its
// dependent web must be recovered after a crash.
func TestMigrationToGuestThatCannotStartDoesNotBlockDependent(t *testing.T) {
	expectWebToRun(t, variant{text: guestAfterFS + `resource name=app kind=vm prefer=far
resource name=web after=app prefer=node2
disable resource=fs
crash-service resource=web`})
}

// The instances of db start but may not be promoted, so the guest stays blocked. A second plan must then start web elsewhere.
func TestResourceAvoidsGuestWhosePrerequisiteIsNeverPromoted(t *testing.T) {
	w, trace := variant{
		text: "cluster nodes=3\nresource name=db kind=promotable\nresource name=box guest=far after=db\nresource name=web prefer=far\nwrite",
		edit: func(root *etree.Element) {
			for _, node := range []string{"node1", "node2", "node3"} {
				document.Add(root.FindElement("//constraints"), "rsc_location",
					"id", "not-on-"+node, "rsc", "db-clone", "role", "Promoted", "node", node, "score", "-INFINITY")
			}
		},
	}.playFor(t, time.Minute)
	if w.hostOf("web") == nil || strings.Contains(trace, "agent: start of box") {
		t.Errorf("actions:\n%s", stepsAndActions(trace))
	}
}

// In these tests, the container needs both fs and the promoted role of db. The guest stays blocked because fs is
// disabled, so web runs on node3. An instance of db is promoted on node1 throughout. The controls lack the order after db.
const guestAfterFSBesideDB = guestAfterFS + `resource name=db kind=promotable start=20s
resource name=web prefer=far
move resource=db to=node1
disable resource=fs
write after=90s
`

func orderBoxAfterPromotion(root *etree.Element) {
	document.Add(root.FindElement("//constraints"), "rsc_order",
		"id", "db-then-box", "first", "db-clone", "first-action", "promote", "then", "box", "then-action", "start")
}

// expectWebToKeepRunning checks that web is not stopped by the steps that follow guestAfterFSBesideDB.
func expectWebToKeepRunning(t *testing.T, text string) {
	t.Helper()
	for name, edit := range sampleMap(map[string]func(*etree.Element){"control": nil, "scenario": orderBoxAfterPromotion}) {
		t.Run(name, func(t *testing.T) {
			w, trace := variant{text: text, edit: edit}.playFor(t, 10*time.Minute)
			_, later, _ := strings.Cut(trace, "STEP write after")
			if isRunning := w.hostOf("web") != nil; !isRunning || strings.Contains(later, "agent: stop of web") {
				t.Errorf("web was stopped (it runs after ten minutes: %t):\n%s", isRunning, stepsAndActions(later))
			}
		})
	}
}

// The start of an unpromoted instance on node2 cannot unblock the guest, so it must not stop web.
func TestStartOfReplicaDoesNotStopResourceForBlockedGuest(t *testing.T) {
	expectWebToKeepRunning(t, guestAfterFSBesideDB+"standby node=node2 for=40s")
}

// The unpromoted instance on node2 keeps failing to start, and is retried. That must not keep web stopped.
func TestFailingReplicaDoesNotKeepResourceWaitingForBlockedGuest(t *testing.T) {
	expectWebToKeepRunning(t, strings.Replace(guestAfterFSBesideDB, "nodes=3", "nodes=3 start-failure-is-fatal=false", 1)+
		"fail-action resource=db action=start times=5000\nstandby node=node2 for=20s")
}

// This test checks that the fencing of a failed guest node does not wait for the resources inside the guest. The
// cluster fences a guest node by stopping the guest's container. The container must stop even if an ordering
// constraint says that a resource inside the guest has to stop first.
func TestGuestRecoveryDoesNotWaitForResourcesInGuest(t *testing.T) {
	for name, resources := range sampleMap(map[string]string{
		"primitive":  "resource name=ip after=box prefer=inner",
		"indirect":   "resource name=web after=box prefer=node1\nresource name=ip after=web prefer=inner",
		"group":      "resource name=disk group=g after=box prefer=inner\nresource name=app group=g",
		"clone":      "resource name=web kind=clone after=box",
		"notified":   "resource name=web kind=clone after=box notify=true",
		"promotable": "resource name=web kind=promotable after=box prefer=inner notify=true",
	}) {
		for _, fault := range sample([]string{"crash-service resource=box", "kill node=inner for=2m"}) {
			for _, cluster := range sample([]string{"cluster", "cluster fencing=none"}) {
				text := cluster + "\nresource name=box guest=inner\n" + resources + "\n" + fault
				if _, failure := (variant{text: text}).play(t, 0); failure != nil {
					t.Errorf("%s, %s, %s: %v", name, cluster, fault, failure)
				}
			}
		}
	}
}

// This test checks that a group is recovered after the guest node that ran the group has been fenced. One member of the
// group is unmanaged. The guest's container resource fails, and on-fail=stop keeps the container from being restarted.
// While the container is stopping, an unrelated CIB write makes the DC run the scheduler. The completed stop then
// counts as the fencing of the guest, and erases the guest's operation history. The DC must run the scheduler once more
// after the history has been erased.
//
// The last step of the scenario changes nothing, and only keeps the simulation running.
func TestGroupIsRecoveredAfterGuestIsFenced(t *testing.T) {
	const failure = `cluster
resource name=box guest=guest prefer=node2 stop=15s on-fail=stop
resource name=disk group=g prefer=guest
resource name=db group=g
resource name=app group=g
write
crash-service resource=box after=10s
`
	const wait = "step-clock by=0s after=5m"
	runInFullTier(t, "control without a write during the stop", outage{service: "db", watch: unmanageApp, text: failure + wait}.mustEnd)
	outage{service: "db", watch: unmanageApp, text: failure + "write on=stop after=3s\n" + wait}.mustEndByItself(t)
}

// A failure of a guest's connection counts against the guest's container, so it has to expire with the container's
// failure-timeout. In this test, such a failure drives the container from node1. Ten minutes later, node2 loses power,
// and the container has to return to node1. In the control, the failure-timeout is set in rsc_defaults.
func TestFailureOfGuestConnectionExpiresWithTimeoutOfContainer(t *testing.T) {
	const option = " failure-timeout=60s"
	for name, fault := range sampleMap(map[string]string{
		"the guest was silent":      " migration-threshold=1\npartition node=far for=35s",
		"the guest rebooted slowly": "\nshutdown node=far for=70s",
	}) {
		v := variant{text: "cluster nodes=2\nresource name=web prefer=far\nresource name=box kind=vm guest=far prefer=node1" +
			option + fault + "\npower-off node=node2 after=10m for=20m"}
		control := v.without(option)
		control.meta = [][3]string{{"defaults", "failure-timeout", "60s"}}
		t.Run(name, func(t *testing.T) {
			keepsGuarantees(t, control, v, func(trace string) string {
				_, later, _ := strings.Cut(trace, "STEP power-off")
				outage, _, _ := strings.Cut(later, "node2 boots")
				if strings.Contains(outage, "far   goes down") && !strings.Contains(outage, "node1 agent: start of box begins") {
					return "box stayed down for as long as node2, although its failure on node1 was ten minutes old"
				}
				return ""
			})
		})
	}
}

// playWithManualBoot runs a scenario and simulates an administrator who boots a guest node by hand. At the
// scenario's first "write" step, the administrator boots the guest "inner" on node2, and starts the service "web"
// in that guest. If the scenario has no "write" step, the administrator does nothing.
func playWithManualBoot(t *testing.T, text string) {
	t.Helper()
	s := parse(t, text)
	var trace bytes.Buffer
	w := newWorld(s, &trace)
	startByHand := func(m *machine, name string) {
		w.logf(m, "an administrator starts %s", name)
		m.startByHand(name)
	}
	w.begin()
	for events, booted := 0, false; w.failure == nil && !w.finished; events++ {
		if w.advance(); events > maxEvents {
			t.Fatal("the cluster spins")
		}
		if !booted && w.script.next > 0 && w.script.steps[w.script.next-1].Verb == "write" {
			booted = true
			startByHand(w.machine("node2"), "box")
			w.bootGuest(w.machine("node2"), w.cfg.resource("box"))
			startByHand(w.machine("inner"), "web")
		}
	}
	_, afterBoot, _ := strings.Cut(trace.String(), "STEP write")
	if w.failure != nil {
		t.Errorf("%v\n%s", w.failure, stepsAndActions(afterBoot))
	}
}

// This test checks that a late probe result does not cause a second start of a service that runs in a manually
// booted guest node. At first, neither the guest nor its service is running. In maintenance mode, an administrator
// starts both by hand and refreshes all resources. Node2, which hosts the guest's container, probes the container,
// but cannot report the result to the DC right away. The DC does not change. After maintenance mode has ended, the
// service must not start on another node until the container has stopped.
func TestLateProbeDoesNotDuplicateGuestService(t *testing.T) {
	const before = `cluster nodes=3
resource name=box guest=inner prefer=node2 monitor=2s stop=5s
resource name=web prefer=inner
disable resource=web for=60s
disable resource=box
maintenance for=120s
write after=60s
refresh after=5s
`
	for name, fault := range sampleMap(map[string]string{
		"control without a fault":                 "",
		"control in which crmd is back in time":   "kill daemon=crmd node=node2 after=1s",
		"crmd is restarting when the probe ends":  "kill daemon=crmd node=node2 after=1980ms",
		"crmd stays away for three seconds":       "kill daemon=crmd node=node2 after=1s for=3s",
		"the host is cut off when the probe ends": "partition node=node2 after=1s for=15s",
	}) {
		t.Run(name, func(t *testing.T) { playWithManualBoot(t, before+fault) })
	}
}

// This test checks that a service in a manually rebooted guest node does not start a second time. At first, the
// guest is running and its service is stopped. The guest then crashes in maintenance mode. An administrator boots
// the guest by hand, starts the service in the guest and refreshes all resources. When maintenance mode ends, the
// service must not start on another node while it still runs in the guest.
func TestServiceDoesNotStartTwiceAfterManualGuestReboot(t *testing.T) {
	const before = `cluster nodes=3
resource name=box guest=inner prefer=node2 stop=5s
resource name=web prefer=inner
disable resource=web for=60s
maintenance for=150s
crash-service resource=box after=5s
write after=60s
refresh after=5s
`
	for name, command := range sampleMap(map[string]string{
		"control":                   "",
		"the container is disabled": "disable resource=box after=10s",
		"the container has to move": "move resource=box to=node3 after=10s",
		"the service has to move":   "move resource=web to=node3 after=10s",
	}) {
		t.Run(name, func(t *testing.T) { playWithManualBoot(t, before+command) })
	}
}

// This test checks that an outdated probe result for a guest's container does not break any guarantee. The guest
// node runs no resources. After a refresh, a probe finds the container running. Later, while the guest is
// disconnected, the container's host reports that old probe result again.
func TestOutdatedProbeResultOfGuestContainerIsHarmless(t *testing.T) {
	const before = `cluster nodes=3
resource name=box kind=vm guest=inner prefer=node2 migrate_to=8s stop=3s
resource name=web prefer=node1
resource name=app prefer=node3 after=web
refresh
`
	for name, steps := range sampleMap(map[string]string{
		"the source restarts crmd in a migration": "move resource=box to=node3\nkill daemon=crmd node=node2 on=migrate_to after=1s",
		"the DC restarts in a migration":          "move resource=box to=node3\nkill daemon=crmd node=dc on=migrate_to after=1s",
		"the host restarts crmd":                  "kill daemon=crmd node=node2",
		"the host restarts lrmd":                  "kill daemon=lrmd node=node2",
		"the host restarts cibd":                  "kill daemon=cibd node=node2",
		"the guest crashes in maintenance":        "maintenance for=60s\ncrash-service resource=box after=5s\nkill daemon=crmd node=node2 after=30s",
		"the host restarts crmd in maintenance":   "maintenance for=60s\nkill daemon=crmd node=node2 after=5s\nkill daemon=crmd node=dc after=20s",
		"the host is cut off in maintenance":      "maintenance for=90s\npartition node=node2 after=5s for=50s",
	}) {
		t.Run(name, func(t *testing.T) { playWithManualBoot(t, before+steps) })
	}
}
