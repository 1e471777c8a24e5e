// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// takeoverFaults lists scenario steps that kill, suspend, disconnect or shut down the DC. Each test appends the
// arguments that say when the step happens.
var takeoverFaults = []string{
	"kill node=dc daemon=crmd", "kill node=dc daemon=cibd for=2m", "hang node=dc daemon=crmd for=40s",
	"power-off node=dc for=200s", "partition node=dc for=100s", "shutdown node=dc for=100s",
}

// This test checks that a new DC completes a fencing that is still needed. The DC changes while the device in the
// first fencing level is running, and that level then fails. The test relies on the simulation's checkers to
// detect any violated guarantee.
func TestNewDCCompletesNecessaryFencing(t *testing.T) {
	causes := map[string]string{
		"power loss":     "resource name=web prefer=nodeN\npower-off node=nodeN for=20m\n",
		"partition":      "resource name=web prefer=nodeN\npartition node=nodeN for=20m\n",
		"failed monitor": "resource name=web prefer=nodeN on-fail=fence\ncrash-service resource=web\n",
		"ticket":         "resource name=web prefer=nodeN ticket=fence\nticket\nticket revoke=1\n",
		"remote node":    "remote\nresource name=web prefer=far\npartition node=far for=20m\n",
	}
	for _, nodes := range sample([]int{3, 5}) {
		for _, cause := range sample(slices.Sorted(maps.Keys(causes))) {
			for _, fault := range sample(takeoverFaults) {
				t.Run(fmt.Sprint(nodes, " nodes, ", cause, ", ", fault), func(t *testing.T) {
					text := fmt.Sprintf("cluster nodes=%d\ndevice kind=switch level=1 time=90s\ndevice kind=strips level=2 time=1s\n", nodes) +
						strings.ReplaceAll(causes[cause], "nodeN", fmt.Sprint("node", nodes)) + fault + " on=fence after=20s\n"
					if _, failure := (variant{text: text}).play(t, 0); failure != nil {
						t.Errorf("%v\n%s", failure, text)
					}
				})
			}
		}
	}
}

// This test checks that several stored fencing scenarios violate no guarantee. It runs each scenario with different
// seeds for the random delays.
func TestFencingScenariosStaySafeWithVariedTiming(t *testing.T) {
	for _, name := range sample([]string{
		"slow-fence-agent-resets-a-node-that-booted-after-a-shutdown",
		"client-is-cut-off-during-its-fencing",
		"client-repeats-an-abandoned-fencing",
		"new-dc-is-elected-while-a-fence-agent-runs",
		"isolated-target-fails-its-own-fencing",
	}) {
		text := strings.Replace(loadScenario(t, name).String(), " timing=695", "", 1)
		for _, timing := range sampleRange(1, 4, 1) {
			t.Run(fmt.Sprint(name, "/", timing), func(t *testing.T) {
				if _, failure := (variant{text: text}).play(t, timing); failure != nil {
					t.Error(failure)
				}
			})
		}
	}
}

// withDeviceDelay replaces the delay that a cluster of two nodes has in the scenario language.
func withDeviceDelay(value string) func(*etree.Element) {
	return func(root *etree.Element) {
		for _, e := range root.FindElements("//nvpair[@name='pcmk_delay_base']") {
			document.Set(e, "value", value)
		}
	}
}

