// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
)

// withEditedRemotes forms a cluster with the configuration from withRemotes, after
// replacing text in that configuration.
func withEditedRemotes(t *testing.T, edits ...string) *cluster {
	t.Helper()
	c := newCluster(t, 1, 3, fencedConfig()).withRemotes("")
	c.config = strings.NewReplacer(edits...).Replace(c.config)
	for i := range c.nodes {
		c.boot(i)
	}
	c.waitFor("resources on the remote nodes", time.Minute, c.isPlacedOnRemotes)
	c.runFor(5 * time.Second)
	return c
}

const vmMonitor = `<op id="vm-o" name="monitor" interval="10s"`

func (c *cluster) cleanUp(req crmd.CleanupRequest) {
	c.tracef("cleanup %+v", req)
	c.dc().handleEvent(step.Cleanup{Token: 1 << 41, Req: req})
}

func (c *cluster) setMeta(rsc, name, value string) {
	c.modify("resources", `<primitive id="`+rsc+`"><meta_attributes id="mm"><nvpair id="mm1" name="`+name+`" value="`+value+`"/></meta_attributes></primitive>`)
}

// The simulation's checker fails this test if r1 starts elsewhere while it is still active in
// the guest.
func TestCleanupOfContainerDoesNotMarkGuestAsFenced(t *testing.T) {
	parallel(t)
	// Give r1 a weak preference for node3, and give the container "vm" a weak preference for node1. Stickiness
	// outweighs both preferences, so r1 stays in the guest and "vm" stays on node2. The resource r2 is ordered
	// after "vm", and takes 15 s to stop.
	prepare := func(t *testing.T) (*cluster, *simNode) {
		c := withEditedRemotes(t)
		c.modify("constraints", `<rsc_location id="l1" rsc="r1" node="node3" score="5"/><rsc_location id="l2" rsc="vm" node="node1" score="9"/>
<rsc_location id="l3" rsc="r2" node="node3" score="INFINITY"/><rsc_order id="ord" first="vm" then="r2"/>`)
		c.runFor(10 * time.Second)
		if c.runningOn("r1") != "inner" || c.runningOn("vm") != "node2" {
			c.fatalf("the premise does not hold")
		}
		c.slow["r2 stop"] = 15 * time.Second
		return c, c.remote("inner")
	}
	for name, cleans := range namedVariants(t, map[string]bool{"control without cleanup": false, "cleanup after a failed monitor": true}) {
		t.Run(name, func(t *testing.T) {
			c, _ := prepare(t)
			c.failingMonitors["vm"] = true
			c.waitFor("failure", time.Minute, func() bool { return c.countLogged("failcount for vm") > 0 })
			c.failingMonitors["vm"] = false
			if c.runFor(3 * time.Second); cleans {
				c.cleanUp(crmd.CleanupRequest{Resource: "vm", FailuresOnly: true})
			}
			c.runFor(5 * time.Minute)
		})
	}
	t.Run("refresh while the guest is unreachable", func(t *testing.T) {
		c, inner := prepare(t)
		c.cutRemote(inner, time.Hour)
		c.waitFor("loss", time.Minute, func() bool { return c.countLogged("remote node lost") > 0 })
		c.runFor(3 * time.Second)
		c.cleanUp(crmd.CleanupRequest{Resource: "vm", Node: "node2"})
		c.runFor(5 * time.Minute)
	})
	t.Run("cleanup after a blocked stop", func(t *testing.T) {
		c := withEditedRemotes(t, vmMonitor, `<op id="vs" name="stop" interval="0" timeout="20s" on-fail="block"/>`+vmMonitor)
		inner := c.remote("inner")
		c.failures["vm stop "+inner.far.host.name] = 1
		c.cutRemote(inner, time.Hour)
		c.runFor(2 * time.Minute)
		c.cleanUp(crmd.CleanupRequest{Resource: "vm", FailuresOnly: true})
		c.runFor(5 * time.Minute)
	})
}

func TestRemoteNodeWithActiveResourcesIsNotUnfenced(t *testing.T) {
	parallel(t)
	fence := func(c *cluster) { c.dc().handleEvent(step.Fence{Token: 1 << 41, Node: "far", Action: "off"}) }
	for name, cause := range namedVariants(t, map[string]func(c *cluster){
		"operator fences it": fence,
		"a stop fails there": func(c *cluster) {
			c.failures["r0 stop far"] = 1
			c.modify("constraints", `<rsc_location id="l0" rsc="r0" node="node3" score="1000"/>`)
		},
		"the status section is lost afterwards": func(c *cluster) {
			fence(c)
			c.runFor(30 * time.Second)
			c.loseStatusSection()
		},
	}) {
		t.Run(name, func(t *testing.T) {
			// The fence device imitates a network switch. Any node can close or reopen the target's port.
			c := withEditedRemotes(t, "node5 far", "node5 far inner", `type="fence_sim">`,
				`type="fence_port"><meta_attributes id="fm">
<nvpair id="fm1" name="provides" value="unfencing"/></meta_attributes>`)
			far, before := c.remote("far"), c.countLogged("disks of far on")
			c.slow["r0 stop"] = 5 * time.Second
			cause(c)
			c.runFor(time.Minute)
			if c.countLogged("disks of far on") > before {
				c.fatalf("far was unfenced although it has neither rebooted nor stopped r0")
			}
			if other := c.runningOn("r0"); other == "" || other == "far" {
				c.fatalf("r0 was not recovered; it runs on %q", other)
			}
			if c.countLogged("far was fenced but might still be running r0; reboot the node") == 0 {
				c.fatalf("the log does not say what the administrator has to do")
			}

			c.crashRemote(far)
			c.bootRemote(far)
			c.cleanUp(crmd.CleanupRequest{Resource: "far", FailuresOnly: true})
			c.waitFor("unfencing after the reboot", time.Minute, func() bool {
				return c.countLogged("disks of far on") > before && c.allConnected()
			})
		})
	}
}

