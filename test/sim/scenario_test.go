// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/sim"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/totem"
)

// A scenario is the configuration of one simulation run, and is generated from a seed. The seed enables or
// disables each kind of fault for the whole run. This technique, known as swarm testing, produces extreme
// combinations of faults.
type scenario struct {
	seed     uint64
	nodes    int
	cfg      totem.Config
	faults   sim.Faults
	chaos    time.Duration // length of the fault phase
	load     time.Duration // mean time between two messages of a node
	maxBody  int
	bigBody  bool
	evidence time.Duration // how long a peer is silent before it is reported down; 0 means never
	link     link.Config   // settings of the real link layer, if it is enabled
	cabling  *linkLayout   // nil if the nodes have only one link
	// If the flag "directed" is set, the simulated link layer detects failures in each direction separately.
	directed bool
	// options holds the quorum options. They apply only if process groups are enabled.
	options *options
	// timersFirst makes a resumed node handle its timers before its packets.
	timersFirst bool
	// These flags enable process groups, encryption and recording on each node.
	grouped, sealed, record bool
	burst                   bool
	digests                 bool          // keep the digest of each step
	drift                   int64         // maximum clock drift, in parts per million
	diskDelay               time.Duration // maximum duration of a disk write
	on                      map[string]bool
	every                   time.Duration // mean time between two faults
	usesEvidence            bool          // see newEvidenceScenario
}

var faultNames = []string{
	"crash", "lose_disk", "partition", "one_way", "pause", "flap", "false_suspicion", "leave", "storm",
	"deaf", "reconfigure", "clock_jump", "slow_disk", "small_mtu", "congestion",
}

func newScenario(seed uint64) *scenario {
	w := sim.New(seed ^ 0xa5a5_0000)
	r := w.Rand()
	s := &scenario{seed: seed, nodes: 1 + r.IntN(6), on: map[string]bool{}}
	switch r.IntN(8) {
	case 0:
		s.nodes = 1 + r.IntN(16)
	case 1, 2, 3:
		s.nodes = 2 + r.IntN(3)
	}
	cfg := totem.DefaultConfig(1, s.nodes)
	cfg.Token = w.Between(100*time.Millisecond, 600*time.Millisecond).Truncate(time.Millisecond)
	cfg.TokenRetransmitsBeforeLoss = 2
	if cfg.Token > 140*time.Millisecond {
		cfg.TokenRetransmitsBeforeLoss = 2 + r.IntN(3)
	}
	cfg.Join = w.Between(30*time.Millisecond, 50*time.Millisecond)
	cfg.Merge = w.Between(50*time.Millisecond, 200*time.Millisecond)
	cfg.Window = 1 + r.IntN(60)
	cfg.MaxMessages = 1 + r.IntN(20)
	cfg.MissCount = r.IntN(6)
	cfg.SeqnoUnchanged = 1 + r.IntN(30)
	cfg.FailToReceive = 1 + r.IntN(60)
	if r.IntN(2) == 0 {
		cfg.FailToReceive = 2500
	}
	cfg.MTU = 256 + r.IntN(1200)
	cfg.HoldForSync = r.IntN(2) == 0
	cfg.NoHoldOnRetransmit = r.IntN(4) != 0
	cfg.Seed = seed
	if r.IntN(4) == 0 {
		cfg.SendJoin = w.Between(0, 30*time.Millisecond)
	}
	s.cfg = cfg
	s.faults = sim.Faults{MinDelay: w.Between(100*time.Microsecond, time.Millisecond)}
	s.faults.MaxDelay = s.faults.MinDelay + w.Between(0, 4*time.Millisecond)
	if r.IntN(2) == 0 {
		s.faults.Loss = r.Float64() * r.Float64() * 0.3
	}
	if r.IntN(2) == 0 {
		s.faults.Duplicate = r.Float64() * 0.2
	}
	if r.IntN(2) == 0 {
		s.faults.Late, s.faults.LateBy = r.Float64()*0.05, w.Between(0, 2*cfg.Token)
	}
	for _, f := range faultNames {
		s.on[f] = r.IntN(2) == 0
	}
	s.chaos = cfg.Token * time.Duration(5+r.IntN(20))
	s.every = cfg.Token/4 + w.Between(0, 3*cfg.Token)
	s.load = w.Between(8*time.Millisecond, 150*time.Millisecond)
	s.maxBody = 20 + r.IntN(600)
	s.bigBody = r.IntN(4) == 0 && cfg.Window > s.nodes
	if r.IntN(2) == 0 {
		s.evidence = w.Between(cfg.Token/4, cfg.Token)
	}
	s.burst = r.IntN(2) == 0
	s.directed = r.IntN(2) == 0
	s.timersFirst = r.IntN(2) == 0
	s.grouped = s.cfg.HoldForSync && r.IntN(2) == 0
	if onlyOptions != "" {
		s.grouped, s.cfg.HoldForSync = true, true
	}
	s.cabling = drawLinkLayout(seed, s.nodes)
	s.sealed = r.IntN(6) == 0 || s.cabling != nil
	s.record = r.IntN(8) == 0
	if r.IntN(2) == 0 {
		s.drift = 1 + r.Int64N(20_000) // up to two percent
	}
	if r.IntN(3) == 0 {
		s.diskDelay = w.Between(0, 2*cfg.Token)
	}
	if s.options = drawOptions(seed, s.nodes, s.cfg.Token); s.grouped {
		if s.options.lease > 0 {
			s.drift = min(s.drift, maxDriftWithLease)
		}
		if s.options.algorithm != 0 {
			s.chaos = max(s.chaos, 10*time.Second)
		}
	}
	if s.sealed {
		s.evidence = 0
		s.link = link.DefaultConfig(cfg.Token)
		s.link.Interval = max(cfg.Token/8, 10*time.Millisecond)
		s.link.Limit = max(cfg.Token*60/100, link.MinIntervals*s.link.Interval)
		if seed%2 == 0 {
			s.cfg.Patience = 2 * cfg.Token
		}
		if s.cabling != nil {
			s.cabling.config(s)
		}
		if r.IntN(2) == 0 {
			s.faults.Corrupt = r.Float64() * 0.1
		}
	}
	return s
}