func TestOnlyOneOfTwoNodesFencesAfterASplit(t *testing.T) {
	const (
		web      = "resource name=web prefer=node2"
		promoted = "resource name=db kind=promotable"
	)
	for name, c := range sampleMap(map[string]struct{ cluster, resources, delay, loser string }{
		"lower ID":                     {"", web, "0", "node2"},
		"promoted":                     {"", promoted, "0", "node1"},
		"priority":                     {"", web + " priority=1", "0", "node1"},
		"priority before promotion":    {"", promoted + "\nresource name=web prefer=node1 priority=5", "0", "node2"},
		"equal delays":                 {"", promoted, "3s", "node1"},
		"priority delay without ranks": {"priority-fencing-delay=15s", web, "0", "node2"},
		"configured delay":             {"", promoted, "node1:10s", "node2"},
		"quorum is ignored":            {"no-quorum-policy=ignore", web, "0", "node2"},
	}) {
		t.Run(name, func(t *testing.T) {
			v := variant{
				text: "cluster nodes=2 fence-time=7s boot-time=100s " + c.cluster + "\n" + c.resources + "\nwrite\npartition node=node2 for=100s",
				edit: func(root *etree.Element) {
					withDeviceDelay(c.delay)(root)
					if clone := root.FindElement("//clone"); clone != nil {
						document.Add(document.Section(root, "constraints"), "rsc_location",
							"id", "primary", "rsc", document.ID(clone), "role", "Promoted", "node", "node2", "score", "INFINITY")
					}
				},
			}
			trace, failure := v.play(t, 0)
			if failure != nil {
				t.Fatal(failure)
			}
			const starts = "the fence agent starts: reboot "
			if all := strings.Count(trace, starts); all == 0 || all != strings.Count(trace, starts+c.loser) {
				t.Errorf("want fencings of %s only:\n%s", c.loser, trace)
			}
		})
	}
}

func TestEvidenceEndsTheHeadStartOfADeadNode(t *testing.T) {
	for cluster, want := range sampleMap(map[string][2]float64{"evidence=true": {1, 2.5}, "": {13, 20}}) {
		v := variant{
			text: "cluster nodes=2 token=3s boot-time=100s " + cluster + "\nresource name=web prefer=node1\nwrite\npower-off node=node1 for=5m",
			edit: withDeviceDelay("0"),
		}
		trace, failure := v.play(t, 0)
		if failure != nil {
			t.Fatal(failure)
		}
		if took := secondsBetween(trace, "goes down", "starts: reboot node1"); took < want[0] || took > want[1] {
			t.Errorf("%q: the fencing began after %.1f s, want %v s", cluster, took, want)
		}
	}
}

// This test checks a fencing request that arrives while an earlier fencing of the same node is in progress. If the node
// has already booted again, the new request must not reuse the earlier fencing's result. Node3 is cut off from the
// network, and the cluster reboots it through two power strips. Node3 boots as soon as the first strip is on again. An
// administrator then requests another reboot of node3. In the "fault" case, this request arrives while the second strip
// is being switched on. In the "control" case, the request arrives later. The cluster must switch node3 off again
// before it reports success for the request.
func TestNodeIsFencedAgainIfRequestArrivesWhileItPowersOn(t *testing.T) {
	for name, wait := range sampleMap(map[string]string{"control": "110s", "fault": "85s"}) {
		t.Run(name, func(t *testing.T) {
			s, err := Parse(`cluster nodes=3 boot-time=2s
device kind=strips time=25s
resource name=web prefer=node3
partition node=node3 for=120s
fence node=node3 via=node1 after=` + wait)
			if err != nil {
				t.Fatal(err)
			}
			if failure := Run(s, nil); failure != nil {
				t.Error(failure)
			}
		})
	}
}

// This test checks that a delayed fencing request does not reboot a node that has already restarted. The target of
// the request is the DC, which loses power just as a client sends the request. The client receives the answer that
// the target has restarted. However, the request is still in transit, and reaches the target after the target has
// booted again. The target must not execute the request.
func TestRestartedDCIgnoresDelayedFencingRequest(t *testing.T) {
	s, err := Parse(`cluster nodes=2 timing=486
device kind=reservation level=1 time=2s
device kind=switch level=2
resource name=disk group=g
resource name=app group=g prefer=node2
clear-history
shutdown node=node2 for=1m after=300ms
fail-action resource=disk action=stop how=error healed=yes
partition node=node2 for=500ms after=20ms
power-off node=host:disk for=500ms after=20ms
fence node=host:disk via=node2 after=0s`)
	if err != nil {
		t.Fatal(err)
	}
	if failure := Run(s, nil); failure != nil {
		t.Error(failure)
	}
}

