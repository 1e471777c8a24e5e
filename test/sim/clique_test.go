// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/sim"
	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/totem"
)

// oneWayCuts is a set of one-way paths on which all packets are dropped. Each path is a pair of node indexes: the
// sender and the receiver.
type oneWayCuts [][2]int

// runUntilStable forms a ring that uses the real encryption and link layer. It then blocks
// each one-way path that is listed in o, and runs the simulation for 120 s. It returns the
// resulting rings, and the number of ring changes in the last 60 s.
func (o oneWayCuts) runUntilStable(t *testing.T, seed uint64, nodes int) (rings string, changes int) {
	t.Helper()
	cfg := totem.DefaultConfig(1, nodes)
	c := newCluster(seed, nodes, cfg)
	c.sealed, c.link = true, link.DefaultConfig(cfg.Token)
	c.net.SetFaults(lan)
	for _, n := range c.nodes {
		c.w.After(c.w.Between(0, 50*time.Millisecond), func() { n.start(false) })
	}
	c.w.Run(100*time.Millisecond, nil)
	if !c.w.Run(10*time.Second, c.isOneRing) {
		t.Fatalf("seed %d: no ring was formed: %s", seed, c.describe())
	}
	c.w.Run(c.w.Now()+c.w.Between(0, time.Second), nil)
	for _, d := range o {
		c.net.Cut(d[0], d[1], true)
	}
	c.w.Run(c.w.Now()+60*time.Second, nil)
	before := len(c.check.rings)
	c.w.Run(c.w.Now()+60*time.Second, nil)
	finishChecks(t, c)
	var all []string
	for _, n := range c.nodes {
		if n.state != totem.Operational {
			all = append(all, fmt.Sprintf("%d is in %v", n.id, n.state))
		} else if text := fmt.Sprint(n.membs); !slices.Contains(all, text) {
			all = append(all, text)
		}
		for _, a := range n.membs {
			for _, b := range n.membs {
				if a != b && !c.net.Passes(int(a)-1, int(b)-1) {
					t.Errorf("seed %d, cut %v: node %d cannot receive from node %d, but both are on ring %v", seed, o, b, a, n.membs)
				}
			}
		}
	}
	slices.Sort(all)
	return fmt.Sprint(all), len(c.check.rings) - before
}

// This test checks that three nodes form stable rings when some links work in only one direction. The test tries
// each combination of blocked one-way paths in turn. The sizes of the resulting rings must not depend on which
// node notices the fault first. All members of a ring must be able to receive from each other, and the rings must
// be stable after a minute.
func TestOneWayLinksProduceStableRings(t *testing.T) {
	directions := [][2]int{{0, 1}, {1, 0}, {0, 2}, {2, 0}, {1, 2}, {2, 1}}
	step, seeds := 1, uint64(3)
	if !tier.IsFull() {
		step, seeds = 7, 2
	}
	for mask := 1; mask < 64; mask += step {
		var o oneWayCuts
		for i, d := range directions {
			if mask&(1<<i) != 0 {
				o = append(o, d)
			}
		}
		first := ""
		for seed := range seeds {
			rings, changes := o.runUntilStable(t, seed, 3)
			if changes > 0 {
				t.Errorf("cut %v: %d rings were formed in the second minute: %s", o, changes, rings)
			}
			if seed == 0 {
				first = rings
			} else if !slices.Equal(ringSizes(rings), ringSizes(first)) {
				t.Errorf("cut %v: the rings are %s, but with another seed they are %s", o, first, rings)
			}
		}
	}
}

// ringSizes returns the sorted sizes of the rings in a result of runUntilStable.
func ringSizes(rings string) []int {
	var sizes []int
	for ring := range strings.SplitSeq(rings, "] [") {
		sizes = append(sizes, len(strings.Fields(ring)))
	}
	slices.Sort(sizes)
	return sizes
}

// This test checks that an excluded node does not later replace a member of the ring. If the link between two
// nodes fails, one of the two is excluded from the ring. The cluster then starts to fence the excluded node. The
// excluded node must therefore not rejoin and push out the node at the other end of the failed link.
func TestExcludedNodeDoesNotPushAnotherNodeOutOfTheRing(t *testing.T) {
	for seed := range uint64(40) {
		c, _ := formEncryptedRing(t, seed, 3)
		c.net.Cut(1, 0, true)
		c.net.Cut(0, 1, seed%2 == 0)
		bystander := c.nodes[2]
		if !c.w.Run(c.w.Now()+20*time.Second, func() bool { return len(bystander.membs) == 2 }) {
			t.Fatalf("seed %d: no node was excluded: %s", seed, c.describe())
		}
		first := slices.Clone(bystander.membs)
		if c.w.Run(c.w.Now()+time.Minute, func() bool { return !slices.Equal(bystander.membs, first) }) {
			t.Errorf("seed %d: the ring changed from %v to %v", seed, first, bystander.membs)
		}
		finishChecks(t, c)
	}
}

// This test checks that two rings merge into a majority even if one link stays broken. Four nodes are partitioned
// into two pairs, and then all links except one are repaired. Three of the nodes must form a ring. The nodes must
// not stay in two rings that refuse to merge.
func TestMajorityRingFormsDespiteBrokenLink(t *testing.T) {
	for seed := range uint64(20) {
		c, _ := formEncryptedRing(t, seed, 4)
		cut := func(pairs ...[2]int) {
			for _, p := range pairs {
				c.net.Cut(p[0], p[1], true)
				c.net.Cut(p[1], p[0], true)
			}
		}
		cut([2]int{0, 2}, [2]int{0, 3}, [2]int{1, 2}, [2]int{1, 3})
		c.w.Run(c.w.Now()+6*time.Second, nil)
		c.net.Heal()
		cut([2]int{1, 2})
		if !c.w.Run(c.w.Now()+15*time.Second, func() bool { return len(c.nodes[0].membs) == 3 }) {
			t.Errorf("seed %d: no majority was formed: %s", seed, c.describe())
		}
		finishChecks(t, c)
	}
}

