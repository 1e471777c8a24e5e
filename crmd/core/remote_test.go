// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
)

// withRemotes adds the remote node "far", which r0 prefers, and the guest node "inner", which r1 prefers.
func (c *cluster) withRemotes(params string) *cluster {
	c.config = strings.NewReplacer("node5", "node5 far", "</resources><constraints/>", `
<primitive id="far" class="ocf" provider="pacemaker" type="remote"><instance_attributes id="far-p">`+params+`</instance_attributes>
  <operations><op id="far-m" name="monitor" interval="20s" timeout="10s"/></operations></primitive>
<primitive id="vm" class="ocf" provider="pacemaker" type="Dummy">
  <meta_attributes id="vm-m"><nvpair id="vm-n" name="remote-node" value="inner"/></meta_attributes>
  <operations><op id="vm-o" name="monitor" interval="10s"/></operations></primitive>
</resources><constraints>
<rsc_location id="l0" rsc="r0" node="far" score="1000"/><rsc_location id="l1" rsc="r1" node="inner" score="1000"/>
</constraints><rsc_defaults><meta_attributes id="d"><nvpair id="d1" name="resource-stickiness" value="10"/></meta_attributes></rsc_defaults>`).Replace(c.config)
	c.addRemote("far", "")
	c.addRemote("inner", "vm")
	return c
}

const reconnects = `<nvpair id="far-r" name="reconnect_interval" value="15s"/>`

func formedWithRemotes(t *testing.T, seed uint64, params string) (c *cluster, far *simNode) {
	t.Helper()
	c = newCluster(t, seed, 3, fencedConfig()).withRemotes(params)
	for i := range c.nodes {
		c.boot(i)
	}
	c.waitFor("resources on the remote nodes", 5*time.Second, c.isPlacedOnRemotes)
	return c, c.remote("far")
}

func (c *cluster) isPlacedOnRemotes() bool {
	return c.isIdle() && c.allConnected() && c.runningOn("r0") == "far" && c.runningOn("r1") == "inner"
}

func (c *cluster) holderOf(r *simNode) int { return int(r.far.holder[4] - '1') }

// modify changes the configuration as an administrator would.
func (c *cluster) modify(section, xml string) {
	c.dc().write(0, func(o *simNode) (cib.Version, error) {
		return o.apply(cib.Request{Op: cib.OpModify, Section: section, CanCreate: true, Data: []byte("<" + section + ">" + xml + "</" + section + ">")})
	})
	c.runFor(20 * time.Millisecond)
}

func TestRemoteResourcesSurviveConnectionInterruption(t *testing.T) {
	parallel(t)
	for name, fault := range namedVariants(t, map[string]func(c *cluster, far *simNode){
		"connection moves": func(c *cluster, far *simNode) {
			was := far.far.holder
			c.modify("constraints", `<rsc_location id="ban" rsc="far" node="`+was+`" score="-INFINITY"/>`)
			c.waitFor("move", time.Second, func() bool { return far.far.holder != was })
		},
		"holder dies":       func(c *cluster, far *simNode) { c.crash(c.holderOf(far)) },
		"holder shuts down": func(c *cluster, far *simNode) { c.requestShutdown(c.holderOf(far)) },
		"controller dies":   func(c *cluster, far *simNode) { c.killCRM(c.holderOf(far), 100*time.Millisecond) },
		"executor dies":     func(c *cluster, far *simNode) { c.killExecutor(c.holderOf(far)) },
		"its daemon dies":   func(_ *cluster, far *simNode) { far.lrm.restart() },
		"network pauses":    func(c *cluster, far *simNode) { c.cutRemote(far, 8*time.Second) },
		"all is refreshed":  func(c *cluster, _ *simNode) { c.dc().handleEvent(step.Cleanup{Token: 1 << 41}) },
	}) {
		t.Run(name, func(t *testing.T) {
			c, far := formedWithRemotes(t, 1, "")
			from := len(c.log)
			fault(c, far)
			c.runFor(time.Minute)
			if touched := strings.Contains(strings.Join(c.log[from:], ""), "stopped r0"); touched || !c.isPlacedOnRemotes() || c.fenced["far"] > 0 {
				c.fatalf("r0 was stopped: %t, runs on %q; fenced: %v", touched, c.runningOn("r0"), c.fenced)
			}
			c.checkCIBMatchesReality()
			delete(far.lrm.active, "r0")
			c.waitFor("its monitor still counts", 11*time.Second, func() bool { return far.lrm.active["r0"] })
			if n := c.dc().core.view.Seen.Attr("far", "fail-count-r0#monitor_10000"); n != "1" {
				c.fatalf("the fail count on far is %q", n)
			}
		})
	}
}

