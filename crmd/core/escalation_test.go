// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
)

func TestNoNodeLeavesIfAllCIBDaemonsFail(t *testing.T) {
	parallel(t)
	for _, config := range []string{unfencedConfig(), fencedConfig()} {
		c := formedCluster(t, 42, config)
		for _, n := range c.nodes {
			n.handleEvent(step.CIBLost{})
		}
		c.dropWrite = func(*simNode, cib.Request) bool { return true }
		c.runFor(time.Minute)
		for _, n := range c.nodes {
			if !n.crm || !c.allRunning() {
				c.fatalf("%s has withdrawn: %v", n.name, n.exited)
			}
		}
	}
}

func TestUnmanagedResourceDoesNotBlockFailoverAfterCIBOutage(t *testing.T) {
	parallel(t)
	for _, meta := range []string{`name="requires" value="nothing"`, `name="is-managed" value="false"`} {
		location := `<constraints><rsc_location id="l0" rsc="r0" node="node2" score="100"/>` +
			`<rsc_location id="l1" rsc="r1" node="node2" score="100"/></constraints>`
		c := formedCluster(t, 43, strings.Replace(unfencedConfig(), "<constraints/>", location, 1))
		c.configure("resources", `<primitive id="r1"><meta_attributes id="m"><nvpair id="m1" `+meta+`/></meta_attributes></primitive>`)
		n := c.nodeRunning("r0")
		c.dropWrite = func(o *simNode, _ cib.Request) bool { return o == n }
		n.handleEvent(step.CIBLost{})
		c.waitFor("recovery", 40*time.Second, func() bool { return c.runningOn("r0") != n.name && c.allRunning() })
	}
}

func TestRepeatedDaemonCrashesCauseFencingEvenIfControllerRestarts(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 44, fencedConfig())
	n := c.nodeRunning("r0")
	for i := range 150 {
		if n.up && !n.crm {
			n.startCRM()
		}
		if i%10 == 0 {
			n.handleEvent(step.DaemonLost{Daemon: step.ExecutorDaemon})
			n.handleEvent(step.DaemonBack{Daemon: step.ExecutorDaemon})
		}
		c.runFor(200 * time.Millisecond)
	}
	if c.fenced[n.name] != 1 || !c.allRunning() {
		c.fatalf("fenced: %v", c.fenced)
	}
}

func TestRecoveredNodeCanBecomeDCAfterOutage(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 45, fencedConfig())
	for _, n := range c.nodes {
		n.handleEvent(step.DaemonLost{Daemon: step.SchedulerDaemon})
	}
	c.runFor(10 * time.Second)
	broken := c.dc()
	for _, n := range c.nodes {
		if n != broken {
			n.handleEvent(step.DaemonBack{Daemon: step.SchedulerDaemon})
		}
	}
	c.waitFor("a working DC", 30*time.Second, func() bool { return c.dc() != nil && c.dc() != broken })
}

func TestSlowSchedulerFailuresMoveTheDCRole(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 46, fencedConfig())
	old := c.dc()
	for range 4 {
		old.handleEvent(step.Computed{Token: -1, Err: errors.New("the scheduler ran out of memory")})
		c.runFor(10 * time.Second)
	}
	if c.dc() == old {
		c.fatalf("%s is still the DC", old.name)
	}
}

func TestNodeAbandonsShutdownIfExecutorIsDown(t *testing.T) {
	parallel(t)
	for _, config := range []string{unfencedConfig(), fencedConfig()} {
		c := formedCluster(t, 8, config)
		n := c.nodes[c.runningOn("r0")[4]-'1']
		n.lrm.intercept = func(step.Execute) bool { return true }
		for _, other := range c.nodes {
			if other != n {
				c.crash(other.i)
			}
		}
		n.handleEvent(step.LRMLost{})
		n.handleEvent(step.CIBLost{})
		c.killMessaging(n.i, time.Hour)
		n.shutDown()
		c.waitFor("the end of the controller", 25*time.Second, func() bool { return !n.crm })
		if !errors.Is(n.exited, crmd.ErrNotDrained) || c.countLogged("resources may still be active") != 1 {
			c.fatalf("the controller ended with %v", n.exited)
		}
	}
}
