// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"encoding/binary"
	"fmt"
	"os"
	"time"

	"github.com/quorate/quorate/internal/sim"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/recorder"
	"github.com/quorate/quorate/messaging/recorder/tape"
	"github.com/quorate/quorate/messaging/totem"
)

// msgID identifies a submitted message by its sender, the sender's incarnation and a counter.
type msgID struct {
	node        messaging.NodeID
	incarnation int
	count       uint64
}

func (m msgID) String() string { return fmt.Sprintf("%d.%d#%d", m.node, m.incarnation, m.count) }

// A message body is a header that identifies the message, followed by filler or a
// process group message.
const bodyHead = 4 + 4 + 8 + 1 + 4

func makeBody(id msgID, number int, sync bool, contents []byte) []byte {
	b := make([]byte, bodyHead, bodyHead+len(contents))
	binary.LittleEndian.PutUint32(b, uint32(id.node))
	binary.LittleEndian.PutUint32(b[4:], uint32(id.incarnation))
	binary.LittleEndian.PutUint64(b[8:], id.count)
	if sync {
		b[16] = 1
	}
	binary.LittleEndian.PutUint32(b[17:], uint32(number))
	return append(b, contents...)
}

// filler returns pseudo-random bytes for the body of a message. The bytes depend on the message's ID, so the
// simulation can detect data that ends up in the wrong message.
func filler(id msgID, size int) []byte {
	b := make([]byte, (max(size, 0)+7)/8*8)
	x := uint64(id.node)*0x9e3779b97f4a7c15 ^ id.count ^ uint64(id.incarnation)<<32
	for i := 0; i < len(b); i += 8 {
		x = x*6364136223846793005 + 1442695040888963407
		binary.LittleEndian.PutUint64(b[i:], x)
	}
	return b[:max(size, 0)]
}

// readBody decodes the header written by makeBody.
func readBody(b []byte) (id msgID, number int, sync, ok bool) {
	if len(b) < bodyHead {
		return id, 0, false, false
	}
	id = msgID{
		node: messaging.NodeID(binary.LittleEndian.Uint32(b)), incarnation: int(binary.LittleEndian.Uint32(b[4:])),
		count: binary.LittleEndian.Uint64(b[8:]),
	}
	return id, int(binary.LittleEndian.Uint32(b[17:])), b[16] == 1, true
}

// A node is one Totem state machine on a simulated host, together with its disk.
type node struct {
	c           *cluster
	index       int
	id          messaging.NodeID
	host        *sim.Host
	core        *totem.Core
	incarnation int
	disk        uint64 // persisted ring sequence
	// The field "tracked" simulates a file on the node's disk. The file holds the highest expected_votes value
	// that the node has seen.
	tracked  uint32
	highest  uint32        // highest expected_votes value seen; reset when the disk is lost
	resuming bool          // the node is processing events queued during a pause
	wall     time.Duration // offset of the node's wall clock
	// diskFree is the time at which the last pending disk write completes.
	diskFree time.Duration
	count    uint64 // messages submitted in this incarnation
	gen      [16]int
	left     bool

	state  totem.State
	since  time.Duration // time of the last regular configuration
	synced map[messaging.NodeID]bool
	ring   messaging.RingID
	membs  []messaging.NodeID
	down   []bool // for each peer, whether it has been reported as down

	history *history
	digests []uint64
	writes  uint64 // how often the ring number was written since the node started
	tape    *tape.Tape
	groups  *groups     // nil unless the application uses process groups
	wire    *sealedWire // nil if packets are not encrypted
	ports   int         // number of links
	vital   bool        // the packets of the current event should be sent on all links
}

// A cluster is N nodes on one network.
type cluster struct {
	w     *sim.World
	net   *multiNetwork
	nodes []*node
	check *checker
	cfg   totem.Config
	trace func(format string, args ...any)
	acts  uint64
	// corruptUntil is the end of the period in which the simulation may corrupt sync messages.
	corruptUntil time.Duration
	// settleTime is how long it took to form one ring after the faults ended.
	settleTime time.Duration
	// maxSteps limits the number of events in the simulation run.
	maxSteps uint64
	// diskDelay is the maximum duration of a disk write.
	diskDelay time.Duration
	cover     *coverage
	watch     watcher
	onStart   func(*node) // called after a node has started; may be nil
	// These flags enable optional layers on each node: "record" adds a recorder, "grouped"
	// adds process groups, and "sealed" adds encryption and a link layer.
	record, grouped, sealed bool
	link                    link.Config // used only if encryption and the link layer are enabled
	lateLinks               bool        // nodes bring up their last link after a delay
	skipsLossCheck          bool
	usesEvidence            bool     // the link layer knows the members, and accepts evidence about them
	options                 *options // quorum options; used only if process groups are enabled
	quorumCheck             *quorumChecker
	arbiter                 *arbiter // nil if the cluster has no quorum device
	digests                 bool     // keep the digest of each step
}