// maxRingChanges limits the number of new rings per minute when several links work in only one direction. The
// rings do not always become stable in that situation, but a backoff limits how often the rings change.
const maxRingChanges = 12

// This test checks that rings change only rarely when some links work in only one direction. It blocks up to three
// one-way paths in clusters of more than three nodes. All members of a ring must be able to receive from each
// other. The rings do not have to become stable, but the number of ring changes must stay low.
func TestRingsChangeRarelyWithOneWayLinks(t *testing.T) {
	count := 60
	if !tier.IsFull() {
		count = 5
	}
	restless := 0
	for seed := range uint64(count) {
		w := newCluster(seed, 1, totem.DefaultConfig(1, 1)).w
		nodes := 4 + int(seed%4)
		var o oneWayCuts
		for range 1 + w.Rand().IntN(3) {
			a, b := w.Rand().IntN(nodes), w.Rand().IntN(nodes)
			if a != b {
				o = append(o, [2]int{a, b})
			}
		}
		rings, changes := o.runUntilStable(t, seed, nodes)
		if changes > 0 {
			restless++
		}
		if changes > maxRingChanges {
			t.Errorf("seed %d, %d nodes, cut %v: %d rings were formed in the second minute: %s", seed, nodes, o, changes, rings)
		}
	}
	t.Logf("the rings did not become stable in %d of %d runs", restless, count)
}

// Pausing one node must never split the other nodes into separate rings, either during the
// pause or after it.
func TestPausedNodeDoesNotSplitPeers(t *testing.T) {
	for _, timersFirst := range []bool{false, true} {
		for seed := range uint64(30) {
			c, _ := formEncryptedRing(t, seed, 3)
			sleeper := c.nodes[seed%3]
			pause := c.w.Between(c.cfg.Token/10, 5*c.cfg.Token)
			c.w.Run(c.w.Now()+c.w.Between(0, time.Second), nil)
			rings := len(c.check.rings)
			sleeper.host.Pause()
			c.w.Run(c.w.Now()+pause, nil)
			if timersFirst {
				sleeper.host.ResumeTimersFirst()
			} else {
				sleeper.host.Resume()
			}
			c.w.Run(c.w.Now()+30*time.Second, nil)
			if !c.isOneRing() {
				t.Errorf("seed %d: after a pause of %v: %s", seed, pause, c.describe())
			}
			// A pause that is shorter than the failure detector's timeout must not cause a
			// ring change.
			if pause < c.link.Limit-2*c.link.Interval && len(c.check.rings) != rings {
				t.Errorf("seed %d: a pause of %v caused %d ring changes", seed, pause, len(c.check.rings)-rings)
			}
			for _, n := range c.nodes {
				if n == sleeper {
					continue
				}
				for _, s := range c.check.incarnations[incarnationID{n.id, n.incarnation}].configs[1:] {
					for _, o := range c.nodes {
						if o != sleeper && !slices.Contains(s.members, o.id) {
							t.Errorf("seed %d: node %d was on ring %v with members %v, which lacks node %d, "+
								"after a %v pause of node %d", seed, n.id, s.ring, s.members, o.id, pause, sleeper.id)
						}
					}
				}
			}
			finishChecks(t, c)
		}
	}
}

// formEncryptedRing forms a ring that uses the real encryption and link layer.
func formEncryptedRing(t *testing.T, seed uint64, nodes int) (*cluster, time.Duration) {
	t.Helper()
	cfg := totem.DefaultConfig(1, nodes)
	c := newCluster(seed, nodes, cfg)
	c.sealed, c.link = true, link.DefaultConfig(cfg.Token)
	c.net.SetFaults(lan)
	for _, n := range c.nodes {
		n.start(false)
	}
	if !c.w.Run(10*time.Second, c.isOneRing) {
		t.Fatalf("seed %d: no ring was formed: %s", seed, c.describe())
	}
	return c, c.w.Now()
}

// This test checks that a node does not declare its peers dead when its machine resumes from a suspend. At that
// moment, the node's clock has jumped ahead, and all of the node's timers fire at once.
func TestResumedNodeDoesNotDeclarePeersDead(t *testing.T) {
	c, _ := formEncryptedRing(t, 1, 3)
	c.w.Run(c.w.Now()+time.Second, nil)
	n := c.nodes[1]
	accused := 0
	before := c.check.checks["links go down"]
	n.host.Pause()
	c.w.Run(c.w.Now()+500*time.Millisecond, nil)
	// Simulate a suspend of one hour by advancing the node's clock, which counts the time since boot.
	n.host.SetClock(sim.Clock{Origin: time.Hour})
	n.host.ResumeTimersFirst()
	c.w.Run(c.w.Now()+5*time.Second, nil)
	for _, o := range c.nodes {
		if o != n && !slices.Contains(o.membs, n.id) {
			accused++
		}
	}
	if c.check.checks["links go down"] != before || accused > 0 || !c.isOneRing() {
		t.Errorf("%d links went down: %s", c.check.checks["links go down"]-before, c.describe())
	}
	finishChecks(t, c)
}
