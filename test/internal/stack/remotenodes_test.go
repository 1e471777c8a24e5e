// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// The connection of a new remote node is ordered after the promotion of db, and web prefers that node. Whether or not db
// may be promoted, web must start exactly once.
func TestResourceStartsOnceBesideNewRemoteNodeThatAwaitsAPromotion(t *testing.T) {
	for name, bans := range sampleMap(map[string][]string{"promoted": nil, "never promoted": {"node1", "node2", "node3"}}) {
		t.Run(name, func(t *testing.T) {
			w, trace := variant{
				text: "cluster nodes=3\nremote\nresource name=db kind=promotable\nresource name=web prefer=far\nwrite",
				edit: func(root *etree.Element) {
					constraints := root.FindElement("//constraints")
					document.Add(constraints, "rsc_order",
						"id", "db-then-far", "first", "db-clone", "first-action", "promote", "then", "far", "then-action", "start")
					for _, node := range bans {
						document.Add(constraints, "rsc_location",
							"id", "not-on-"+node, "rsc", "db-clone", "role", "Promoted", "node", node, "score", "-INFINITY")
					}
				},
			}.playFor(t, time.Minute)
			host := w.hostOf("web")
			if host == nil || (host.name == "far") != (bans == nil) || strings.Count(trace, "agent: start of web") != 1 {
				t.Errorf("actions:\n%s", stepsAndActions(trace))
			}
		})
	}
}

// All cluster nodes lose power while web keeps running on the remote node. Afterward, the connection waits for a prerequisite
// that cannot start. A failed probe makes web look active on a cluster node, but web must not start a second time.
func TestFailedProbeStartsNoSecondCopyBesideBlockedConnection(t *testing.T) {
	const (
		cluster = "cluster nodes=3\nremote\nresource name=base\nresource name=web prefer=far stop=5s\n" +
			"fail-action resource=base action=start times=100\n"
		failProbe = "fail-action resource=web action=probe times=1 after=0s\n"
		coldStart = "cold-start after=1s\n"
		loseNode  = "power-off node=it on=stop after=1s\n"
	)
	for _, c := range sample([]struct {
		name, text, startupFencing string
	}{
		{"control without a failed probe", cluster + coldStart + loseNode, "true"},
		{"control without a lost node", cluster + failProbe + coldStart, "true"},
		{"control without startup fencing", cluster + coldStart, "false"},
		{"the node of the probe is lost", cluster + failProbe + coldStart + loseNode, "true"},
	}) {
		t.Run(c.name, func(t *testing.T) {
			w, trace := variant{text: c.text + "write after=300s", edit: func(root *etree.Element) {
				document.Add(root.FindElement("//constraints"), "rsc_order", "id", "base-then-far", "first", "base", "then", "far")
				document.Add(document.ByID(root, "cluster_property_set", "cib-bootstrap-options"), "nvpair",
					"id", "startup-fencing", "name", "startup-fencing", "value", c.startupFencing)
			}}.playFor(t, 3*time.Minute)
			if strings.Count(trace, "agent: start of web") != 1 {
				t.Errorf("%v\nactions:\n%s", w.failure, stepsAndActions(trace))
			}
		})
	}
}

func orderFarAfterBase(root *etree.Element) {
	document.Add(root.FindElement("//constraints"), "rsc_order", "id", "base-then-far", "first", "base", "then", "far")
}

// All cluster nodes lose power while web keeps running on the remote node. Afterward, the connection waits for a prerequisite
// that cannot start. A probe of web fails on a cluster node, and so does the stop that follows. The failed stop replaces the
// probe in the history. It does not show that web is absent from the remote node, so web must not start.
func TestFailedStopOnLostNodeStartsNoSecondCopyBesideBlockedConnection(t *testing.T) {
	const (
		setup = `remote
resource name=base
resource name=web stop=5s
move resource=web to=far for=10s
fail-action healed=1 resource=base action=start times=100
fail-action resource=web action=probe times=1 after=0s
`
		device    = "cluster nodes=3\n" + setup
		watchdog  = "cluster nodes=3 fencing=watchdog\n" + setup
		failStop  = "fail-action resource=web action=stop times=1 after=0s\n"
		coldStart = "cold-start after=1s\n"
		loseNode  = "break-device how=fails for=10s after=1s\npower-off node=it on=stop after=5500ms\n"
	)
	for name, text := range sampleMap(map[string]string{
		"control with a watchdog and a successful stop": watchdog + coldStart,
		"control with a device and a successful stop":   device + coldStart + loseNode,
		"control with a device that works at once":      device + failStop + coldStart,
		"watchdog":                  watchdog + failStop + coldStart,
		"the device fails at first": device + failStop + coldStart + loseNode,
	}) {
		t.Run(name, func(t *testing.T) {
			for _, timing := range sampleTimings(6) {
				timed := strings.Replace(text, "cluster", fmt.Sprint("cluster timing=", timing), 1)
				w, trace := variant{text: timed + "write after=300s", edit: func(root *etree.Element) {
					orderFarAfterBase(root)
					withLocations([3]string{"web", "node1", "50"}, [3]string{"web", "node2", "50"}, [3]string{"web", "node3", "50"})(root)
				}}.playFor(t, 2*time.Minute)
				if _, later, found := strings.Cut(trace, "STEP cold-start"); !found || strings.Contains(later, "agent: start of web") {
					t.Errorf("timing %d: %v\nactions:\n%s", timing, w.failure, stepsAndActions(trace))
				}
			}
		})
	}
}

