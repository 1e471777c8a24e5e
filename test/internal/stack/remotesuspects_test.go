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

// noDiscoveryOnFar returns a CIB edit that sets resource-discovery=never for a resource on the
// remote node, which is named "far".
func noDiscoveryOnFar(resource, score string) func(*etree.Element) {
	return func(root *etree.Element) {
		document.Add(document.Section(root, "constraints"), "rsc_location",
			"id", "no-discovery", "rsc-pattern", "^"+resource, "node", "far", "score", score, "resource-discovery", "never")
	}
}

// webLeftRemote is a scenario in which the resource web runs on the remote node and then moves
// away, leaving that node idle. No live migration takes place.
const webLeftRemote = `cluster
remote
resource name=vm kind=vm prefer=node1
resource name=web prefer=far
move resource=web to=node1
maintenance for=30s
`

const restartAllStacks = "cold-start orderly=yes after=5s\n"

// This test checks that an idle remote node with resource-discovery-enabled=false is not fenced when it leaves the
// cluster. First, the cluster stack is restarted on all nodes in maintenance mode. The remote node leaves much later.
func TestIdleRemoteNodeWithProbesDisabledIsNotFenced(t *testing.T) {
	const (
		shutdown = "shutdown node=far for=200s after=100s\nwrite after=150s"
		disable  = "connection do=disable after=100s\nwrite after=100s"
	)
	playRemoteCases(t, disableDiscoveryOfFar, "the fence agent starts",
		remoteCase{"control without a restart", webLeftRemote + shutdown},
		remoteCase{"control without live migration", strings.Replace(webLeftRemote, "kind=vm ", "", 1) + restartAllStacks + shutdown},
		remoteCase{"node shuts down", webLeftRemote + restartAllStacks + shutdown},
		remoteCase{"connection is disabled", webLeftRemote + restartAllStacks + disable})
}

// This test checks that a resource with resource-discovery=never is not probed on a remote
// node after the cluster stack has been restarted on all nodes in maintenance mode. The
// resource cannot migrate, so it cannot have arrived on the remote node unnoticed.
func TestDisabledDiscoveryPreventsProbeAfterClusterRestart(t *testing.T) {
	playRemoteCases(t, noDiscoveryOnFar("web", "0"), "far   agent: monitor of web begins",
		remoteCase{"control without live migration", strings.Replace(webLeftRemote, "kind=vm ", "", 1) + restartAllStacks},
		remoteCase{"another resource can migrate", webLeftRemote + restartAllStacks})
}

// This test stops the daemon of a remote node before the node has been probed. The node has never run a resource, so it
// must not be fenced. The cluster stack has just been restarted on all nodes in maintenance mode. The slow probes of
// the resource "aa" delay all other probes by eight seconds.
func TestUnusedRemoteNodeCanStopBeforeBeingProbed(t *testing.T) {
	const text = "cluster batch-limit=3\nremote\nresource name=aa monitor=8s prefer=node1\nresource name=vm kind=vm prefer=node1\n" +
		"maintenance for=60s\n" + restartAllStacks + "shutdown node=far for=200s after=%s\nwrite after=100s"
	playRemoteCases(t, noDiscoveryOnFar("aa", "-INFINITY"), "",
		remoteCase{"control with a stop after the probes", fmt.Sprintf(text, "30s")},
		remoteCase{"daemon stops before the probes", fmt.Sprintf(text, "4s")})
}

// unprobedArrival is a scenario in which an interrupted migration leaves the resource vm on
// the remote node without the cluster's knowledge. The cluster stack then restarts on all
// nodes. After the restart, the slow probes of the resource "aa" delay the probe of vm by
// eight seconds.
const unprobedArrival = "cluster batch-limit=3\nremote\nresource name=aa monitor=8s prefer=node1\n" + returnToRemote +
	"move resource=vm to=node3 after=0s\ncold-start orderly=yes after=10s\n"

// This test checks that a remote node is not considered idle if a VM might have migrated
// there. The remote daemon stops before the VM has been probed on that node.
func TestRemoteNodeDoesNotCountAsIdleIfAVMMightHaveMigratedThere(t *testing.T) {
	playRemoteCases(t, noDiscoveryOnFar("aa", "-INFINITY"), "",
		remoteCase{"control with a stop after the probe", unprobedArrival + "shutdown node=far for=100s after=30s"},
		remoteCase{"daemon stops before the probe", unprobedArrival + "shutdown node=far for=100s after=4s"},
		remoteCase{"second attachment", unprobedArrival + "kill node=host:far daemon=crmd after=3s\nshutdown node=far for=100s after=3s"})
}

// This test checks that turning off allow-migrate does not make the cluster forget a VM's possible migration to a
// remote node. The migration is interrupted, an administrator turns the option off, and the cluster stack then restarts
// on all nodes.
func TestInterruptedMigrationIsRememberedAfterMigrationIsDisabled(t *testing.T) {
	for _, tc := range []struct{ name, allowMigrate, stopAfter string }{
		{"control that keeps the option", "true", "4s"},
		{"control with a stop after the probe", "false", "30s"},
		{"option is turned off", "false", "4s"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			for timing := range 3 {
				text := strings.Replace(unprobedArrival, "cluster", fmt.Sprint("cluster timing=", timing), 1)
				s, err := Parse(text + "shutdown node=far for=100s after=" + tc.stopAfter)
				if err != nil {
					t.Fatal(err)
				}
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
	for timing := range 5 {
		trace, _ := play(timing, 3*time.Second, "30s")
		times := attachment.FindStringSubmatch(trace)
		restarted, _ := time.ParseDuration(times[1] + "s")
		attached, _ := time.ParseDuration(times[2] + "s")
		attachedAfter = append(attachedAfter, attached-restarted)
	}
	for _, tc := range []struct {
		name, stopAfter string
		delay           time.Duration
	}{
		{"control with a later crash", "4s", 100 * time.Millisecond},
		{"control with a stop after the probe", "30s", 2 * time.Millisecond},
		{"crash during the erasure", "4s", 2 * time.Millisecond},
	} {
		t.Run(tc.name, func(t *testing.T) {
			for timing, after := range attachedAfter {
				if _, failure := play(timing, after+tc.delay, tc.stopAfter); failure != nil {
					t.Errorf("timing %d: %v", timing, failure)
				}
			}
		})
	}
}
