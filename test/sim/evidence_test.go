// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/sim"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/totem"
)

// tellMembers passes a new ring to the link layer, as the daemon does.
func (n *node) tellMembers() {
	if n.wire == nil || !n.c.usesEvidence {
		return
	}
	n.wire.links.SetMembers(n.membs)
}

// reportSilences makes a node report evidence about every silence that the function "claims" selects. The evidence
// arrives after the given delay, whether or not it is true.
func (n *node) reportSilences(delay time.Duration, claims func(messaging.NodeID) bool) {
	var last []messaging.Silence
	var poll func()
	poll = func() {
		current := n.wire.links.Silences()
		for _, s := range current {
			if slices.Contains(last, s) || !claims(s.Node) {
				continue
			}
			n.host.After(delay, func() {
				outcome := "late evidence"
				if n.wire.links.Gone(messaging.Evidence{Node: s.Node, Period: s.Period, Source: messaging.EvidencePowerOff}) {
					outcome = "accepted evidence"
				}
				n.c.check.checks[outcome]++
			})
		}
		last = current
		n.host.After(50*time.Millisecond, poll)
	}
	poll()
}

// patientLinks returns the link settings for a corosync.conf that sets both token and consensus.
func patientLinks(cfg totem.Config, links int) link.Config {
	cfg.Derive()
	l := link.DefaultConfig(cfg.Token)
	if links == 1 {
		l.Interval = link.LoneInterval(cfg.Token)
	}
	l.NodeLimit = link.NodeLimit(cfg.Token, l)
	l.Tolerance = cfg.Token + cfg.Consensus + link.NodeLimit(0, link.Config{Interval: l.Interval})
	return l
}

// A patientRing is a ring with long timeouts. Its nodes are listed in random order.
type patientRing struct {
	*cluster
	t     *testing.T
	all   []*node
	began time.Duration // when the faults begin
}

// forPatientRings runs a scenario on rings of the given sizes, with several timeouts, link counts and seeds.
func forPatientRings(t *testing.T, sizes []int, scenario func(r *patientRing)) {
	first, count := seeds(t)
	for _, size := range sizes {
		for seed := first; seed < first+max(count/100, 6); seed++ {
			t.Run(fmt.Sprintf("nodes=%d/seed=%d", size, seed), func(t *testing.T) {
				cfg, links := totem.DefaultConfig(1, size), 1+int(seed%2)
				timeouts := [][2]time.Duration{{30, 36}, {3, 6}, {4, 12}}[seed%3]
				cfg.Token, cfg.Consensus = timeouts[0]*time.Second, timeouts[1]*time.Second
				cfg.Patience = min(2*cfg.Token, cfg.Consensus)
				c := newCluster(seed, size, cfg)
				c.sealed, c.usesEvidence, c.link = true, true, patientLinks(cfg, links)
				c.createNetworks(links)
				c.net.SetFaults(lan)
				r := &patientRing{cluster: c, t: t}
				for _, i := range c.w.Rand().Perm(size) {
					n := c.nodes[i]
					n.ports, r.all = links, append(r.all, n)
					c.w.After(c.w.Between(0, 500*time.Millisecond), func() { n.start(false) })
				}
				c.w.Run(c.w.Between(5*time.Second, 12*time.Second), nil)
				if !c.w.Run(3*time.Minute, c.isOneRing) {
					t.Fatal("no ring was formed")
				}
				r.began = c.w.Now()
				scenario(r)
				for _, fault := range c.check.faults {
					t.Error(fault)
				}
			})
		}
	}
}

// tolerance returns the longest pause that corosync would tolerate.
func (r *patientRing) tolerance() time.Duration { return r.cfg.Token + r.cfg.Consensus }

// lease returns the length of a watchdog lease, which must outlast any stall of the healthy nodes.
func (r *patientRing) lease() time.Duration { return r.cfg.Token + 2*r.cfg.Consensus + time.Second }

// expectRing checks that the nodes form a ring of their own in time, and that they are never separated meanwhile.
func (r *patientRing) expectRing(nodes []*node, within time.Duration) {
	r.t.Helper()
	isSplit := func() bool {
		return slices.ContainsFunc(nodes, func(n *node) bool { return len(n.membs) < len(nodes) })
	}
	if !r.w.Run(r.began+within, func() bool { return isRingOf(nodes) || isSplit() }) || isSplit() {
		r.t.Errorf("after %v of at most %v: %s", r.w.Now()-r.began, within, r.describe())
	}
}