// This test checks that the cluster waits for a fence device's configured delay only once. Both levels fail, and
// other nodes retry the device without the delay. One wait is enough, because the delay only serves to decide a
// fencing race between two halves of the cluster.
func TestFenceDelayIsNotRepeatedOnRetry(t *testing.T) {
	trace, failure := variant{text: `cluster nodes=5
device kind=switch delay=30s
device kind=strips
resource name=web prefer=node3
break-device device=switch how=fails for=20m
break-device device=strips-a how=fails for=2m after=1s
partition node=node3 for=10m after=1s`}.play(t, 0)
	if failure != nil {
		t.Error(failure)
	}
	trace, _, _ = strings.Cut(trace, "Operation 'reboot' targeting node3") // Count only the first operation's runs.
	const order = "target node3 device switch action reboot delay "
	if delayed, immediate := strings.Count(trace, order+"30s"), strings.Count(trace, order+"0s"); delayed != 1 || immediate != 3 {
		t.Errorf("the device ran %d times with its delay and %d times without it, want 1 and 3", delayed, immediate)
	}
}

// countFencings runs a scenario for at most the given time, and returns how often a device has taken a machine down.
func countFencings(t *testing.T, text string, limit time.Duration) int {
	t.Helper()
	s := parse(t, text)
	var trace bytes.Buffer
	w := newWorld(s, &trace)
	w.begin()
	for w.failure == nil && !w.finished && w.now < limit {
		w.advance()
	}
	if w.failure != nil {
		t.Error(w.failure)
	}
	return strings.Count(trace.String(), "goes down: it was fenced")
}

// This test checks that the fencings which follow one loss of quorum come to an end. One of four nodes is shut down,
// and another is cut off for 3 s. With no-quorum-policy=suicide, each of the three running nodes may then be fenced.
// But a fenced node boots and restores quorum while the next node's fencing is under way. That fencing takes the
// quorum away again, so the nodes must not go on to reboot each other in turn. The controls have faster devices.
func TestOneLossOfQuorumCausesNoEndlessFencing(t *testing.T) {
	const (
		text = `cluster nodes=4 boot-time=10s no-quorum-policy=suicide
device DEVICE
resource name=web
shutdown node=node4 for=2h
partition node=node2 for=3s after=20s`
		twicePerNode = 6
	)
	for _, c := range sample([]struct{ name, device string }{
		{"control with a switch", "kind=switch time=8s"},
		{"control with power strips", "kind=strips time=4s"},
		{"switch", "kind=switch time=20s"},
		{"power strips", "kind=strips time=8s"},
	}) {
		t.Run(c.name, func(t *testing.T) {
			if n := countFencings(t, strings.Replace(text, "DEVICE", c.device, 1), 30*time.Minute); n > twicePerNode {
				t.Errorf("a split of 3 s has caused %d fencings in half an hour", n)
			}
		})
	}
}

// expectOneTermination runs a scenario, and checks that the named machine goes down exactly once. The checker
// itself fails the run if a machine with the attribute "terminate" never goes down.
func expectOneTermination(t *testing.T, machine, text string) {
	t.Helper()
	t.Parallel()
	for _, timing := range sampleTimings(2) {
		trace, failure := variant{text: text + "\nwrite after=120s\n"}.play(t, timing)
		if failure != nil {
			t.Errorf("timing %d: %v", timing, failure)
		}
		downs := 0
		for line := range strings.Lines(trace) {
			if strings.Contains(strings.Join(strings.Fields(line), " "), " "+machine+" goes down") {
				downs++
			}
		}
		if downs != 1 {
			t.Errorf("timing %d: %s went down %d times, want once", timing, machine, downs)
		}
	}
}