func newCluster(seed uint64, n int, cfg totem.Config) *cluster {
	c := &cluster{w: sim.New(seed), cfg: cfg, check: newChecker(), cover: newCoverage(), maxSteps: maxSteps}
	c.check.holdSync = cfg.HoldForSync
	c.watch = watcher{c: c, window: cfg.Window}
	for i := range n {
		c.nodes = append(c.nodes, &node{c: c, index: i, id: messaging.NodeID(i + 1), host: sim.NewHost(c.w), down: make([]bool, n), ports: 1})
	}
	c.createNetworks(1)
	if os.Getenv("QUORATE_SIM_TRACE") != "" {
		c.trace = func(format string, args ...any) {
			fmt.Printf("%12v "+format+"\n", append([]any{c.w.Now()}, args...)...)
		}
	}
	return c
}

// start boots a node. A node that has lost its disk derives its ring number
// from the clock.
func (n *node) start(lostDisk bool) {
	n.incarnation++
	n.count = 0
	n.left = false
	n.synced = nil
	n.ring, n.membs = messaging.RingID{}, nil
	clear(n.down)
	cfg := n.c.cfg
	cfg.Self, cfg.Speaks = n.id, n.supportedVersions()
	core, err := totem.New(cfg)
	if err != nil {
		panic(err)
	}
	n.core = core
	n.host.Start()
	n.state, n.diskFree = core.State(), 0
	if lostDisk {
		n.tracked, n.highest = 0, 0
		n.disk = uint64(max(n.c.w.Now()+n.wall, 0)/time.Millisecond) << 20
	}
	n.groups, n.wire, n.digests, n.writes = nil, nil, nil, 0
	var rec *recorder.Recorder
	if n.c.record {
		rec = recorder.New(recorder.MinSegment)
	}
	n.tape = tape.New(rec, n.host.Now, core)
	if n.c.grouped {
		n.groups = newGroups(n)
	}
	var links *tape.Links // register all state machines with the recorder before the first event
	if n.c.sealed {
		links = newLinks(n)
	}
	n.history = n.c.check.started(n.id, n.incarnation)
	n.tracef("start incarnation %d", n.incarnation)
	n.step(&totem.Start{SavedRingSeq: n.disk})
	if n.c.sealed {
		n.wire = newSealedWire(n, links)
	}
	if n.c.onStart != nil {
		n.c.onStart(n)
	}
}

func (n *node) crash() {
	n.tracef("crash")
	n.c.check.crashed(n.id, n.incarnation)
	if d := n.device(); d != nil {
		d.crash()
	}
	n.host.Crash()
}

func (n *node) leave() {
	n.step(&totem.Leave{})
	n.left = true
	n.crash()
}

func (n *node) tracef(format string, args ...any) {
	if n.c.trace != nil {
		n.c.trace("node %d "+format, append([]any{n.id}, args...)...)
	}
}

// submit sends one message if the node's send queue has room.
func (n *node) submit(size int) bool {
	if !n.host.Up() || n.host.Paused() || !n.core.Room(max(size, bodyHead)) {
		return false
	}
	count := n.count + 1
	n.step(n.newMessage(&totem.Submit{Flow: count % flows, Body: filler(msgID{n.id, n.incarnation, count}, size-bodyHead)}))
	return true
}

// flows is the number of message flows for each sending node, including flow 0. Messages in different flows may
// overtake each other.
const flows = 4

// newMessage turns a Submit event into the node's next test message. It prepends an identifying
// header to the body and registers the message with the checker.
func (n *node) newMessage(ev *totem.Submit) *totem.Submit {
	n.count++
	id := msgID{n.id, n.incarnation, n.count}
	ev.Body = makeBody(id, len(n.c.check.sent), ev.Sync, ev.Body)
	n.c.check.submitted(id, ev)
	return ev
}

// maxActions limits the number of actions that one event may cause. The limit is large enough for a
// full send window, a full delivery queue and the retransmissions of a ring recovery.
const maxActions = 3 * 16384