// holderDeaths lists the situations in which the cluster node that holds a remote connection loses power. The
// first entry is the control case, in which the connection is not being moved.
var holderDeaths = []struct{ name, steps string }{
	{"control at rest", "power-off node=host:far for=30s\n"},
	{"during a move", "connection do=move\npower-off node=host:far for=30s after=10ms\n"},
}

// afterHolderDeath runs a scenario for each entry of holderDeaths, with several timings, and calls the function
// "check" after each run. In each scenario, the cluster node that holds the remote connection loses power, and the
// cluster takes 8 s to fence that node. The argument lastStep is a scenario step that runs during those 8 s.
func afterHolderDeath(t *testing.T, options, lastStep string, check func(t *testing.T, timing int, far *machine)) {
	t.Helper()
	for _, death := range sample(holderDeaths) {
		t.Run(death.name, func(t *testing.T) {
			for _, timing := range sampleTimings(8) {
				text := fmt.Sprintf("cluster timing=%d fence-time=8s\nremote\nresource name=web prefer=far %s\n%s%s after=%dms",
					timing, options, death.steps, lastStep, 2000+370*timing)
				w := newWorld(parse(t, text), nil)
				if f := w.run(); f != nil {
					t.Error(f)
				}
				check(t, timing, w.machine("far"))
			}
		})
	}
}

func TestRemoteConnectionDoesNotFlapWhileHostIsFenced(t *testing.T) {
	afterHolderDeath(t, "", "write", func(t *testing.T, timing int, far *machine) {
		t.Helper()
		if claims := far.fencingStatus.claims; claims > 4 {
			t.Errorf("timing %d: far was connected %d times", timing, claims)
		}
	})
}

// This test checks that a remote node can shut down cleanly while the cluster is fencing the node that held its
// connection. The shutdown ("systemctl stop pacemaker_remote") waits until the resources have moved away, and the
// remote node must not be fenced.
func TestRemoteNodeShutsDownCleanlyWhileItsConnectionHostIsFenced(t *testing.T) {
	afterHolderDeath(t, "", "shutdown node=far for=60s", func(t *testing.T, timing int, far *machine) {
		t.Helper()
		if far.fencingStatus.resets > 0 {
			t.Errorf("timing %d: far was fenced, although it was only told to shut down", timing)
		}
	})
}

// This test checks that a remote node is fenced if a resource with on-fail=fence fails there. The resource crashes
// while the cluster is fencing the node that held the remote connection.
func TestRemoteNodeAndItsHostAreFencedConcurrently(t *testing.T) {
	afterHolderDeath(t, "on-fail=fence", "crash-service resource=web", func(t *testing.T, timing int, far *machine) {
		t.Helper()
		if far.fencingStatus.resets == 0 {
			t.Errorf("timing %d: web crashed on far and was started again, but far was never fenced", timing)
		}
	})
}

// keepWebAndConnectionOffDC bans web from the three cluster nodes, and makes the connection to far prefer node3.
func keepWebAndConnectionOffDC(root *etree.Element) {
	constraints := document.Section(root, "constraints")
	banWebFromClusterNodes(root)
	document.Add(constraints, "rsc_location", "id", "web-not-on-node3", "rsc", "web", "node", "node3", "score", "-INFINITY")
	document.Add(constraints, "rsc_location", "id", "far-on-node3", "rsc", "far", "node", "node3", "score", "500")
}

