// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/wire"
)

// imitateFirstRelease makes a node behave like the first release: it announces wire
// version 1, arms no watchdog and records no watchdog state.
func (c *cluster) imitateFirstRelease(n *simNode) {
	n.noWatchdog = true
	c.dropWrite = func(by *simNode, req cib.Request) bool {
		return by == n && strings.Contains(string(req.Data), fencing.WatchdogNote)
	}
	c.dropMessage = func(from, _ *simNode, m *wire.Message) bool {
		if from == n && m.JoinRequest != nil {
			m.JoinRequest.Speaks = wire.Speaks{}
		}
		return false
	}
}

func (c *cluster) wantWatchdog(uuid string, timeout time.Duration, note string) {
	c.t.Helper()
	state := document.ByID(c.dc().root, "node_state", uuid)
	gotTimeout, gotNote := fencing.Armed(state), document.Get(state, fencing.WatchdogNote)
	if gotTimeout != timeout || !strings.Contains(gotNote, note) {
		c.fatalf("watchdog of node %s is %v (%q), want %v (%q)", uuid, gotTimeout, gotNote, timeout, note)
	}
}

func TestCleanShutdownRecordsWatchdogAsDisarmed(t *testing.T) {
	// This test checks that the CIB shows a node's watchdog as disarmed after the node has shut down cleanly. Each
	// iteration shuts down a different node, so one iteration shuts down the DC. In that case, the next DC must
	// clear the former DC's watchdog record.
	for i, uuid := range []string{"1", "2", "3"} {
		c := formedCluster(t, 1, watchdogConfig())
		c.runFor(5 * time.Second)
		c.wantWatchdog(uuid, 5*time.Second, "/dev/watchdog")
		// Drop the watchdog update that the leaving node writes itself, so that the DC has to update the record.
		c.dropWrite = func(by *simNode, req cib.Request) bool {
			return by.i == i && strings.Contains(string(req.Data), fencing.WatchdogNote)
		}
		c.requestShutdown(i)
		c.runFor(5 * time.Second)
		c.wantWatchdog(uuid, 0, "shut down")
		c.dropWrite = nil
		c.restartStack(i)
		c.runFor(10 * time.Second)
		c.wantWatchdog(uuid, 5*time.Second, "/dev/watchdog")
	}
}

func TestDowngradedNodeIsNotFencedByWatchdog(t *testing.T) {
	downgrades := map[string]func(c *cluster){
		"after a clean shutdown": func(c *cluster) {
			c.requestShutdown(2)
			c.runFor(5 * time.Second)
			c.imitateFirstRelease(c.nodes[2])
			c.restartStack(2)
		},
		"after a crash": func(c *cluster) {
			c.crash(2)
			c.runFor(time.Minute)
			c.imitateFirstRelease(c.nodes[2])
			c.boot(2)
		},
		"without leaving the ring": func(c *cluster) {
			c.imitateFirstRelease(c.nodes[2])
			c.nodes[2].feeds++ // cancels the countdown of the simulated watchdog
			c.killCRM(2, 100*time.Millisecond)
		},
	}
	for name, downgrade := range downgrades {
		t.Run(name, func(t *testing.T) {
			c := formedCluster(t, 1, watchdogConfig())
			c.modify("constraints", `<rsc_location id="at" rsc="r0" node="node3" score="INFINITY"/>`)
			c.runFor(5 * time.Second)
			downgrade(c)
			c.runFor(time.Minute)
			c.killCRM(2, time.Hour)
			c.split(map[int]int{2: 1})
			c.runFor(time.Minute)
			if on := c.runningOn("r0"); on != "node3" {
				c.fatalf("r0 runs on %q, want node3, which cannot be fenced", on)
			}
		})
	}
}