// expectNoLoss checks that all nodes stay members.
func (r *patientRing) expectNoLoss(period time.Duration) {
	r.t.Helper()
	hasLost := func(n *node) bool { return len(n.membs) < len(r.all) }
	if r.w.Run(r.began+period, func() bool { return slices.ContainsFunc(r.all, hasLost) }) {
		r.t.Errorf("a member was lost after %v: %s", r.w.Now()-r.began, r.describe())
	}
}

// pause stops a node for a period. Half of the pauses also drop the packets that are sent to it, as a hypervisor may.
func (r *patientRing) pause(n *node, period time.Duration) {
	if r.w.Chance(0.5) {
		loseFor(r.cluster, period, 1, func(_, to int) bool { return to == n.index })
	}
	n.host.Pause()
	r.w.After(period, []func(){n.host.Resume, n.host.ResumeTimersFirst}[r.w.Rand().IntN(2)])
}

func (r *patientRing) isolate(n *node) {
	loseFor(r.cluster, time.Hour, 1, func(from, to int) bool { return from == n.index || to == n.index })
}

func anyNode(messaging.NodeID) bool { return true }

func (n *node) hasID(id messaging.NodeID) bool { return n.id == id }

func TestPauseWithinTokenAndConsensusLosesNoMember(t *testing.T) {
	forPatientRings(t, []int{2, 3, 5}, func(r *patientRing) {
		r.pause(r.all[0], r.tolerance()-r.w.Between(0, r.cfg.Token/10))
		r.expectNoLoss(2 * r.tolerance())
	})
}

func TestNetworkOutageWithinTokenAndConsensusLosesNoMember(t *testing.T) {
	forPatientRings(t, []int{2, 3}, func(r *patientRing) {
		isTotal, cut := r.w.Chance(0.5), r.all[0].index
		loseFor(r.cluster, r.w.Between(r.cfg.Token, r.tolerance()), 1, func(from, to int) bool { return isTotal || from == cut || to == cut })
		r.expectNoLoss(3 * r.tolerance())
	})
}

func TestSilentNodeIsRemovedAfterTokenAndConsensus(t *testing.T) {
	forPatientRings(t, []int{2, 3}, func(r *patientRing) {
		r.isolate(r.all[0])
		r.expectRing(r.all[1:], r.tolerance()+time.Second)
		r.expectRing(r.all[:1], r.tolerance()+time.Second)
	})
}

// This test checks that the longer wait for one silent node leaves room in the watchdog leases for a second fault.
func TestSecondFaultDuringLongWaitEndsWithinLease(t *testing.T) {
	forPatientRings(t, []int{5}, func(r *patientRing) {
		r.all[0].crash()
		r.w.After(r.tolerance()-r.w.Between(0, r.tolerance()/time.Duration(1+5*r.w.Rand().IntN(2))), r.all[1].crash)
		r.expectRing(r.all[2:], r.lease())
	})
}

func TestEvidenceOfOneWitnessRemovesNodesEverywhere(t *testing.T) {
	forPatientRings(t, []int{2, 3, 5}, func(r *patientRing) {
		dead := 1 + len(r.all)/5
		for _, n := range r.all[:dead] {
			n.crash()
		}
		r.all[dead].reportSilences(0, anyNode)
		r.expectRing(r.all[dead:], 1500*time.Millisecond)
	})
}

// This test checks that a survivor acts on evidence although it is still waiting for a node that others have removed.
func TestEarlierRemovalDoesNotDelayLaterEvidence(t *testing.T) {
	forPatientRings(t, []int{5}, func(r *patientRing) {
		for i := range 2 {
			r.began = r.w.Now()
			r.all[i].crash()
			r.all[4-i].reportSilences(0, r.all[i].hasID)
			r.expectRing(r.all[i+1:], 1500*time.Millisecond)
		}
	})
}

