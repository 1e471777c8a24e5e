// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
	"github.com/quorate/quorate/messaging/totem/pack"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// maxSelfVisits limits how often a single-node ring passes the token to itself within one
// call of Step. Further token visits are scheduled with a timer, so that other events get
// a turn.
const maxSelfVisits = 16

// A Core is the protocol state machine of one node.
type Core struct {
	cfg   Config
	self  messaging.NodeID
	now   time.Duration
	out   outbox
	stats Stats
	rng   *rand.PCG

	started, left bool
	state         State
	timers        [numTimers]timer
	lastStep      time.Duration // time of the last step, for detecting pauses
	flushUntil    time.Duration // after a process pause, JOIN packets are dropped until this time
	forgiven      time.Duration // time added to the current token timeout because this process was paused
	graceUsed     bool          // the token timeout was already extended once after a process pause
	patient       bool          // Config.Patience has been added to the current token timeout

	// These fields describe the membership. The field "oldRing" is the ID of the installed ring. The field "ring"
	// is the ID of the newest ring that this node has agreed to join. The two IDs differ until that newest ring is
	// installed.
	ring, oldRing messaging.RingID
	deadRings     [4]messaging.RingID // abandoned rings, whose packets are stale
	deadNext      int
	memb          nodeSet // members of the installed ring
	newMemb       nodeSet // members of the ring being formed, in the commit and recovery states
	transMemb     nodeSet // members of the installed ring that move on to the new ring
	proc, failed  nodeSet
	consensus     nodeSet       // nodes whose JOIN matches ours
	silence       silence       // how long each candidate has gone without sending a JOIN
	announced     nodeSet       // nodes that have announced their departure
	suspects      nodeSet       // nodes that the link layer considers dead
	maxRingSeq    uint64        // highest ring sequence number seen
	reserved      uint64        // highest ring number that the caller was asked to write to disk
	durable       uint64        // highest ring number known to be on disk
	diskWait      int           // how often the protocol has waited for a ring number to reach the disk
	reports       reports       // each peer's list of the nodes that it cannot hear
	doubts        []doubt       // newcomers without full connectivity
	asked         time.Duration // when this node last requested connectivity reports
	answered      time.Duration // when this node last answered a request for its connectivity report
	joins         int           // number of join intervals since the last ring was installed
	failedToRecv  bool
	lastCommitSeq uint64
	originated    bool
	penalties     penalties
	version       protocol.Version // protocol version of the newest ring, once negotiated

	// These fields implement message ordering.
	cur, next *msgSet // messages of the installed ring and, during recovery, of the new ring
	token     wire.Token
	tokenSeq  uint64 // TokenSeq of the last accepted token
	lastSeq   uint64 // token.Seq of the last accepted token
	unchanged int    // consecutive tokens with the same Seq
	lastAru   uint64
	aruCount  int           // number of rotations for which this node has been missing the same message
	aruSince  time.Duration // when aruCount started counting
	lastMine  uint64        // sequence number of this node's last message
	takesTurn bool          // this node and another node are taking turns to send one packet each
	spoke     time.Duration // when this node last sent a message
	stayEnd   time.Duration // when this node must forward the token, even if it is the only sender
	held      bool          // the token is held, here or by another node
	wanted    bool          // another node has requested the token, so forward it at the next visit
	stored    []byte        // the last token or commit token sent
	storedTo  messaging.NodeID
	storedSeq uint64        // Seq of the stored token
	passedAt  time.Duration // when the stored token was first sent
	arrived   bool          // the stored token is known to have arrived
	lossy     int           // remaining token visits with the shortened retransmission interval
	loop      []byte        // a token that this node sends to itself
	flow      flow

	resent      int // packets retransmitted for other members; see Core.trackLossyMember
	resentSince time.Duration

	// These fields are used during recovery.
	retrans    []uint64 // old-ring messages that this node must retransmit
	setRetrans bool
	flagCount  int
	rotations  int
	installSeq uint64

	// These fields hold the application messages that are waiting to be sent.
	queue, syncQueue pack.Queue
	quick            pack.Queue // small messages that overtake the regular queue
	quickRun         int        // number of consecutive packets in which small messages crowded out the regular queue
	waitSync         bool
	assemblies       map[messaging.NodeID]*pack.Assembly
}

