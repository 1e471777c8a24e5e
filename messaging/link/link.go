// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
)

// An Action is one output of the link monitor: *SendBeat, *PeerDown, *PeerUp, *LinkChange,
// *SendGroup, *GroupChange, *PeerGone or *PeerResumed.
type Action interface{ action() }

// SendBeat requests a heartbeat to a peer on one link. If Size is set, the packet must
// be padded to that size, including all headers.
type SendBeat struct {
	Peer messaging.NodeID
	Link int
	Beat
}

// PeerDown reports that a peer counts as down. Either no link to the peer is alive, or the peer's packets are
// mostly lost or too slow.
type PeerDown struct {
	Peer messaging.NodeID
	Why  string
}

// PeerUp reports that a peer has come up, either for the first time or after being down.
type PeerUp struct{ Peer messaging.NodeID }

// LinkChange reports that one link to a peer went up or down.
type LinkChange struct {
	Peer messaging.NodeID
	Link int
	Up   bool
}

func (*SendBeat) action()   {}
func (*PeerDown) action()   {}
func (*PeerUp) action()     {}
func (*LinkChange) action() {}

// State describes one link to one peer.
type State struct {
	Peer    messaging.NodeID
	Link    int
	Up      bool // the peer is heard
	Heard   bool // the peer reports that it hears us
	Well    bool // almost no heartbeats are lost in either direction
	Good    bool // the link works in both directions, is not slow and loses almost no heartbeats
	Used    bool // the link is used for sending
	Barred  bool // multicast on the link does not reach the peer
	Silence time.Duration
	MTU     int // path MTU, or 0 if discovery is disabled
	Latency Latency
}

type path struct {
	link     int
	up       bool
	hearsUs  bool
	wellUs   bool          // the peer reports that it loses almost none of our heartbeats
	told     bool          // whether our last heartbeat said that we hear the peer
	silence  time.Duration // time since the last packet received
	idle     time.Duration // time since the last packet sent
	refusals int
	seq      uint32 // sequence number of our last heartbeat
	in       quality
	sample   lossSample
	mtu      pmtu
	latency  Latency
	trips    roundTrips
	group    reach
}

type peerState struct {
	links     []int // ascending
	paths     [MaxLinks]*path
	up        bool
	check     lossCheck
	suspicion suspicion
	// The field named steady is how long packets from the peer have been arriving without a long gap; see
	// [Core.believesDeafness].
	steady time.Duration
	// isUnproven is set if this node has begun to measure the peer's packet loss (a "loss check") and has heard the
	// peer, but the peer has not passed a loss check since. If the peer goes down in this state, a single packet does
	// not bring it back up. The peer must first pass a loss check.
	isUnproven bool
	// isLate is set while the peer is down because of Config.MaxDelay.
	isLate bool
	// wasPrompt is set if the peer has had short round trips at some point after it came up; see [Core.isPrompt].
	wasPrompt bool
	// The field named route lists the links that are used for sending. The field named alive lists the links on
	// which packets from the peer arrive.
	route, alive []int
	sure         bool // no link shows any problem
	single       bool // each packet is sent on only one of the selected links
	turn         int  `image:"-"` // round-robin counter; not recorded
}

// A Core monitors the links to all peers. It is not safe for concurrent use.
type Core struct {
	// cfg holds the settings that are in force. [Core.applyConfig] derives them from the configured ones.
	cfg, configured Config
	members         []messaging.NodeID // see [Core.SetMembers]
	lastPeriod      uint64             // the number of the latest period of silence
	stall           stall

	sizes []int
	peers map[messaging.NodeID]*peerState
	order []messaging.NodeID
	now   time.Duration // time of the last tick
	begun bool
	late  time.Duration
	// The field named returned is the remaining time of a grace period in which silent peers are not declared dead. The
	// period starts when a peer is heard again just before it would have timed out. Such a late packet suggests that a
	// network outage has just ended, so this node waits a little longer for the other peers.
	returned time.Duration
	// The field named silent is the time that has passed since this node last sent a multicast heartbeat.
	silent time.Duration
	// checkLeft is the time until the current loss check ends.
	checkLeft time.Duration
	// isRechecking is set if the current loss check is a second attempt, started because a peer failed the
	// previous check.
	isRechecking bool
	deafUntil    time.Duration // see [Core.isDeaf]
}