// This test checks that setting the attribute "terminate" causes the fencing of a remote node. The fence device is
// delayed or failing, and the node's connection closes in the meantime.
func TestTerminateAttributeFencesRemoteNodeEvenIfConnectionCloses(t *testing.T) {
	for device, deviceLines := range sampleMap(map[string]string{
		"failing": "write\nbreak-device for=60s\n",
		"delayed": "device kind=switch delay=60s\nwrite\n",
	}) {
		for load, host := range sampleMap(map[string]string{"idle": "node3", "busy": "far"}) {
			for name, steps := range sampleMap(map[string]string{
				"nothing happens":        "",
				"connection is disabled": "connection do=disable after=3s",
				"connection restarts":    "connection do=disable for=5s after=3s",
				"holder shuts down":      "shutdown node=host:far for=30s after=3s",
				"holder loses quorum":    "partition node=host:far for=10s after=1s",
				"daemon stops":           "shutdown node=far for=10s after=1s",
				"short outage":           "partition node=far for=5s after=1s\ncleanup after=32s",
				"outage and cleanup":     "partition node=far for=30s after=1s\ncleanup after=32s",
				"outage and reconnect":   "partition node=far for=30s after=1s",
			}) {
				t.Run(device+"/"+load+"/"+name, func(t *testing.T) {
					expectOneTermination(t, "far", "cluster nodes=3\nremote reconnect=10s\nresource name=web prefer="+host+"\n"+
						deviceLines+"terminate node=far after=1s\n"+steps)
				})
			}
		}
	}
}

// This test checks that the attribute "terminate" restarts a guest exactly once.
func TestTerminateAttributeRestartsGuestOnce(t *testing.T) {
	for load, host := range sampleMap(map[string]string{"idle": "node3", "busy": "inner"}) {
		for name, steps := range sampleMap(map[string]string{
			"nothing happens": "",
			"the DC restarts": "kill node=dc daemon=crmd after=10ms",
			"a write follows": "write after=10ms",
		}) {
			t.Run(load+"/"+name, func(t *testing.T) {
				expectOneTermination(t, "inner", "cluster nodes=3\nresource name=box guest=inner prefer=node2 stop=3s\n"+
					"resource name=web prefer="+host+"\nwrite\nterminate node=inner after=1s\n"+steps)
			})
		}
	}
}

// This test checks that the attribute "terminate" gets a cluster node fenced exactly once.
func TestTerminateAttributeFencesClusterNodeOnce(t *testing.T) {
	for name, steps := range sampleMap(map[string]string{
		"nothing happens":     "",
		"it is cut off":       "partition node=node2 for=10s after=1s",
		"the network is down": "partition node=node1 for=15s after=1s\npartition node=node2 for=15s after=0s",
		"its crmd restarts":   "kill node=node2 daemon=crmd after=1s",
		"its cibd restarts":   "kill node=node2 daemon=cibd after=1s",
		"its stack restarts":  "shutdown node=node2 for=5s after=1s",
		"the DC restarts":     "kill node=dc daemon=crmd after=1s",
	}) {
		t.Run(name, func(t *testing.T) {
			expectOneTermination(t, "node2", "cluster nodes=3\nresource name=web prefer=node2\nwrite\nbreak-device for=40s\n"+
				"terminate node=node2 after=1s\n"+steps)
		})
	}
}