// New creates the Totem state machine for one node. It ignores all events until it
// receives a [Start] event.
func New(cfg Config) (*Core, error) {
	cfg.Derive()
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	return &Core{
		cfg: cfg, self: cfg.Self, state: Gather,
		rng:        rand.NewPCG(cfg.Seed, uint64(cfg.Self)),
		cur:        newMsgSet(messaging.RingID{}),
		assemblies: map[messaging.NodeID]*pack.Assembly{},
	}, nil
}

// Vital reports whether the caller should send the packets that result from an event on all network links at once.
// Sending on all links guards against packet loss. Vital returns true for every event while a ring is being
// formed. On an operational ring, it returns true only for the expiry of the token retransmission timer.
func (c *Core) Vital(on Event) bool {
	t, ok := on.(*Timer)
	return c.state != Operational || ok && t.ID == TimerRetransmit
}

// Step processes one event and returns the resulting actions.
func (c *Core) Step(now time.Duration, ev Event) []Action {
	c.out.reset()
	if c.left {
		return nil
	}
	if now > c.now {
		c.now = now
	}
	if !c.started {
		if start, ok := ev.(*Start); ok {
			c.start(start)
		}
		return c.out.acts
	}
	c.detectPause()
	switch ev := ev.(type) {
	case *Recv:
		c.receive(ev.From, ev.Packet)
	case *Timer:
		c.onTimer(ev.ID)
	case *Submit:
		c.submit(ev)
	case *SuspectDown:
		c.onSuspectDown(ev.Nodes)
	case *SuspectCleared:
		c.onNodeReachable(ev.Node)
	case *SyncDone:
		c.syncDone()
	case *Persisted:
		c.onPersisted(ev.Seq)
	case *Reconfigure:
		c.reconfigure(ev.Config)
	case *ForceGather:
		if c.state == Operational {
			c.enterGather("forced")
		}
	case *Exclude:
		c.exclude(ev.Nodes)
	case *Leave:
		c.leave()
	}
	for visits := 0; c.loop != nil; visits++ {
		if visits == maxSelfVisits {
			c.setTimer(TimerSelf, 0)
			break
		}
		packet := c.loop
		c.loop = nil
		c.receive(c.self, packet)
	}
	if !c.left {
		c.setTimer(TimerPause, c.cfg.Token/5)
	}
	return c.out.acts
}

// reconfigure applies new settings. Running timers keep their deadlines.
func (c *Core) reconfigure(cfg Config) {
	cfg.Self, cfg.Speaks = c.self, c.cfg.Speaks
	cfg.Derive()
	if err := cfg.validate(); err != nil {
		c.notice("configuration_refused", "", "", err.Error())
		return
	}
	if cfg.MTU < c.cfg.MTU {
		// With a smaller MTU, the messages in the priority queue might need to be fragmented. Move them to the regular
		// queue, because only that queue supports fragments.
		c.queue.Admit(&c.quick)
	}
	c.cfg = cfg
	if !cfg.HoldForSync {
		c.syncDone()
	}
	c.notice("configuration_changed", "", "", "")
}

func (c *Core) start(ev *Start) {
	c.started = true
	c.lastStep = c.now
	c.ring = messaging.RingID{Rep: c.self, Seq: min(ev.SavedRingSeq, wire.MaxRingSeq-reserveAhead) + 1}
	c.maxRingSeq = c.ring.Seq
	c.durable = max(ev.SavedRingSeq, ev.Durable)
	c.reserved = c.durable
	c.reserveRingSeqs()
	c.setTimer(TimerPause, c.cfg.Token/5)
	c.enterGather("start")
}

// Ring sequence numbers are reserved ahead of time and persisted in the background, so
// that a membership change does not wait for a disk write.
const (
	reserveAhead = 4096
	reserveLow   = 1024
)

func (c *Core) reserveRingSeqs() {
	if c.maxRingSeq+reserveLow > c.reserved {
		c.reserved = c.maxRingSeq + reserveAhead
		c.out.add(&PersistRingSeq{Seq: c.reserved})
	}
}

func (c *Core) onPersisted(seq uint64) {
	c.durable = max(c.durable, seq)
	waited := c.diskWait > 0
	c.diskWait = 0
	if waited && c.state == Gather {
		c.sendJoin()
	}
	c.checkConsensus()
}

// diskWaitsBeforeNotice is how many times the protocol must wait for a ring number to
// reach the disk before it emits a notice.
const diskWaitsBeforeNotice = 3

