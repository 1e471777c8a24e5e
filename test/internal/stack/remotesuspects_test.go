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

// noDiscoveryOnFar returns an edit that turns off the probes of a resource on the remote node.
func noDiscoveryOnFar(resource, score string) func(*etree.Element) {
	return func(root *etree.Element) {
		document.Add(document.Section(root, "constraints"), "rsc_location",
			"id", "no-discovery", "rsc-pattern", "^"+resource, "node", "far", "score", score, "resource-discovery", "never")
	}
}

// In the scenario webLeftRemote, web has run on the remote node, which is now idle. Nothing ever migrates.
const webLeftRemote = `cluster
remote
resource name=vm kind=vm prefer=node1
resource name=web prefer=far
move resource=web to=node1
maintenance for=30s
`

const restartAllStacks = "cold-start orderly=yes after=5s\n"

// This test checks that an idle remote node with resource-discovery-enabled=false is not fenced when it leaves, long after
// all stacks were restarted in maintenance mode.
func TestIdleRemoteNodeWithoutDiscoveryIsNotFenced(t *testing.T) {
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

// This test checks that resource-discovery=never still applies to a resource that cannot migrate, after all stacks were
// restarted in maintenance mode.
func TestStoppedResourceIsNotProbedAgainstDiscoveryNever(t *testing.T) {
	playRemoteCases(t, noDiscoveryOnFar("web", "0"), "far   agent: monitor of web begins",
		remoteCase{"control without live migration", strings.Replace(webLeftRemote, "kind=vm ", "", 1) + restartAllStacks},
		remoteCase{"another resource can migrate", webLeftRemote + restartAllStacks})
}

// This test checks that a remote node that has never run anything is not fenced if its daemon stops soon after all
// stacks were restarted in maintenance mode. The slow probes of aa delay the other probes for eight seconds.
func TestUnusedRemoteNodeThatStopsBeforeProbesIsNotFenced(t *testing.T) {
	const text = "cluster batch-limit=3\nremote\nresource name=aa monitor=8s prefer=node1\nresource name=vm kind=vm prefer=node1\n" +
		"maintenance for=60s\n" + restartAllStacks + "shutdown node=far for=200s after=%s\nwrite after=100s"
	playRemoteCases(t, noDiscoveryOnFar("aa", "-INFINITY"), "",
		remoteCase{"control with a stop after the probes", fmt.Sprintf(text, "30s")},
		remoteCase{"daemon stops before the probes", fmt.Sprintf(text, "4s")})
}

// In the scenario unprobedArrival, vm arrives on the remote node unnoticed, and all stacks restart. The slow probes of aa
// then delay the probe of vm for eight seconds.
const unprobedArrival = "cluster batch-limit=3\nremote\nresource name=aa monitor=8s prefer=node1\n" + returnToRemote +
	"move resource=vm to=node3 after=0s\ncold-start orderly=yes after=10s\n"

// This test checks that a remote node is not considered idle if its daemon stops before an arrival has been probed there.
func TestRemoteNodeWithUnprobedArrivalIsNotIdle(t *testing.T) {
	playRemoteCases(t, noDiscoveryOnFar("aa", "-INFINITY"), "",
		remoteCase{"control with a stop after the probe", unprobedArrival + "shutdown node=far for=100s after=30s"},
		remoteCase{"daemon stops before the probe", unprobedArrival + "shutdown node=far for=100s after=4s"},
		remoteCase{"second attachment", unprobedArrival + "kill node=host:far daemon=crmd after=3s\nshutdown node=far for=100s after=3s"})
}

// This test checks that an unprobed arrival is not forgotten if the administrator turns live migration off after the
// interrupted migration, and before all stacks restart.
func TestArrivalIsSuspectedAfterMigrationIsTurnedOff(t *testing.T) {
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

// This test checks that an unprobed arrival is not forgotten if the holder's controller crashes after it has erased the
// remote executor's results, and before it has written the node's state. That window lasts a few milliseconds, so the
// test reads the time of the attachment from the trace of a run with a late crash.
func TestArrivalIsSuspectedAfterCrashDuringErasure(t *testing.T) {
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