// New creates a link monitor that has no peers yet.
func New(cfg Config) (*Core, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	c := &Core{configured: cfg, sizes: probeSizesUpTo(cfg.MTU), peers: map[messaging.NodeID]*peerState{}}
	c.applyConfig()
	return c, nil
}

// Add registers a link to a peer. The link number must be less than MaxLinks.
func (c *Core) Add(peer messaging.NodeID, link int) {
	p := c.peers[peer]
	if p == nil {
		p = &peerState{}
		c.peers[peer] = p
		c.order = append(c.order, peer)
		slices.Sort(c.order)
	}
	if p.paths[link] == nil {
		p.links = append(p.links, link)
		slices.Sort(p.links)
		p.paths[link] = c.newPath(link)
		c.reroute(p)
	}
}

func (c *Core) newPath(link int) *path {
	return &path{link: link, idle: c.cfg.interval(link), mtu: pmtu{size: min(baseMTU, c.cfg.MTU)}}
}

// path returns the state of a link to a peer, or nil if it is unknown.
func (c *Core) path(peer messaging.NodeID, link int) *path {
	ps := c.peers[peer]
	if ps == nil || link < 0 || link >= MaxLinks {
		return nil
	}
	return ps.paths[link]
}

// Heard records an authenticated packet from a peer on a link.
func (c *Core) Heard(peer messaging.NodeID, link int) []Action {
	p, ps := c.path(peer, link), c.peers[peer]
	if p == nil {
		return nil
	}
	out := c.endSilence(peer)
	stale := p.silence != 0 && !c.isRecentlyHeard(p)
	if stale && ps.up && p.silence >= c.cfg.NodeLimit-c.maxNormalSilence() && c.peerSilence(peer) == p.silence {
		c.returned = c.maxNormalSilence()
	}
	p.silence, p.refusals = 0, 0
	ps.check.wasHeard = true
	if p.up && ps.up && !stale {
		return out
	}
	if !p.up {
		p.up, p.in, p.trips = true, quality{}, roundTrips{}
		if !ps.up {
			// Reset the loss statistics only if the peer was down. If the peer stayed up, the link's outage counts as
			// packet loss.
			p.sample = lossSample{}
		}
		p.mtu.startSearch()
		out = append(out, &LinkChange{peer, link, true})
		if !ps.up && ps.check.isOpen {
			out = c.sendCheckProbes(peer, cleanRun, out)
		}
	}
	if !ps.up && !ps.check.isOpen && !ps.isLate {
		ps.up = true
		out = append(out, &PeerUp{peer})
		if c.cfg.CheckLoss {
			c.beginLossCheck(false)
			ps.check.wasHeard = true
		}
	}
	c.reroute(ps)
	return out
}

// Beat processes a peer's heartbeat and replies if it is a probe.
func (c *Core) Beat(now time.Duration, peer messaging.NodeID, link int, b Beat) []Action {
	p := c.path(peer, link)
	if p == nil {
		return nil
	}
	p.hearsUs, p.wellUs, p.group.hearsUs = b.Hears, b.Well, b.Group
	var out []Action
	if b.Seq != 0 {
		b.Deaf = b.Deaf && c.believesDeafness(now, peer, b)
		out = c.recordSample(peer, p, b)
		p.in.recordHeartbeat(b.Seq, cmp.Or(c.cfg.Tuned[link].Beats, minBeats))
	}
	took := time.Duration(timestamp(now)-b.Echo) * time.Microsecond
	if b.Ack != 0 {
		c.recordRoundTrip(&p.trips, took)
		p.mtu.onReply(now - took)
	}
	if b.Ack > checkProbeSize {
		c.onProbeReply(p, int(b.Ack))
		p.latency.addSample(took, cmp.Or(c.cfg.Tuned[link].Samples, defaultLatencySamples))
	}
	c.reroute(c.peers[peer])
	if !b.Probe || b.Size == 0 {
		return out
	}
	p.idle = 0
	answer := c.newHeartbeat(peer, p, 0)
	answer.Ack, answer.Echo = b.Size, b.Stamp
	return append(out, answer)
}