func TestLostRemoteNodeReconnectsAfterOneFencing(t *testing.T) {
	parallel(t)
	for _, params := range variants(t, []string{"", reconnects}) {
		c, far := formedWithRemotes(t, 2, params)
		c.cutRemote(far, time.Hour)
		c.waitFor("r0 elsewhere", 14500*time.Millisecond, func() bool { return !far.up && c.allRunning() })
		if params != "" {
			// Wait until every cluster node has had time for its first attempt to connect.
			c.runFor(10 * time.Minute)
		}
		c.bootRemote(far)
		c.waitFor("back", time.Minute, c.isPlacedOnRemotes)
		if c.fenced["far"] != 1 || len(c.fenced) != 1 {
			c.fatalf("fenced: %v", c.fenced)
		}
	}
}

func TestRemoteNodeIsDrainedBeforeShutdown(t *testing.T) {
	parallel(t)
	c, far := formedWithRemotes(t, 3, "")
	far.far.leaves = true
	c.waitFor("drain", 2*time.Second, func() bool { return !far.up && c.allRunning() })
	if far.lrm.active["r0"] {
		c.fatalf("far was disconnected while r0 ran")
	}
	if c.runFor(5 * time.Second); !c.allRunning() {
		c.fatalf("r0 waits for a machine that is off")
	}
	c.bootRemote(far)
	if c.waitFor("back", 5*time.Second, c.isPlacedOnRemotes); len(c.fenced) > 0 {
		c.fatalf("fenced: %v", c.fenced)
	}
}

func TestGuestNodeIsRecoveredByRestartingContainer(t *testing.T) {
	parallel(t)
	c, _ := formedWithRemotes(t, 4, "")
	inner := c.remote("inner")
	c.cutRemote(inner, time.Hour)
	c.waitFor("restart", 35*time.Second, func() bool { return inner.gen == 1 && c.isPlacedOnRemotes() })
	c.dc().handleEvent(step.Cleanup{Token: 1 << 41})
	c.killCRM(c.holderOf(inner), 100*time.Millisecond)
	if c.runFor(time.Minute); inner.gen != 1 || len(c.fenced) > 0 {
		c.fatalf("the guest was restarted %d times; fenced: %v", inner.gen, c.fenced)
	}
	for _, n := range c.nodes {
		c.failures["vm start "+n.name] = 1
	}
	c.crash(inner.far.host.i)
	c.waitFor("r1 elsewhere", 10*time.Second, func() bool { return c.isIdle() && c.allRunning() })
	if c.dc().core.view.Runs("inner") {
		c.fatalf("the CIB shows a running resource in a guest that is gone")
	}
}

func TestRandomFaultsAreSafeWithRemoteNodes(t *testing.T) {
	parallel(t)
	forEachSeed(t, *simSeeds/4, func(t *testing.T, seed uint64) {
		c := newRandomCluster(t, seed)
		c.config = fencedConfig() // Use power fencing, because storage fencing would leave a host's guests running.
		c.withRemotes([]string{"", reconnects}[seed/3%2])
		c.runRandomFaults(func(i int) {
			switch r, kind := c.remotes[i%2], c.rng.IntN(14); {
			case kind > 6:
				c.injectFault(i)
			case !r.up:
				c.bootRemote(r)
			case kind == 0:
				c.crashRemote(r)
			case kind == 1:
				c.cutRemote(r, c.jitter(20*time.Second))
			case kind == 2:
				r.lrm.restart()
			case kind == 3:
				r.far.leaves = r.far.container == ""
			case kind == 4:
				c.hangs[all[i%2]+" "+[]string{"start", "monitor", "stop"}[c.rng.IntN(3)]+" "+r.name] = true
			case kind == 5:
				// Kill the resource only if it has finished starting. An unfinished start would bring the resource back
				// without the checker's knowledge.
				if r.lrm.active[all[i%2]] {
					r.lrm.end(all[i%2])
				}
			case c.dc() != nil:
				c.dc().handleEvent(step.Fence{Token: step.Token(1<<41 + c.seq), Node: "far", Action: "reboot"})
			}
		})
	})
}
