// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/transition/graph"
)

// clusterWithIdleNode3 returns a cluster with armed watchdogs in which node3 runs nothing.
func clusterWithIdleNode3(t *testing.T, allowMigrate string) *cluster {
	t.Helper()
	c := armedCluster(t, watchdogConfig())
	c.setMeta("r2", "allow-migrate", allowMigrate)
	c.modify("constraints", `<rsc_location id="idle" rsc-pattern=".*" node="node3" score="-INFINITY"/>`)
	c.runFor(10 * time.Second)
	return c
}

// This test checks that the watchdog resets an isolated, idle node only if a resource might be migrating to that
// node.
func TestWatchdogResetsAnIdleNodeOnlyIfItMightBeAMigrationTarget(t *testing.T) {
	parallel(t)
	order := &wire.Invoke{To: 1, Action: graph.Action{
		Operation: "migrate_to", Attributes: []graph.Attr{{Name: "CRM_meta_migrate_target", Value: "node3"}},
	}}
	for name, tt := range namedVariants(t, map[string]struct {
		allowMigrate  string
		before, after func(*cluster)
		resets        int
	}{
		"nothing migrates":   {allowMigrate: "false"},
		"migration possible": {allowMigrate: "true", resets: 1},
		"order ahead of the CIB": {allowMigrate: "false", resets: 1, before: func(c *cluster) {
			c.nodes[2].handleEvent(step.Message{From: c.dc().member, Msg: &wire.Message{Invoke: order}})
		}},
		"controller restarts": {allowMigrate: "true", resets: 1, after: func(c *cluster) { c.killCRM(2, 100*time.Millisecond) }},
		"stack is stopped":    {allowMigrate: "true", resets: 1, after: func(c *cluster) { c.requestShutdown(2) }},
	}) {
		t.Run(name, func(t *testing.T) {
			c := clusterWithIdleNode3(t, tt.allowMigrate)
			if tt.before != nil {
				tt.before(c)
			}
			c.split(map[int]int{2: 1})
			if c.runFor(time.Second); tt.after != nil {
				tt.after(c)
			}
			if c.runFor(9 * time.Second); c.resets != tt.resets {
				c.fatalf("%d resets, want %d", c.resets, tt.resets)
			}
		})
	}
}

func TestNoSecondResetAfterBootWithoutQuorum(t *testing.T) {
	parallel(t)
	c := clusterWithIdleNode3(t, "true")
	c.split(map[int]int{2: 1})
	c.runFor(20 * time.Second)
	c.boot(2)
	if c.runFor(time.Minute); c.resets != 1 {
		c.fatalf("%d resets, want 1", c.resets)
	}
}

func TestClusterShutdownDoesNotResetLastNode(t *testing.T) {
	parallel(t)
	c := clusterWithIdleNode3(t, "true")
	for i := range c.nodes {
		c.requestShutdown(i)
		if c.runFor(30 * time.Second); c.resets > 0 {
			c.fatalf("%d resets after the shutdown of node%d", c.resets, i+1)
		}
	}
}