// This test checks that evidence about one silence has no effect on the node's next silence.
func TestLateEvidenceIsIgnored(t *testing.T) {
	forPatientRings(t, []int{2, 3}, func(r *patientRing) {
		r.all[1].reportSilences(3*time.Second, anyNode)
		r.pause(r.all[0], 2*time.Second)
		r.w.After(2500*time.Millisecond, func() { r.pause(r.all[0], 2500*time.Millisecond) })
		r.expectNoLoss(r.tolerance())
		if late := r.check.checks["late evidence"]; late != 2 {
			r.t.Errorf("%d reports were late, want 2", late)
		}
	})
}

func TestWrongEvidenceCostsOnlyTheAccusedNode(t *testing.T) {
	forPatientRings(t, []int{3, 5}, func(r *patientRing) {
		r.all[1].reportSilences(0, anyNode)
		r.pause(r.all[0], 3*time.Second)
		r.expectRing(r.all[1:], 1500*time.Millisecond)
		if !r.w.Run(r.began+6*time.Second, r.isOneRing) {
			r.t.Errorf("the accused node has not returned: %s", r.describe())
		}
	})
}

// This test checks that a node that receives nothing cannot split the others by accusing one of them.
func TestWrongEvidenceOfDeafNodeDoesNotSplitTheOthers(t *testing.T) {
	forPatientRings(t, []int{3, 5}, func(r *patientRing) {
		loseFor(r.cluster, time.Hour, 1, func(_, to int) bool { return to == r.all[0].index })
		r.all[0].reportSilences(0, r.all[1].hasID)
		r.expectRing(r.all[1:], r.lease())
	})
}

func TestEvidenceAboutOneNodeLeavesAnotherItsWholeTolerance(t *testing.T) {
	forPatientRings(t, []int{3, 5}, func(r *patientRing) {
		pause := r.tolerance() - time.Second
		r.all[0].crash()
		r.pause(r.all[1], pause)
		r.all[2].reportSilences(0, r.all[0].hasID)
		r.expectRing(r.all[1:], pause+2*time.Second)
	})
}

// newEvidenceScenario returns a random scenario in which the nodes report evidence about silent members at random.
// Most of that evidence is wrong or late.
func newEvidenceScenario(seed uint64) *scenario {
	s, w := newScenario(seed), sim.New(seed^0xe71d)
	s.nodes, s.cabling, s.evidence, s.bigBody = 2+w.Rand().IntN(4), nil, 0, false
	s.cfg.Token = w.Between(1500*time.Millisecond, 2500*time.Millisecond).Truncate(time.Millisecond)
	s.cfg.Patience, s.cfg.HoldForSync = s.cfg.Token*6/5, true
	s.link, s.options = patientLinks(s.cfg, 1), drawOptions(seed, s.nodes, s.cfg.Token)
	s.sealed, s.grouped, s.usesEvidence = true, true, true
	s.chaos, s.every, s.load = 12*s.cfg.Token, s.cfg.Token/2, 4*s.load
	s.drift = min(s.drift, maxDriftWithLease)
	s.on["partition"], s.on["pause"] = true, true
	if seed%3 == 0 { // As with the default timers, there is no long tolerance.
		s.link.Tolerance = 0
	}
	return s
}

// This test checks every invariant of the ring, the groups, the quorum lease and the quorum device under random faults
// and random evidence.
func TestRingsWithWrongAndLateEvidence(t *testing.T) {
	first, count := seeds(t)
	checks := map[string]uint64{}
	for seed := first; seed < first+max(count/10, 1); seed++ {
		s := newEvidenceScenario(seed)
		res := s.run()
		if len(res.faults) > 0 {
			t.Errorf("%v: %.1000s", s, res.faults[0])
			t.Errorf("replay: QUORATE_SIM_FIRST=%d QUORATE_SIM_SEEDS=1 QUORATE_SIM_TRACE=1 go test ./test/sim -run %s", seed, t.Name())
		}
		for rule, n := range res.checks {
			checks[rule] += n
		}
	}
	for _, rule := range []string{"accepted evidence", "late evidence", "one quorate side", "lease", "one side has the device's vote"} {
		t.Logf("%s: %d", rule, checks[rule])
		if checks[rule] == 0 && count >= defaultSeeds {
			t.Errorf("%q never occurred", rule)
		}
	}
}