func TestUnreachableGuestIsStoppedAfterLossOfStatusSection(t *testing.T) {
	parallel(t)
	for name, prepare := range namedVariants(t, map[string]func(c *cluster){
		"the guest is unreachable": func(c *cluster) { c.cutRemote(c.remote("inner"), time.Hour) },
		"its container is to stop": func(c *cluster) {
			c.cutRemote(c.remote("inner"), time.Hour)
			c.setMeta("vm", "target-role", "Stopped")
		},
	}) {
		for _, lostAfter := range variants(t, []time.Duration{0, 35 * time.Second, 45 * time.Second}) {
			t.Run(name+" for "+lostAfter.String(), func(t *testing.T) {
				c := withEditedRemotes(t)
				c.slow["vm stop"] = 18 * time.Second
				prepare(c)
				c.runFor(lostAfter)
				c.loseStatusSection()
				c.runFor(4 * time.Minute)
				if c.remote("inner").gen == 0 || c.runningOn("r1") == "" {
					c.fatalf("the guest was not stopped, or r1 was not recovered")
				}
			})
		}
	}
}

func TestBlockedGuestDoesNotAffectOtherRemoteNodes(t *testing.T) {
	parallel(t)
	check := func(c *cluster) {
		if c.runFor(10 * time.Minute); c.runningOn("r0") == "" {
			c.fatalf("the healthy r0 was stopped on far and runs nowhere; the fence device runs on %d nodes", c.running("fence"))
		}
	}
	t.Run("host of an unmanaged guest dies", func(t *testing.T) {
		c := withEditedRemotes(t)
		c.setMeta("vm", "is-managed", "false")
		c.runFor(5 * time.Second)
		c.crash(c.remote("inner").far.host.i)
		check(c)
	})
	t.Run("monitor with on-fail=block", func(t *testing.T) {
		c := withEditedRemotes(t, vmMonitor, vmMonitor+` on-fail="block"`)
		c.failingMonitors["vm"] = true
		check(c)
	})
}

func (c *cluster) running(rsc string) (count int) {
	for _, n := range c.nodes {
		if n.up && n.lrm.active[rsc] {
			count++
		}
	}
	return count
}

func TestGuestSurvivesDaemonRestartDuringMaintenance(t *testing.T) {
	parallel(t)
	for _, name := range variants(t, []string{"far", "inner"}) {
		t.Run(name, func(t *testing.T) {
			c := withEditedRemotes(t)
			r := c.remote(name)
			c.setClusterOption("maintenance-mode", "true")
			s := r.far.session
			s.by.deliverLater("remote", 0, step.RemoteLeaves{On: s.on}) // systemctl restart pacemaker_remote
			c.runFor(10 * time.Second)
			c.setClusterOption("maintenance-mode", "false")
			if c.runFor(time.Minute); r.gen != 0 {
				c.fatalf("the healthy machine %s was switched off when maintenance ended", name)
			}
			if !c.isPlacedOnRemotes() {
				c.fatalf("%s is not connected again with its resource", name)
			}
		})
	}
}

func TestUnreachableGuestIsStoppedAfterMaintenance(t *testing.T) {
	parallel(t)
	for name, obstacle := range namedVariants(t, map[string]func(c *cluster){
		"it is unreachable":        func(c *cluster) { c.cutRemote(c.remote("inner"), time.Hour) },
		"its container is to stop": func(c *cluster) { c.setMeta("vm", "target-role", "Stopped") },
		"its container is to move": func(c *cluster) {
			host := c.remote("inner").far.host.name
			c.modify("constraints", `<rsc_location id="ban" rsc="vm" node="`+host+`" score="-INFINITY"/>`)
		},
	}) {
		t.Run(name, func(t *testing.T) {
			c := withEditedRemotes(t)
			inner := c.remote("inner")
			c.setClusterOption("maintenance-mode", "true")
			s := inner.far.session
			s.by.deliverLater("remote", 0, step.RemoteLeaves{On: s.on})
			c.runFor(10 * time.Second)
			obstacle(c)
			c.setClusterOption("maintenance-mode", "false")
			c.waitFor("recovery of r1", 3*time.Minute, func() bool { return inner.gen > 0 && c.runningOn("r1") != "" })
		})
	}
}