// This test checks that a node that knows that it is cut off is not unfenced under its old resource. The node is
// isolated and cut off, and keeps its resource because of no-quorum-policy=freeze. Its peers recover the resource, and
// then restart and lose the record of the fencing. The node learns from the fence device that it is cut off, but
// records the answer less than a second before it meets its peers. The merge discards that record, and the next check
// of the node's disk access is not due yet. The control scenarios lack the daemon failure that causes the early check.
func TestCutOffNodeIsNotUnfencedIfItJoinsBetweenAccessChecks(t *testing.T) {
	tests := []struct{ name, text, trigger string }{
		{
			name: "messagingd returns in maintenance mode",
			text: `cluster nodes=3 no-quorum-policy=freeze
device kind=fabric
resource name=disk prefer=node2
partition node=node2 for=60s
maintenance for=2m via=node1 after=10s
power-off node=node1,node3 for=5s after=1s`,
			trigger: "\nkill node=node2 daemon=messagingd for=2s after=49s",
		},
		{
			name: "crmd returns during the delay of a startup fencing",
			text: `cluster nodes=3 no-quorum-policy=freeze
device kind=fabric delay=15s
resource name=disk prefer=node2
partition node=node2 for=55s
unmanage resource=disk for=2m via=node1 after=22s
power-off node=node1,node3 for=5s after=1s`,
			trigger: "\nkill node=node2 daemon=crmd for=30100ms after=1s",
		},
	}
	for _, tt := range sample(tests) {
		t.Run(tt.name, func(t *testing.T) {
			if _, failure := (variant{text: tt.text}).play(t, 0); failure != nil {
				t.Errorf("control: %v", failure)
			}
			for _, timing := range sampleTimings(10) {
				if _, failure := (variant{text: tt.text + tt.trigger}).play(t, timing); failure != nil {
					t.Errorf("timing %d: %v", timing, failure)
				}
			}
		})
	}
}

func TestEvidenceShortensDetectionButNotFencing(t *testing.T) {
	const (
		cluster  = "cluster nodes=3 token=30s evidence=true boot-time=100s"
		powerOff = "\nresource name=web\nwrite\npower-off node=host:web for=5m"
		fenceOff = "\nresource name=web\nwrite after=5m\nfence node=node3 action=off\npower-off node=node3 on=switched"
	)
	turnOff := func(root *etree.Element) {
		set := document.ByID(root, "cluster_property_set", "cib-bootstrap-options")
		document.Add(set, "nvpair", "id", "off", "name", "power-off-evidence", "value", "false")
	}
	for name, c := range sampleMap(map[string]struct {
		variant
		least, most float64 // the seconds from the fault to the next ring
	}{
		"power off":        {variant{text: cluster + powerOff}, 1, 3},
		"power off the DC": {variant{text: cluster + "\nresource name=web\nwrite\npower-off node=dc for=5m"}, 1, 3},
		"two nodes":        {variant{text: strings.Replace(cluster, "nodes=3", "nodes=2", 1) + powerOff}, 1, 3},
		"fenced off":       {variant{text: cluster + fenceOff}, 0, 3},
		"turned off":       {variant{text: cluster + powerOff, edit: turnOff}, 30, 40},
		"without fencing":  {variant{text: cluster + " fencing=none" + powerOff}, 30, 40},
		"fabric":           {variant{text: cluster + "\ndevice kind=fabric" + powerOff}, 30, 40},
	}) {
		t.Run(name, func(t *testing.T) {
			trace, failure := c.play(t, 0)
			if failure != nil {
				t.Fatal(failure)
			}
			if took := secondsBetween(trace, "goes down", " members"); took < c.least || took > c.most {
				t.Errorf("the next ring formed after %.1f s, want %.0f to %.0f s", took, c.least, c.most)
			}
		})
	}
}

func TestPausedNodeIsRemovedOnlyOnWrongEvidenceAndThenFenced(t *testing.T) {
	const steps = "\nresource name=web\nwrite after=5m\nfreeze node=host:web for=25s"
	for _, mode := range sample([]string{"true", "late", "wrong"}) {
		v := variant{text: "cluster nodes=3 token=30s evidence=" + mode + steps}
		trace, failure := v.play(t, 0)
		if failure != nil {
			t.Errorf("%s: %v", mode, failure)
		}
		wasReported, wasFenced := strings.Contains(trace, "evidence about"), strings.Contains(trace, "it was fenced")
		if want := mode == "wrong"; wasReported != want || wasFenced != want {
			t.Errorf("%s: reported as gone: %t, fenced: %t", mode, wasReported, wasFenced)
		}
	}
}