func (s *scenario) String() string {
	var on []string
	for _, f := range faultNames {
		if s.on[f] {
			on = append(on, f)
		}
	}
	for name, is := range map[string]bool{"grouped": s.grouped, "sealed": s.sealed, "record": s.record, "directed": s.directed} {
		if is {
			on = append(on, "+"+name)
		}
	}
	slices.Sort(on)
	if s.grouped {
		on = append(on, "quorum: "+s.options.name)
	}
	return fmt.Sprintf("seed %d: %d nodes, token %v, window %d/%d, mtu %d, loss %.3f duplicate %.3f late %.3f by %v, evidence %v, %v, faults %s",
		s.seed, s.nodes, s.cfg.Token, s.cfg.Window, s.cfg.MaxMessages, s.cfg.MTU, s.faults.Loss, s.faults.Duplicate,
		s.faults.Late, s.faults.LateBy, s.evidence, s.cabling, strings.Join(on, " "))
}

// result holds the violations and statistics of one simulation run.
type result struct {
	hash      uint64
	steps     uint64
	delivered int
	rings     int
	faults    []string
	checks    map[string]uint64
	stats     []totem.Stats
	cover     *coverage
	settled   time.Duration // time from the end of the faults until the nodes formed one ring
}

func (s *scenario) run() result {
	_, res := s.play()
	return res
}