// timestamp converts a time to a heartbeat timestamp.
func timestamp(now time.Duration) uint32 { return uint32(now / time.Microsecond) }

// newHeartbeat creates a heartbeat. If size is not 0, the heartbeat is a probe of that many bytes,
// and the peer must reply to it.
func (c *Core) newHeartbeat(id messaging.NodeID, p *path, size int) *SendBeat {
	b := Beat{Hears: c.hearsPeer(id, p), Well: p.in.good, Deaf: c.isDeaf()}
	if size <= max(p.mtu.size, checkProbeSize) { // the loss of a probe above the path MTU says nothing about link quality
		p.seq++
		b.Seq = p.seq
	}
	if size > 0 {
		b.Probe, b.Size, b.Stamp = true, uint16(size), timestamp(c.now)
	}
	if size > checkProbeSize {
		p.mtu.isInFlight, p.mtu.sentAt = true, c.now
	}
	b.Group = p.group.heard
	p.told, p.group.told = b.Hears, b.Group
	return &SendBeat{Peer: id, Link: p.link, Beat: b}
}

// hearsPeer reports whether packets from a peer are arriving on one link. The result is sent to the peer as the
// [Beat.Hears] flag. If the peer has several links, the result becomes false well before the link is declared down. The
// peer thus learns of the fault early, and can switch to another link.
func (c *Core) hearsPeer(id messaging.NodeID, p *path) bool {
	if len(c.peers[id].links) == 1 {
		return p.up
	}
	return c.isRecentlyHeard(p)
}

// Sent records that a packet was sent to a peer on a link. The packet normally takes the place of a heartbeat, so
// the next heartbeat is postponed. There are two exceptions. If the peer has several links, regular heartbeats are
// needed to measure the quality of each link. If the link uses multicast, regular heartbeats are needed to report
// whether multicast works.
func (c *Core) Sent(peer messaging.NodeID, link int) {
	if ps := c.peers[peer]; ps != nil && len(ps.links) == 1 && ps.paths[link] != nil && !c.cfg.Group[link] {
		ps.paths[link].idle = 0
	}
}

// Settled reports whether the caller can skip [Core.Heard] and [Core.Sent] for a link to a peer. The first result is
// true if calling Core.Heard would have no effect. The second result is true if calling Core.Sent would have no effect.
// Typically, only the first call to each method after a tick has an effect.
func (c *Core) Settled(peer messaging.NodeID, link int) (heard, sent bool) {
	p, ps := c.path(peer, link), c.peers[peer]
	if p == nil {
		return true, true
	}
	return p.silence == 0 && p.refusals == 0 && p.up && ps.up, p.idle == 0 || len(ps.links) != 1 || c.cfg.Group[link]
}

// Refused records a "port unreachable" error from a peer's kernel. The next tick then
// sends a heartbeat, to find out quickly whether the port is still unreachable.
func (c *Core) Refused(peer messaging.NodeID, link int) []Action {
	p := c.path(peer, link)
	if p == nil || !p.up {
		return nil
	}
	p.refusals++
	return c.checkTimeouts(peer, c.actOnEvidence(nil))
}

