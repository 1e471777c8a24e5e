// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/trial"
)

// patchFrom applies a patchset to the CIB in the same way as a client that runs on node n.
func (n *simNode) patchFrom(diff *etree.Element, err error) {
	if err != nil {
		n.c.fatalf("%v", err)
	}
	patch.WithoutVersions(diff)
	n.write(1<<40, func(o *simNode) (cib.Version, error) {
		return o.apply(cib.Request{Op: cib.OpApplyPatch, Data: document.Compact(diff)})
	})
}

// stopWithUnconfirmedCommit stops r0 with a commit that must be confirmed within a minute. The skew
// argument is the clock error of the client that makes the commit.
func (n *simNode) stopWithUnconfirmedCommit(skew time.Duration) {
	after := document.Clone(n.root)
	meta := document.Add(document.ByID(after, "primitive", "r0"), "meta_attributes", "id", "m")
	document.Add(meta, "nvpair", "id", "m1", "name", "target-role", "value", "Stopped")
	next, err := trial.Begin(n.root, after, n.c.time().Wall.Add(skew), time.Minute)
	n.patchFrom(patch.Make(n.root, next), err)
	n.c.waitFor("the stop", 5*time.Second, func() bool { return n.c.runningOn("r0") == "" })
}

func (c *cluster) staysStopped(d time.Duration) {
	c.runFor(d)
	for _, n := range c.nodes {
		if document.ByID(n.root, "nvpair", "m1") == nil {
			c.fatalf("%s has rolled the commit back", n.name)
		}
	}
}

func TestUnconfirmedCommitIsRolledBackOnTime(t *testing.T) {
	parallel(t)
	for name, trouble := range namedVariants(t, map[string]func(*cluster){
		"the committer's clock is wrong": func(c *cluster) { c.dc().stopWithUnconfirmedCommit(-time.Hour) },
		"the committing DC dies": func(c *cluster) {
			c.dc().stopWithUnconfirmedCommit(0)
			c.crash(c.dc().i)
		},
		"all controllers restart": func(c *cluster) {
			c.dc().stopWithUnconfirmedCommit(0)
			for i := range c.nodes {
				c.killCRM(i, time.Second)
			}
		},
		"the DC does not support confirmed commits": func(c *cluster) {
			c.dc().stopWithUnconfirmedCommit(0)
			c.dc().core.trial = rollbackCountdown{}
		},
	}) {
		t.Run(name, func(t *testing.T) {
			c := formedCluster(t, 1500, unfencedConfig())
			trouble(c)
			c.staysStopped(55 * time.Second)
			c.waitFor("the rollback", 10*time.Second, c.allRunning)
		})
	}
}

func TestIsolatedNodeDoesNotRollBackAConfirmedCommit(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 1501, unfencedConfig())
	n := c.dc()
	n.stopWithUnconfirmedCommit(0)
	c.split(map[int]int{(n.i + 1) % 3: 1})
	n.patchFrom(trial.Confirm(n.root))
	c.staysStopped(2 * time.Minute)
	c.heal()
	c.staysStopped(time.Minute)
}

func TestRestoringBackupDoesNotRollBackConfirmedCommit(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 1502, unfencedConfig())
	n := c.dc()
	n.stopWithUnconfirmedCommit(0)
	restore := patch.Make(trial.Without(n.root), n.root)
	n.patchFrom(trial.Confirm(n.root))
	c.staysStopped(2 * time.Minute)
	n.patchFrom(restore, nil)
	c.staysStopped(2 * time.Minute)
	if _, pending := trial.Pending(n.root); pending {
		t.Error("the old record stays")
	}
}