func (s *scenario) play() (*cluster, result) {
	c := newCluster(s.seed, s.nodes, s.cfg)
	c.grouped, c.sealed, c.record, c.link = s.grouped, s.sealed, s.record, s.link
	c.diskDelay, c.digests, c.corruptUntil = s.diskDelay, s.digests, s.corruptionEnd()
	if s.usesEvidence {
		c.usesEvidence = true
		c.onStart = func(n *node) {
			n.reportSilences(c.w.Between(0, s.cfg.Token), func(messaging.NodeID) bool { return c.w.Chance(0.7) })
		}
	}
	if c.grouped {
		c.options = s.options
		c.quorumCheck = newQuorumChecker(c, c.options)
		if c.options.cfg.Device.Name != "" {
			c.arbiter = newArbiter(c)
			c.arbiter.injectFaults(s.chaos)
		}
	}
	if s.cabling != nil {
		s.cabling.connect(c)
		s.injectLinkFaults(c, s.chaos)
	}
	c.net.SetFaults(s.faults)
	for _, n := range c.nodes {
		if s.drift > 0 {
			n.host.SetClock(sim.Clock{Origin: c.w.Between(0, 100*time.Hour), Drift: c.w.Rand().Int64N(2*s.drift) - s.drift})
		}
		c.w.After(c.w.Between(0, s.cfg.Token), func() {
			if !n.host.Up() {
				n.start(true)
			}
		})
		s.generateLoad(c, n)
	}
	if s.evidence > 0 {
		s.watchLinks(c)
	}
	s.injectFaults(c)
	c.w.Run(s.chaos, c.failed)
	s.healAndCheck(c)
	c.check.finish()
	for _, n := range c.nodes {
		n.replay()
		n.checkFewDiskWrites()
	}
	res := result{
		hash: c.w.Hash(), steps: c.w.Steps(), rings: len(c.check.rings), delivered: c.check.countDelivered(),
		faults: c.check.faults, checks: c.check.counts(), cover: c.cover, settled: c.settleTime,
	}
	for _, n := range c.nodes {
		if n.core == nil {
			continue // the run failed before it started
		}
		c.w.Mix(n.core.Digest())
		res.stats = append(res.stats, n.core.Stats())
	}
	res.hash = c.w.Hash()
	return c, res
}

// checkBounded checks the limits on retained packets, queued bytes and pending
// events.
func (c *cluster) checkBounded() {
	for _, n := range c.nodes {
		if n.core == nil {
			continue
		}
		st := n.core.Stats()
		c.check.expect("bounded state", st.Unreleased <= 16384 && st.QueuedBytes <= 4*totem.MaxBody && c.w.Pending() < 1_000_000,
			"node %d: %d packets kept, %d bytes wait, %d events", n.id, st.Unreleased, st.QueuedBytes, c.w.Pending())
	}
}

// maxSteps limits the events of one run, to detect a node that never goes idle.
const maxSteps = 1_000_000

func (c *cluster) failed() bool {
	if c.w.Steps() > c.maxSteps+c.heartbeatAllowance() {
		c.check.expect("bounded work", false, "%d events at %v", c.w.Steps(), c.w.Now())
	}
	return len(c.check.faults) > 0
}

// heartbeatAllowance returns the number of extra events that the link layer's heartbeats may have caused so far.
// Heartbeats never stop, so a fixed limit on events would eventually be exceeded.
func (c *cluster) heartbeatAllowance() uint64 {
	if !c.sealed {
		return 0
	}
	n := uint64(len(c.nodes))
	return uint64(len(c.net.links)) * n * (n + 1) * uint64(c.w.Now()/c.link.Tick()+1)
}

// generateLoad makes a node's application send messages during the fault phase.
func (s *scenario) generateLoad(c *cluster, n *node) {
	c.w.After(c.w.Between(0, 2*s.load), func() {
		if c.w.Now() > s.chaos {
			return
		}
		size := c.w.Rand().IntN(s.maxBody)
		if s.bigBody && c.w.Rand().IntN(30) == 0 {
			size = c.w.Rand().IntN(40_000)
		}
		burst := 1
		if s.burst && c.w.Rand().IntN(20) == 0 {
			burst = c.w.Rand().IntN(60)
		}
		for range burst {
			if n.groups != nil && n.host.Up() && !n.host.Paused() {
				n.groups.runRandomClientStep(size)
			} else {
				n.submit(size)
			}
		}
		s.generateLoad(c, n)
	})
}

// watchLinks simulates the link layer. It reports nodes that have been unreachable for a while.
func (s *scenario) watchLinks(c *cluster) {
	silent := map[[2]int]time.Duration{}
	var tick func()
	tick = func() {
		for _, n := range c.nodes {
			for _, o := range c.nodes {
				if n == o || !n.host.Up() || n.host.Paused() {
					continue
				}
				s.watchLink(c, n, o, silent)
			}
		}
		c.w.After(s.evidence/5, tick)
	}
	tick()
}

func (s *scenario) watchLink(c *cluster, n, o *node, silent map[[2]int]time.Duration) {
	key := [2]int{n.index, o.index}
	heard := c.net.Reachable(n.index, o.index)
	if s.directed {
		heard = c.net.Passes(o.index, n.index)
	}
	if o.host.Up() && !o.host.Paused() && heard {
		silent[key] = c.w.Now()
		if n.down[o.index] {
			n.down[o.index] = false
			n.step(&totem.SuspectCleared{Node: o.id})
		}
		return
	}
	if !n.down[o.index] && c.w.Now()-silent[key] >= s.evidence {
		n.down[o.index] = true
		n.step(&totem.SuspectDown{Nodes: []messaging.NodeID{o.id}})
	}
}