// lateRecord is a scenario in which the DC's record of a fencing reaches the CIB after the remote node has rebooted
// and node3 has connected to it.
const lateRecord = `cluster nodes=3 boot-time=4s fence-lag=1s
remote
resource name=web prefer=far
shutdown node=far for=10m
fence node=far after=5s
hang node=dc daemon=cibd on=switched after=1ms for=7s
`

// This test checks that unrelated CIB writes do not postpone the reaction to a late fencing record. The resource web
// must start on the remote node while the writes continue, which they do for 70 s or longer.
func TestFrequentWritesDoNotPostponeReconnectAfterLateFencingRecord(t *testing.T) {
	for _, c := range sample([][2]string{{"control", "1500ms"}, {"scenario", "700ms"}}) {
		t.Run(c[0], func(t *testing.T) {
			text := lateRecord + strings.Repeat("write after="+c[1]+"\n", 100)
			trace, failure := variant{text: text, edit: keepWebAndConnectionOffDC}.play(t, 0)
			if failure != nil {
				t.Error(failure)
			}
			during := trace[strings.LastIndex(trace, "far   boots"):strings.LastIndex(trace, "STEP write")]
			if !strings.Contains(during, "far   agent: start of web begins") {
				t.Error("web has not started on far while the writes continued")
			}
		})
	}
}

// connectedAfterAddress returns a scenario in which the connections of the given remote nodes are ordered after the
// resource "ip". That resource is banned from the remote nodes, as the documentation advises.
func connectedAfterAddress(text string, remotes ...string) variant {
	return variant{text: text, edit: func(root *etree.Element) {
		constraints := document.At(root, "configuration", "constraints")
		for _, name := range remotes {
			document.Add(constraints, "rsc_order", "id", "ip-before-"+name, "first", "ip", "then", name)
			document.Add(constraints, "rsc_location", "id", "ip-off-"+name, "rsc", "ip", "node", name, "score", "-INFINITY")
		}
	}}
}

// The prerequisite of a connection cannot start anywhere, so the remote node stays disconnected. A promoted instance
// that fails on a cluster node must still be recovered.
func TestCloneRecoversOnClusterNodeWhileConnectionIsBlocked(t *testing.T) {
	v := connectedAfterAddress(`cluster nodes=3
remote
resource name=ip
resource name=db kind=promotable notify=yes
move resource=db to=node3
fail-action resource=ip action=start how=error times=9
crash-service resource=ip
crash-service resource=db sick=1 after=60s`, "far")
	for name, v := range sampleMap(map[string]variant{"control": v.without(" notify=yes"), "scenario": v}) {
		t.Run(name, func(t *testing.T) {
			// Ignore the checkers, because the instance on the remote node is unmonitored by design.
			trace, _ := v.play(t, 0)
			if _, later, _ := strings.Cut(trace, "STEP crash-service resource=db"); !strings.Contains(later, "agent: promote of db begins") {
				t.Errorf("db was never promoted again; %d actions did not run", strings.Count(later, "an action did not run"))
			}
		})
	}
}

// A remoteCase is a named scenario for [playRemoteCases].
type remoteCase struct{ name, text string }

// playRemoteCases runs each scenario with three seeds for its random delays. A run fails if it
// violates a guarantee. It also fails if the string in the argument "unwanted" appears in the
// trace after the last cold start.
func playRemoteCases(t *testing.T, edit func(*etree.Element), unwanted string, cases ...remoteCase) {
	t.Helper()
	for _, c := range sample(cases) {
		t.Run(c.name, func(t *testing.T) {
			for _, timing := range sampleTimings(3) {
				trace, failure := variant{text: c.text, edit: edit}.play(t, timing)
				later := trace[max(strings.LastIndex(trace, "STEP cold-start"), 0):]
				if failure != nil {
					t.Errorf("timing %d: %v", timing, failure)
				} else if unwanted != "" && strings.Contains(later, unwanted) {
					t.Errorf("timing %d: the trace contains %q", timing, unwanted)
				}
			}
		})
	}
}

// returnToRemote is a scenario in which the resource vm migrates from the remote node to node3
// and back. Maintenance mode begins during the second migration, so vm arrives on the remote
// node but migrate_from never runs.
const returnToRemote = `resource name=vm kind=vm prefer=far migrate_to=5s
ban resource=vm node=far for=50s
write after=40s
maintenance on=migrate_to after=1s for=60s
`