// Tick advances time. Call it every cfg.Tick(), or as [Core.NextTick] and [Core.IsTickDue] require.
func (c *Core) Tick(now time.Duration) []Action {
	step := c.cfg.Tick()
	if c.begun {
		elapsed, planned := now-c.now, c.tickDelay()
		c.late = max(0, elapsed-planned)
		// The time for which this process was paused must not count as silence of the
		// peers. Therefore count at most one tick interval more than was planned.
		step = min(elapsed, planned+step)
	}
	c.now, c.begun = now, true
	c.returned = max(c.returned-step, 0)
	var out []Action
	out = c.tickGroups(step, out)
	for _, id := range c.order {
		for _, l := range c.peers[id].links {
			p := c.peers[id].paths[l]
			p.silence += step
			out = c.tickPath(id, p, step, out)
		}
	}
	c.tickSteadiness(step)
	c.tickStall(step)
	out = c.tickLossCheck(step, out)
	out = c.tickDelayCheck(out)
	wereUp := len(c.order) - len(c.Down())
	c.tickSuspicions()
	out = c.actOnEvidence(out)
	for _, id := range c.order {
		out = c.checkTimeouts(id, out)
	}
	// If all peers have fallen silent together, this node may have stopped receiving. The peers might still hear this
	// node, so tell them about the fault. A single peer needs that news too. Otherwise this node would form its new ring
	// long before that peer, and would win a fencing race despite any fencing delay.
	if wereUp > 0 && len(c.Down()) == len(c.order) {
		c.announceDeafness()
	}
	return out
}

func (c *Core) tickPath(id messaging.NodeID, p *path, step time.Duration, out []Action) []Action {
	p.idle += step
	p.trips.age += step
	out = c.tickMulticast(id, p, step, out)
	news := p.told != c.hearsPeer(id, p) && len(c.peers[id].links) > 1 || p.group.told != p.group.heard
	size := c.dueProbeSize(p, step)
	if p.idle+c.lead(p, step) >= c.cfg.interval(p.link) || p.refusals > 0 || news || size > 0 {
		p.idle = 0
		out = append(out, c.newHeartbeat(id, p, size))
	}
	if size > checkProbeSize && p.mtu.missing > 1 {
		// Send a small probe after the large one. If the peer answers only the small probe, the large probe was lost.
		out = append(out, c.newHeartbeat(id, p, checkProbeSize))
	}
	return c.sendSearchProbes(id, p, step, out)
}

// maxNormalSilence returns the longest time that a live peer can be silent while the
// network works.
func (c *Core) maxNormalSilence() time.Duration { return c.cfg.Margin() }

// shouldDelayPeerDown reports whether to wait before declaring a silent peer dead. It returns
// true if a second peer is in trouble too, which suggests that the fault is on this node. A
// peer is in trouble if it is unusually silent (see unusualSilence), has not yet passed its
// loss check, or has only just ended a long silence. The delay prevents the following failure:
//
//  1. Node 2 stops receiving. The last packet from node 1 arrived slightly before the last one
//     from node 3, so node 2 times out on node 1 first. The difference may be 40 ms, or half a
//     second while switches and firewalls update their state.
//  2. Node 2 tells the others that node 1 is dead. Node 3 believes the report and separates from
//     node 1, although node 3 can still hear node 1.
//  3. Node 2 then times out on node 3 and rejects it too. Now all three nodes are alone.
//
// With the delay, node 2 reports nodes 1 and 3 as dead at the same time, and they can conclude
// that node 2 is at fault. The delay prevents the same failure at the end of an outage, when
// node 2 might hear one peer again slightly earlier than the other.
//
// If the second peer is really dead, it causes a delay only until its own silence reaches
// Config.NodeLimit. [Core.extraWait] limits the delay too.
func (c *Core) shouldDelayPeerDown(id messaging.NodeID, silence time.Duration) bool {
	odd := c.unusualSilence()
	isInDoubt := func(other messaging.NodeID) bool {
		return other != id && c.isBeingChecked(other) && c.peerSilence(other) < c.silenceLimit(other)
	}
	if slices.ContainsFunc(c.order, isInDoubt) {
		return true // Wait only until the other peer's loss check has ended.
	}
	if silence >= c.silenceLimit(id)+c.extraWait()-odd {
		return false
	}
	if c.returned > 0 {
		return true
	}
	for _, other := range c.order {
		s := c.peerSilence(other)
		if left := c.silenceLimit(other) - s; other != id && c.peers[other].up && s >= odd && left > 0 && left <= c.extraWait() {
			return true
		}
	}
	return false
}

// peerSilence returns the time since a peer was last heard on any link that is up.
func (c *Core) peerSilence(id messaging.NodeID) time.Duration {
	least := time.Duration(math.MaxInt64)
	for _, l := range c.peers[id].links {
		if p := c.peers[id].paths[l]; p.up {
			least = min(least, p.silence)
		}
	}
	return least
}