// waitsForDisk reports whether the protocol must wait because the ring number seq is not on disk yet. After several
// such waits in a row, it emits a notice about the slow disk.
func (c *Core) waitsForDisk(seq uint64) bool {
	if seq <= c.durable {
		return false
	}
	c.diskWait++
	if c.diskWait == diskWaitsBeforeNotice {
		c.notice("waiting_for_disk", "", "", "the number of the next ring has not been written to disk yet")
	}
	return true
}

// observeRingSeq records a ring sequence number that was received from another node. If the numbers reserved on
// disk are about to run out, it reserves more.
func (c *Core) observeRingSeq(seq uint64) {
	c.maxRingSeq = max(c.maxRingSeq, seq)
	c.reserveRingSeqs()
}

// receive handles a packet from another node, or a token from this node.
func (c *Core) receive(from messaging.NodeID, packet []byte) {
	t, err := wire.TypeOf(packet)
	if err != nil {
		c.countMalformed(from, err)
		return
	}
	if from == 0 || (from == c.self && t != wire.TypeToken && t != wire.TypeCommit) {
		c.stats.Foreign++
		c.notice("duplicate_node_id", "", "", "received a packet from another machine that uses this node's id")
		return
	}
	if c.suspects.has(from) {
		c.onNodeReachable(from)
	}
	switch t {
	case wire.TypeToken:
		if err = wire.DecodeToken(packet, &c.token); err == nil {
			c.onToken(&c.token)
		}
	case wire.TypeMcast:
		var m wire.Mcast
		if m, err = wire.DecodeMcast(packet); err == nil {
			c.onMcast(&m, packet)
		}
	case wire.TypeMergeDetect:
		var m wire.MergeDetect
		if m, err = wire.DecodeMergeDetect(packet); err == nil {
			c.onMergeDetect(from, &m)
		}
	case wire.TypeJoin:
		var j wire.Join
		if j, err = wire.DecodeJoin(packet); err == nil {
			c.onJoin(from, &j)
		}
	case wire.TypeCommit:
		var ct *wire.Commit
		if ct, err = wire.DecodeCommit(packet); err == nil {
			c.onCommit(ct)
		}
	case wire.TypeHoldCancel:
		var h wire.HoldCancel
		if h, err = wire.DecodeHoldCancel(packet); err == nil {
			c.onHoldCancel(h)
		}
	}
	if err != nil {
		c.countMalformed(from, err)
	}
}

// countMalformed counts a malformed packet.
func (c *Core) countMalformed(from messaging.NodeID, err error) {
	c.stats.Malformed++
	if c.stats.Malformed == 1 || c.stats.Malformed%1000 == 0 {
		c.notice("packet_rejected", nodeName(from), "", err.Error())
	}
}

// leave announces this node's departure. The packet is sent twice in case one copy is
// lost.
func (c *Core) leave() {
	j := wire.Join{
		RingSeq: c.ring.Seq, Leave: true,
		Proc:   c.proc.minus(nodeSet{c.self}),
		Failed: c.failed.with(c.self),
	}
	if c.state == Operational {
		j.Proc, j.Failed = c.memb.minus(nodeSet{c.self}), nodeSet{c.self}
	}
	packet := j.Append(make([]byte, 0, j.Size()))
	c.out.send(0, packet, false)
	c.out.send(0, packet, false)
	for id := range c.timers {
		c.out.add(&StopTimer{ID: TimerID(id)})
	}
	c.notice("left", c.state.String(), "", "asked to leave")
	c.left = true
}

func (c *Core) setState(s State, why string) {
	if s != c.state || s == Gather {
		c.notice("state_changed", c.state.String(), s.String(), why)
	}
	c.state = s
}

func (c *Core) notice(name, from, to, why string) {
	c.out.add(&Notice{Name: name, From: from, To: to, Why: why})
}

// State returns the current protocol state.
func (c *Core) State() State { return c.state }

// Ring returns the installed ring. Its Seq is 0 until the first ring is installed.
func (c *Core) Ring() messaging.RingID { return c.oldRing }

// Members returns the members of the installed ring, sorted.
func (c *Core) Members() []messaging.NodeID { return slices.Clone(c.memb) }

// members returns the nodes among which the token currently circulates.
func (c *Core) members() nodeSet {
	if c.state == Commit || c.state == Recovery {
		return c.newMemb
	}
	return c.memb
}

// activeMessages returns the message set of the ring whose token currently circulates.
func (c *Core) activeMessages() *msgSet {
	if c.state == Recovery {
		return c.next
	}
	return c.cur
}