// This test checks that a monitor with role=Stopped is canceled when its resource starts on a
// remote node after a cold start of the cluster. Stickiness keeps the resource on node1 until
// the cold start. In the control case, a command moves the resource to the remote node
// instead.
func TestStoppedRoleMonitorIsCanceledOnRemoteNode(t *testing.T) {
	const text = "cluster\nremote\nresource name=web prefer=far %s\nmove resource=web to=node1 for=20s\n%s after=25s\nwrite after=30s"
	withMonitor := func(onFail string) func(*etree.Element) {
		return func(root *etree.Element) {
			document.Add(root.FindElement("//primitive[@id='web']/operations"), "op",
				"id", "web-stopped", "name", "monitor", "interval", "11s", "role", "Stopped", "on-fail", onFail)
			document.Add(document.ByID(root, "meta_attributes", "web-meta"), "nvpair",
				"id", "web-stickiness", "name", "resource-stickiness", "value", "1000")
		}
	}
	playRemoteCases(t, withMonitor("fence"), "the fence agent starts: reboot far",
		remoteCase{"control", fmt.Sprintf(text, "", "move resource=web to=far")},
		remoteCase{"fencing", fmt.Sprintf(text, "", "cold-start")})
	playRemoteCases(t, withMonitor("restart"), "agent: stop of web begins",
		remoteCase{"migration threshold", fmt.Sprintf(text, "migration-threshold=1", "cold-start")})
}

// This test checks that the cluster does not mistake an old, finished migration for an
// unfinished one. A VM migrates away from a remote node and later returns, and a probe then
// finds the VM on the remote node. That probe result must not make the first migration look
// unfinished.
func TestFinishedMigrationStaysFinishedAfterProbe(t *testing.T) {
	const (
		text  = "cluster\nremote\n" + returnToRemote + "cold-start orderly=yes after=10s\n"
		move  = "move resource=vm to=node3 after=5s\n"
		crash = "crash-service resource=vm after=100s"
	)
	playRemoteCases(t, nil, "a recovery is blocked",
		remoteCase{"control", text + move + crash},
		remoteCase{"control with a refresh", text + move + "refresh node=far after=5s\ncold-start orderly=yes after=5s\n" + crash},
		remoteCase{"second restart", text + move + "cold-start orderly=yes after=10s\n" + crash},
		remoteCase{"later power failure", text + "cold-start after=100s\nwrite after=60s"})
}

// noDiscoveryOnFar returns a CIB edit that sets resource-discovery=never for a resource on the
// remote node, which is named "far".
func noDiscoveryOnFar(resource, score string) func(*etree.Element) {
	return func(root *etree.Element) {
		document.Add(document.Section(root, "constraints"), "rsc_location",
			"id", "no-discovery", "rsc-pattern", "^"+resource, "node", "far", "score", score, "resource-discovery", "never")
	}
}

// unprobedArrival is a scenario in which an interrupted migration leaves the resource vm on
// the remote node without the cluster's knowledge. The cluster stack then restarts on all
// nodes. After the restart, the slow probes of the resource "aa" delay the probe of vm by
// eight seconds.
const unprobedArrival = "cluster batch-limit=3\nremote\nresource name=aa monitor=8s prefer=node1\n" + returnToRemote +
	"move resource=vm to=node3 after=0s\ncold-start orderly=yes after=10s\n"

// This test checks that turning off allow-migrate does not make the cluster forget a VM's possible migration to a
// remote node. The migration is interrupted, an administrator turns the option off, and the cluster stack then restarts
// on all nodes.
func TestInterruptedMigrationIsRememberedAfterMigrationIsDisabled(t *testing.T) {
	for _, tc := range sample([]struct{ name, allowMigrate, stopAfter string }{
		{"control that keeps the option", "true", "4s"},
		{"control with a stop after the probe", "false", "30s"},
		{"option is turned off", "false", "4s"},
	}) {
		t.Run(tc.name, func(t *testing.T) {
			for _, timing := range sampleTimings(3) {
				text := strings.Replace(unprobedArrival, "cluster", fmt.Sprint("cluster timing=", timing), 1)
				s := parse(t, text+"shutdown node=far for=100s after="+tc.stopAfter)
				w := newWorld(s, io.Discard)
				noDiscoveryOnFar("aa", "-INFINITY")(w.nodes[0].disk.stored)
				w.begin()
				// The migration ends at 69 s, and the stacks restart at 75 s.
				for isChanged := false; w.failure == nil && !w.finished; w.advance() {
					if !isChanged && w.now > 71*time.Second {
						isChanged = true
						vm := &resource{name: "vm", kind: "vm"}
						w.configure(Line{}, "", vm.attribute("meta_attributes", "meta", "allow-migrate", tc.allowMigrate))
					}
				}
				if w.failure != nil {
					t.Errorf("timing %d: %v", timing, w.failure)
				}
			}
		})
	}
}

