// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

func TestDCHandsOverIfItLosesTheSchedulerOrTransitionEngine(t *testing.T) {
	parallel(t)
	for _, daemon := range []step.Daemon{step.SchedulerDaemon, step.TransitionDaemon} {
		c := formedCluster(t, 1, fencedConfig())
		old, starts := c.dc(), c.check.starts
		old.handleEvent(step.DaemonLost{Daemon: daemon})
		c.runFor(time.Minute)
		if c.dc() == old || c.attrOf(old.name, crmd.AttrUnusableDaemons) != string(daemon) {
			c.fatalf("%s is the DC, and the status shows %q", c.dc().name, c.attrOf(old.name, crmd.AttrUnusableDaemons))
		}
		old.handleEvent(step.DaemonBack{Daemon: daemon})
		c.runFor(10 * time.Second)
		if shown := c.attrOf(old.name, crmd.AttrUnusableDaemons); shown != "" || len(c.fenced) > 0 || c.check.starts != starts {
			c.fatalf("the status shows %q; fenced: %v; %d new starts", shown, c.fenced, c.check.starts-starts)
		}
	}
}

func TestDCRoleMovesOnlyIfSchedulerFails(t *testing.T) {
	parallel(t)
	for err, wantMove := range map[error]bool{errors.New("connection refused"): true, context.Canceled: false} {
		c := formedCluster(t, 2, fencedConfig())
		old := c.dc()
		for range 10 {
			old.handleEvent(step.Computed{Token: -1, Err: err})
			c.runFor(time.Second)
		}
		if moved := c.dc() != old; moved != wantMove {
			c.fatalf("after %v, the DC role moved: %t", err, moved)
		}
	}
}

func TestNodeWithoutExecutorOrCIBIsFencedPromptly(t *testing.T) {
	parallel(t)
	for _, lost := range variants(t, []step.Event{step.LRMLost{}, step.CIBLost{}, step.DaemonLost{Daemon: step.ExecutorDaemon}}) {
		c := formedCluster(t, 3, fencedConfig())
		n := c.nodes[c.runningOn("r0")[4]-'1']
		n.handleEvent(lost)
		c.waitFor("recovery", 30*time.Second, func() bool { return c.fenced[n.name] == 1 && c.allRunning() })
	}
}

func TestNodeIsFencedIfExecutorKeepsCrashing(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 4, fencedConfig())
	n := c.nodes[c.runningOn("r0")[4]-'1']
	for range 14 {
		n.handleEvent(step.DaemonLost{Daemon: step.ExecutorDaemon})
		n.handleEvent(step.DaemonBack{Daemon: step.ExecutorDaemon})
		c.runFor(2 * time.Second)
	}
	if c.fenced[n.name] != 1 {
		c.fatalf("fenced: %v", c.fenced)
	}
}

func TestCIBOutageStopsResourcesWhenFencingIsDisabled(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 5, unfencedConfig())
	n := c.nodes[c.runningOn("r0")[4]-'1']
	n.handleEvent(step.DaemonLost{Daemon: step.CIBDaemon})
	c.waitFor("recovery", 30*time.Second, func() bool { return !n.crm && c.runningOn("r0") != n.name && c.allRunning() })
}

func TestNodeInMaintenanceToleratesExecutorOutage(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 6, fencedConfig())
	n := c.nodes[c.runningOn("r0")[4]-'1']
	c.setAttr(n.name, "maintenance", "true")
	n.handleEvent(step.DaemonLost{Daemon: step.ExecutorDaemon})
	c.runFor(time.Minute)
	if !n.crm || len(c.fenced) > 0 || c.attrOf(n.name, crmd.AttrUnusableDaemons) != "lrmd" {
		c.fatalf("the controller runs: %t; fenced: %v", n.crm, c.fenced)
	}
}

func TestEmptyQuorumViewDoesNotMeanLossOfQuorum(t *testing.T) {
	parallel(t)
	for back, wantStop := range namedVariants(t, map[time.Duration]bool{300 * time.Millisecond: false, 3 * time.Second: true}) {
		c := formedCluster(t, 7, unfencedConfig())
		n := c.nodes[c.runningOn("r0")[4]-'1']
		empty := messaging.QuorumView{Self: n.id}
		for _, o := range c.nodes {
			empty.Nodes = append(empty.Nodes, messaging.Node{ID: o.id, Name: o.name, Votes: 1})
		}
		starts := c.check.starts
		c.killMessaging(n.i, back)
		c.runFor(100 * time.Millisecond)
		n.handleEvent(step.Quorum{View: empty})
		c.runFor(10 * time.Second)
		if stopped := c.check.starts != starts; stopped != wantStop || !c.allRunning() {
			c.fatalf("the ring was back after %v; resources were restarted: %t", back, stopped)
		}
	}
}
