// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// This test checks that the cluster remembers that a lost node has no watchdog, even after the status section has
// been erased. If the cluster forgot, it would consider the node fenced and start a second copy of r0.
func TestClusterRemembersThatALostNodeHasNoWatchdog(t *testing.T) {
	parallel(t)
	c := newCluster(t, 11, 3, withOption(watchdogConfig(), "no-quorum-policy", "freeze"))
	for i, n := range c.nodes {
		n.noWatchdog = i == 2
		c.boot(i)
	}
	c.runFor(5 * time.Second)
	c.modify("constraints", `<rsc_location id="at" rsc="r0" node="node3" score="INFINITY"/>`)
	c.runFor(5 * time.Second)
	c.split(map[int]int{2: 1})
	c.runFor(30 * time.Second)
	if on := c.runningOn("r0"); on != "node3" {
		c.fatalf("setup: r0 on %q", on)
	}
	c.nodes[0].write(0, func(o *simNode) (cib.Version, error) {
		return o.apply(cib.Request{Op: cib.OpReplace, Section: "status", Data: []byte("<status/>")})
	})
	c.runFor(3 * time.Minute)
}

// This test checks that a minority partition starts no resources if watchdog fencing is enabled, even with
// no-quorum-policy=freeze. If starts were allowed, a failing resource could move back and forth between two nodes
// of the minority. Each of the two nodes would feed its watchdog whenever it was idle, so neither node would be
// reset.
func TestMinorityStartsNothingWithWatchdogFencing(t *testing.T) {
	parallel(t)
	config := withOption(withOption(fmt.Sprintf(head, "true", ""), "stonith-watchdog-timeout", "60s"), "no-quorum-policy", "freeze")
	config = strings.Replace(config, `<operations><op id="r0m"`, `<meta_attributes id="m"><nvpair id="m1" name="migration-threshold" value="1"/>
<nvpair id="m2" name="failure-timeout" value="15s"/></meta_attributes><operations><op id="r0m"`, 1)
	config = strings.Replace(config, "<constraints/>", `<constraints><rsc_location id="a" rsc="r0" node="node4" score="100"/>
<rsc_location id="b" rsc="r1" node="node1" score="100"/><rsc_location id="c" rsc="r2" node="node2" score="100"/></constraints>`, 1)
	c := newCluster(t, 21, 5, config).bootAndSettle()
	c.runFor(5 * time.Second)
	c.split(map[int]int{3: 1, 4: 1})
	c.runFor(22 * time.Second)
	c.crashResource("r0") // If starts were allowed, r0 would move to node5, and move back once its failure expired.
	c.runFor(2 * time.Minute)
}

// This test checks that the cluster remembers across a cold start that a node has disarmed its watchdog. All nodes
// shut down in maintenance mode, which disarms their watchdogs. Node1 and node2 then start without node3, where r0
// is still running. They must not assume that node3's watchdog has reset node3.
func TestDisarmedWatchdogIsRememberedAfterColdStart(t *testing.T) {
	parallel(t)
	c := armedCluster(t, watchdogConfig())
	c.modify("constraints", `<rsc_location id="at" rsc="r0" node="node3" score="INFINITY"/>`)
	c.runFor(5 * time.Second)
	c.dc().changeOption("maintenance-mode", "true")
	c.runFor(5 * time.Second)
	c.requestShutdown(2)
	c.runFor(3 * time.Second)
	c.requestShutdown(1)
	c.requestShutdown(0)
	c.runFor(20 * time.Second)
	c.split(map[int]int{2: 1})
	c.runFor(2 * time.Second)
	c.nodes[0].write(0, func(o *simNode) (cib.Version, error) { // A cold start loses the status section.
		return o.apply(cib.Request{Op: cib.OpReplace, Section: "status", Data: []byte("<status/>")})
	})
	c.runFor(time.Second)
	c.restartStack(0)
	c.restartStack(1)
	c.runFor(time.Minute)
	if on := c.runningOn("r0"); on != "node3" || c.dc() == nil {
		c.fatalf("setup: r0 on %q", on)
	}
	c.dc().changeOption("maintenance-mode", "false")
	c.runFor(time.Minute)
}

// This test checks that the watchdog protects a bundle's container after a restart of the cluster stack. Node3 is
// isolated, and its stack restarts while the container keeps running. Node3 must still count the container as an
// active resource. The simulation fails the test if the container runs on two nodes.
func TestContainerNeverRunsTwiceAfterAnIsolatedNodeRestartsItsDaemons(t *testing.T) {
	parallel(t)
	config := strings.Replace(watchdogConfig(), "</resources>", `<bundle id="b"><podman image="web" replicas="1"/></bundle></resources>`, 1)
	constraints := `<rsc_location id="at" rsc="b" node="node3" score="INFINITY"/>`
	for _, r := range all {
		constraints += fmt.Sprintf(`<rsc_location id="not-%s" rsc="%[1]s" node="node3" score="-INFINITY"/>`, r)
	}
	c := formedCluster(t, 988, strings.Replace(config, "<constraints/>", "<constraints>"+constraints+"</constraints>", 1))
	c.runFor(2 * time.Second)
	if on := c.runningOn("b-podman-0"); on != "node3" {
		c.fatalf("setup: the container runs on %q", on)
	}
	c.split(map[int]int{2: 1})
	c.killCRM(2, time.Hour)
	c.runFor(2 * time.Second)
	c.restartStack(2)
	c.runFor(20 * time.Second)
}