// This test checks that a controller crash does not make the cluster forget a VM's possible migration to a remote node.
// The controller crashes while it is connecting to that node. The crash happens after the controller has erased the
// remote executor's results, but before it has written the node's state to the CIB.
//
// That window lasts only a few milliseconds. To hit it, the test first runs the scenario with
// a later crash, and reads the time of the connection from the trace.
func TestInterruptedMigrationIsRememberedAfterControllerCrash(t *testing.T) {
	play := func(timing int, crashAfter time.Duration, stopAfter string) (string, *Failure) {
		text := fmt.Sprintf("%skill node=node1 daemon=crmd after=%v\nshutdown node=far for=100s after=%s", unprobedArrival, crashAfter, stopAfter)
		return variant{text: text, edit: noDiscoveryOnFar("aa", "-INFINITY")}.play(t, timing)
	}
	attachment := regexp.MustCompile(`(?s)([\d.]+) - +STEP cold-start.*?([\d.]+) node\d crmd: remote node attached`)
	var attachedAfter []time.Duration
	for _, timing := range sampleTimings(5) {
		trace, _ := play(timing, 3*time.Second, "30s")
		times := attachment.FindStringSubmatch(trace)
		restarted, _ := time.ParseDuration(times[1] + "s")
		attached, _ := time.ParseDuration(times[2] + "s")
		attachedAfter = append(attachedAfter, attached-restarted)
	}
	for _, tc := range sample([]struct {
		name, stopAfter string
		delay           time.Duration
	}{
		{"control with a later crash", "4s", 100 * time.Millisecond},
		{"control with a stop after the probe", "30s", 2 * time.Millisecond},
		{"crash during the erasure", "4s", 2 * time.Millisecond},
	}) {
		t.Run(tc.name, func(t *testing.T) {
			for timing, after := range attachedAfter {
				if _, failure := play(timing, after+tc.delay, tc.stopAfter); failure != nil {
					t.Errorf("timing %d: %v", timing, failure)
				}
			}
		})
	}
}

// migrationToRemote is a scenario in which the resource vm migrates from node3 to the remote node. It consists of the
// cluster description vmBesideRemote and the step moveToRemote.
const (
	vmBesideRemote    = "cluster\nremote\nresource name=vm kind=vm prefer=node3 migrate_to=5s\n"
	moveToRemote      = "move resource=vm to=far after=30s\n"
	migrationToRemote = vmBesideRemote + moveToRemote
)

func disableDiscoveryOfFar(root *etree.Element) {
	node := document.Add(document.Section(root, "nodes"), "node", "id", "far", "uname", "far", "type", "remote")
	document.Add(document.Add(node, "instance_attributes", "id", "far-attrs"), "nvpair",
		"id", "far-discovery", "name", "resource-discovery-enabled", "value", "false")
}

// This test checks that a resource does not start a second time. The CIB says that the resource might be active on a
// remote node, but that node cannot be probed. Probes are disabled by the node attribute
// resource-discovery-enabled=false.
func TestUnprobeableRemoteNodeCausesNoDuplicateStart(t *testing.T) {
	const (
		moveBack    = "move resource=vm to=node3 after=1s\n"
		interrupted = migrationToRemote + "maintenance on=migrate_to after=1s for=40s\n" + moveBack
		end         = "write after=60s"
	)
	for _, c := range sample([]remoteCase{
		{"migration times out", vmBesideRemote + "fail-action resource=vm action=migrate_to how=timeout\n" + moveToRemote +
			"write on=migrate_to after=1s\nmove resource=vm to=node3 after=5s\n"},
		{"stacks restart", interrupted + "cold-start orderly=yes after=7s\n"},
		{"holder loses power", interrupted + "power-off node=host:far for=30s after=0s\n"},
		{"refresh", "cluster\nremote\nresource name=vm prefer=far\nmaintenance for=60s\n" + moveBack + "refresh after=1s\n"},
		{"remote daemon restarts", "cluster\nremote\nresource name=vm prefer=far\nmaintenance for=60s\n" + moveBack +
			"shutdown node=far for=3s after=1s\n"},
	}) {
		playRemoteCases(t, disableDiscoveryOfFar, "", remoteCase{c.name, c.text + end})
	}
}