// healAndCheck heals all faults and requires the ring to make progress.
func (s *scenario) healAndCheck(c *cluster) {
	if c.failed() {
		return
	}
	if c.trace != nil {
		c.trace("faults end")
	}
	c.w.After(0, func() {
		c.net.Heal()
		f := s.faults
		f.Loss, f.Duplicate, f.Late, f.Corrupt = min(f.Loss, 0.01), 0, 0, 0
		c.diskDelay, s.diskDelay = 0, 0
		s.faults = f
		c.net.SetFaults(f)
		for _, n := range c.nodes {
			s.resume(n)
			if !n.host.Up() {
				n.start(false)
			}
		}
	})
	c.w.Run(c.w.Now(), nil)
	if c.arbiter != nil {
		c.arbiter.heal()
	}
	quiet := 4*s.cfg.Token + s.cfg.Consensus // time for delayed packets to arrive and for pending faults to end
	c.w.Run(c.w.Now()+quiet, c.failed)
	c.net.Heal()
	c.net.SetFaults(s.faults)
	if c.quorumCheck != nil {
		s.runPartitions(c)
	}
	from := c.w.Now()
	bound := from + s.settleTimeout()
	ok := c.w.Run(bound, func() bool { return c.failed() || c.isOneRing() })
	c.settleTime = c.w.Now() - from
	c.check.expect("one ring after the faults", ok, "after %v: %s", bound, c.describe())
	if s.cabling != nil && !c.failed() {
		s.checkLinkFailover(c)
	}
	if c.failed() {
		return
	}
	c.checkHighestVersion()
	for _, n := range c.nodes {
		for range 3 {
			if n.groups != nil {
				n.groups.runRandomClientStep(100)
			} else {
				n.submit(100)
			}
		}
	}
	for before := -1; before < c.packetsSent(); {
		// Keep waiting as long as the nodes send packets. With a small send window, they take a long time to empty
		// their queues.
		before = c.packetsSent()
		if c.w.Run(c.w.Now()+5*time.Second+2*s.cfg.Token, func() bool { return c.failed() || c.isIdle() }) {
			break
		}
	}
	c.check.expect("everything is sent and released", c.isIdle(), "%s", c.describe())
	if c.failed() {
		return
	}
	c.check.checkAllDelivered()
	if c.quorumCheck != nil {
		c.quorumCheck.checkAllQuorate()
	}
	f := s.faults
	f.Loss = 0
	c.net.SetFaults(f)
	c.w.Run(c.w.Now()+s.cfg.Token, c.failed)
	c.watch.lossFree = true
	c.w.Run(c.w.Now()+2*s.cfg.Token, c.failed)
}

// settleTimeout returns how long the nodes may take to form one ring after the faults have ended. The timeout is
// long enough for the maximum backoff, even on the node with the slowest clock. The timeout also allows for
// several attempts to form the ring, because the network still loses some packets.
func (s *scenario) settleTimeout() time.Duration {
	const penalty, attempts = 20*time.Second + 20*time.Second*20_000/1_000_000, 10
	return penalty + attempts*(s.cfg.Token+s.cfg.Consensus) + s.cfg.Merge
}

// isIdle reports whether all nodes are on one ring and have nothing left to send.
func (c *cluster) isIdle() bool {
	for _, n := range c.nodes {
		if st := n.core.Stats(); st.QueuedMessages > 0 || st.Unreleased > 0 || n.groups != nil && n.groups.core.Syncing() {
			return false
		}
	}
	return c.isOneRing()
}

// packetsSent returns the number of data packets sent, including retransmissions.
func (c *cluster) packetsSent() int {
	total := uint64(0)
	for _, n := range c.nodes {
		st := n.core.Stats()
		total += st.McastSent + st.McastRetransmits
	}
	return int(total)
}

func (c *cluster) describe() string {
	var b strings.Builder
	for _, n := range c.nodes {
		if n.core == nil {
			continue
		}
		fmt.Fprintf(&b, "node %d up=%v %v ring %v members %v; ", n.id, n.host.Up(), n.core.State(), n.core.Ring(), n.core.Members())
	}
	return b.String()
}
