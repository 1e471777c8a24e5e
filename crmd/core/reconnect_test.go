// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/testkit/tier"
)

// withControl runs a scenario twice, in two subtests. The first subtest is a baseline, which only the full tier
// runs. The second subtest adds the condition that is being tested, and is named after that condition.
func withControl(t *testing.T, ingredient string, scenario func(t *testing.T, decisive bool)) {
	t.Helper()
	if tier.IsFull() {
		t.Run("control", func(t *testing.T) { scenario(t, false) })
	}
	t.Run(ingredient, func(t *testing.T) { scenario(t, true) })
}

// announceShutdown makes the daemon of a remote or guest node ask to shut down. The machine keeps running.
func announceShutdown(r *simNode) {
	s := r.far.session
	s.by.deliverLater("remote", 0, step.RemoteLeaves{On: s.on})
}

const vmMigrates = `<nvpair id="vm-a" name="allow-migrate" value="true"/><nvpair id="vm-n"`

// migrateGuest begins a live migration of the guest "inner". It makes the given action of the resource rsc take
// five seconds, and returns while that action is still running.
func (c *cluster) migrateGuest(rsc, action string) {
	inner := c.remote("inner")
	source := inner.far.host
	target := c.nodes[(source.i+1)%3]
	c.slow[rsc+" "+action] = 5 * time.Second
	var follow func()
	follow = func() { // The simulated agent does not move the guest itself.
		if source.lrm.active["vm"] {
			c.after(time.Millisecond, follow)
		} else if inner.up {
			inner.far.host = target
		}
	}
	follow()
	begun := "Initiating " + action + " operation " + rsc + "_"
	before := c.countLogged(begun)
	c.modify("constraints", `<rsc_location id="move" rsc="vm" node="`+target.name+`" score="INFINITY"/>`)
	c.waitFor(begun, time.Minute, func() bool { return c.countLogged(begun) > before })
	c.runFor(time.Second)
}

func TestGuestSurvivesUnrelatedChangeDuringLiveMigration(t *testing.T) {
	parallel(t)
	for _, phase := range variants(t, []string{"inner stop", "vm migrate_to", "vm migrate_from", "vm stop", "inner start"}) {
		withControl(t, "a change during "+phase, func(t *testing.T, changes bool) {
			c := withEditedRemotes(t, `<nvpair id="vm-n"`, vmMigrates)
			rsc, action, _ := strings.Cut(phase, " ")
			if c.migrateGuest(rsc, action); changes {
				c.setMeta("r2", "comment", "unrelated")
			}
			c.runFor(time.Minute)
			if n := c.remote("inner").gen; n != 0 || !c.isPlacedOnRemotes() || c.countLogged("stopped r1") > 0 {
				c.fatalf("the healthy guest was switched off %d times, or r1 was stopped", n)
			}
		})
	}
}

// This test checks that a healthy guest is not switched off when maintenance mode ends. During the maintenance,
// the guest's remote daemon announces that it is shutting down, and an administrator then refreshes all resources.
func TestGuestSurvivesRefreshAfterRemoteDaemonRestart(t *testing.T) {
	parallel(t)
	withControl(t, "a refresh", func(t *testing.T, refreshes bool) {
		c := withEditedRemotes(t)
		inner := c.remote("inner")
		c.setClusterOption("maintenance-mode", "true")
		announceShutdown(inner)
		if c.runFor(10 * time.Second); refreshes {
			c.cleanUp(crmd.CleanupRequest{})
		}
		c.runFor(10 * time.Second)
		c.setClusterOption("maintenance-mode", "false")
		if c.runFor(time.Minute); inner.gen != 0 || !c.isPlacedOnRemotes() {
			c.fatalf("the healthy guest was switched off %d times", inner.gen)
		}
	})
}