// checkTimeouts marks a peer's links down if they have been silent for too long, and marks the
// peer down if no link remains.
func (c *Core) checkTimeouts(id messaging.NodeID, out []Action) []Action {
	ps := c.peers[id]
	any, why := false, ""
	least, limit := c.peerSilence(id), c.silenceLimit(id)
	for _, l := range ps.links {
		p := ps.paths[l]
		if !p.up {
			continue
		}
		// A link's own timeout (normally Config.Limit) applies only while the peer is heard on another link. The last
		// remaining link stays up until it has been silent for the longer Config.NodeLimit.
		heard := least < min(c.cfg.Limit, c.cfg.limit(l))
		// A refused link is left to Config.RefusedSilence, unless a stall has shortened the wait.
		refused := p.refusals >= c.cfg.Refusals && limit == c.cfg.NodeLimit
		switch {
		case heard && p.silence >= c.cfg.limit(l), !refused && p.silence >= limit && !c.shouldDelayPeerDown(id, p.silence):
			why = fmt.Sprintf("silent for %d ms", p.silence.Milliseconds())
		case c.isRefused(p) && (!ps.up || !c.hasEvidence(id)):
			// Another link stays up. The last links of a peer are left to actOnEvidence.
		default:
			any = true
			continue
		}
		out = append(out, markLinkDown(id, p))
	}
	if ps.up && !any {
		out = append(out, c.markPeerDown(id, why))
	}
	if len(ps.links) > 1 {
		c.reroute(ps)
	}
	return out
}

func markLinkDown(id messaging.NodeID, p *path) Action {
	p.up, p.hearsUs, p.wellUs, p.refusals, p.group.hearsUs = false, false, false, 0, false
	return &LinkChange{id, p.link, false}
}

// markPeerDown declares a peer down that has no link left.
func (c *Core) markPeerDown(id messaging.NodeID, why string) Action {
	ps := c.peers[id]
	ps.up, ps.suspicion = false, suspicion{}
	ps.check = lossCheck{isOpen: ps.isUnproven}
	return &PeerDown{id, why}
}

// Up reports whether a peer counts as up. The peer must be heard on at least one link, and must not have been
// declared down for packet loss or delay; see [Config.CheckLoss] and [Config.MaxDelay].
func (c *Core) Up(peer messaging.NodeID) bool {
	p := c.peers[peer]
	return p != nil && p.up
}

// Down returns the peers for which [Core.Up] is false, including the peers that have never been heard.
func (c *Core) Down() []messaging.NodeID {
	var out []messaging.NodeID
	for _, id := range c.order {
		if !c.peers[id].up {
			out = append(out, id)
		}
	}
	return out
}

// States describes all links, sorted by peer and link.
func (c *Core) States() []State {
	var out []State
	for _, id := range c.order {
		ps := c.peers[id]
		for _, l := range ps.links {
			p := ps.paths[l]
			s := State{
				Peer: id, Link: l, Up: p.up, Heard: p.hearsUs, Well: p.in.good && p.wellUs, Used: c.Uses(id, l),
				Good: c.rank(p) == good, Barred: p.group.barred, Silence: p.silence, Latency: p.latency,
			}
			s.MTU, _ = c.MTU(id, l)
			out = append(out, s)
		}
	}
	return out
}

// Late returns how late the last tick was, which is this process's scheduling delay.
func (c *Core) Late() time.Duration { return c.late }

// A Latency summarizes the round-trip times of probes.
type Latency struct {
	Min, Max, Ave time.Duration
	Samples       uint64
}

// defaultLatencySamples is the default number of samples in the moving average of the latency.
const defaultLatencySamples = 8

func (l *Latency) addSample(d time.Duration, share int) {
	l.Samples++
	if l.Samples == 1 {
		l.Min, l.Max, l.Ave = d, d, d
		return
	}
	l.Min, l.Max = min(l.Min, d), max(l.Max, d)
	l.Ave += (d - l.Ave) / time.Duration(min(uint64(share), l.Samples))
}