// step passes an event to the node's Totem state machine and executes the resulting
// actions in order.
func (n *node) step(ev totem.Event) {
	c := n.c
	if c.trace != nil {
		n.tracef("%s", totem.EventString(ev))
	}
	n.c.cover.event(n.state, ev)
	actions := n.tape.Step(n.host.Now(), ev)
	n.vital = n.core.Vital(ev)
	if n.groups != nil {
		n.groups.votes.renewLease()
	}
	if c.digests {
		n.digests = append(n.digests, n.core.Digest())
	}
	c.check.expect("bounded work", len(actions) <= maxActions, "node %d: %d actions of %T", n.id, len(actions), ev)
	var later []totem.Event // the application's responses, which are processed after this step
	for _, a := range actions {
		c.acts++
		if c.trace != nil {
			n.tracef("  %v", a)
		}
		switch a := a.(type) {
		case *totem.Send:
			c.w.Mix(uint64(len(a.Packet))<<32 | uint64(n.id)<<8 | uint64(a.To))
			n.transmit(a)
		case *totem.SetTimer:
			n.gen[a.ID]++
			gen := n.gen[a.ID]
			id := a.ID
			n.host.After(a.After, func() {
				if n.gen[id] == gen {
					n.step(&totem.Timer{ID: id})
				}
			})
		case *totem.StopTimer:
			n.gen[a.ID]++
		case *totem.PersistRingSeq:
			n.persist(a.Seq)
		case *totem.Deliver:
			c.w.Mix(uint64(len(a.Body))<<16 | uint64(a.From))
			later = append(later, n.deliver(a)...)
		case *totem.ConfChange:
			c.w.Mix(a.Ring.Seq<<8 | uint64(a.Kind))
			c.check.checkConfChange(n.id, n.incarnation, a)
			c.check.expect("ring number durable", a.Ring.Seq <= n.disk, "node %d incarnation %d %v: durable is %x", n.id, n.incarnation, a, n.disk)
			if n.groups != nil && a.Kind == totem.Transitional {
				n.groups.transitional(a)
			}
			if a.Kind == totem.Regular {
				c.check.checkVersion(n, a)
				later = append(later[:0], n.onRegularConfig(a)...)
			}
		case *totem.Notice:
			n.c.cover.notice(a)
			if n.groups != nil && a.Name == "state_changed" && a.From == "operational" {
				n.groups.votes.lease.Part()
			}
		}
	}
	n.state = n.core.State()
	for _, ev := range later {
		n.step(ev)
	}
}

// persist simulates a disk write, which takes time and is lost in a crash. Writes
// complete in the order in which they were requested.
func (n *node) persist(seq uint64) {
	n.writes++
	n.diskFree = max(n.diskFree, n.c.w.Now()) + n.c.w.Between(0, n.c.diskDelay)
	n.host.After(n.diskFree-n.c.w.Now(), func() {
		n.disk = max(n.disk, seq)
		n.step(&totem.Persisted{Seq: seq})
	})
}

func (n *node) transmit(a *totem.Send) {
	n.c.watch.sent(n, a)
	if n.wire != nil {
		n.wire.send(a)
		return
	}
	for _, to := range n.c.nodes {
		if to != n && (a.To == 0 || a.To == to.id) {
			n.c.net.Send(n.index, to.index, a.Packet)
		}
	}
}

// onRegularConfig starts the application's synchronization after a configuration
// change.
func (n *node) onRegularConfig(a *totem.ConfChange) []totem.Event {
	n.since = n.c.w.Now()
	n.ring, n.membs = a.Ring, a.Members
	n.tellMembers()
	switch {
	case n.groups != nil:
		return n.groups.regular(a)
	case !n.c.cfg.HoldForSync:
		return nil
	}
	n.synced = map[messaging.NodeID]bool{}
	return []totem.Event{n.newMessage(&totem.Submit{Sync: true, Body: filler(msgID{}, 20)})}
}

// deliver passes a delivered message to the checker and the application. Once the sync messages of
// all members have arrived, it returns the event that ends the ring's synchronization.
func (n *node) deliver(a *totem.Deliver) []totem.Event {
	id, number, sync, ok := readBody(a.Body)
	n.c.check.checkDelivery(n.history, a, id, number, sync, ok)
	if n.groups != nil {
		return n.groups.deliver(a)
	}
	if !sync || n.synced == nil || a.Ring != n.ring {
		return nil
	}
	n.synced[a.From] = true
	if len(n.synced) < len(n.membs) {
		return nil
	}
	n.synced = nil
	return []totem.Event{&totem.SyncDone{}}
}

// isOneRing reports whether one ring contains all running nodes and no others.
func (c *cluster) isOneRing() bool {
	var first *node
	up := 0
	for _, n := range c.nodes {
		if !n.host.Up() {
			continue
		}
		up++
		if n.host.Paused() || n.state != totem.Operational {
			return false
		}
		if first == nil {
			first = n
		}
		if n.ring != first.ring {
			return false
		}
	}
	return first != nil && len(first.membs) == up
}
