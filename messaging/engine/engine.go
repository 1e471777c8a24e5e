// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/auth"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/cpg"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/protocol"
	"github.com/quorate/quorate/messaging/quorum"
	"github.com/quorate/quorate/messaging/recorder"
	"github.com/quorate/quorate/messaging/recorder/tape"
	"github.com/quorate/quorate/messaging/reload"
	"github.com/quorate/quorate/messaging/totem"
	"github.com/quorate/quorate/messaging/transport"
)

// clientBits is how many low bits of a client ID serve as a counter of clients. The higher
// bits hold the ring sequence number.
const clientBits = 12

// An Engine runs the messaging layer of one node.
type Engine struct {
	cfg   Config
	guard *auth.Guard
	known knownSource
	turn  turn
	done  chan struct{} // closed when Run returns
	stop  context.CancelFunc
	wg    sync.WaitGroup
	views viewBox
	room  *semaphore.Weighted // limits the total size of the messages in Engine.waiting
	seen  refusalLog
	// These fields measure the time spent encrypting and decrypting packets.
	sealing, opening timing
	packing          packing

	// The remaining fields are guarded by the engine's lock (see the turn type).
	wire     transport.Wire
	core     *totem.Core
	tape     *tape.Tape
	groups   *tape.Groups
	votes    *tape.Votes
	links    *tape.Links
	timers   map[totem.TimerID]clock.Timer
	window   clock.Timer // timer for last_man_standing_window
	peers    map[messaging.NodeID]*peer
	members  map[uint64]*member
	names    map[messaging.NodeID]string // the names that nodes report for themselves
	nextID   uint64                      // the last client ID that was assigned
	waiting  []submission
	joins    int // number of group joins in Engine.waiting
	todo     []totem.Event
	stepping bool
	now      time.Duration // when the engine began to process the current event
	fresh    []*eventQueue // queues whose readers have not been woken yet
	fan      []target      // recipients of broadcasts in the current step
	fanVital bool          // Engine.fan was computed for packets that go out on all links
	one      []target      // reusable buffer for the paths to one node
	out      []transport.Datagram
	arena    []byte // backing memory for the encrypted packets in out
	vital    bool   // the current event's packets are sent on all links to avoid loss
	beatBuf  []byte
	ringMTU  int    // the current size limit of ring packets
	partID   uint32 // ID of the last packet that was split into parts
	ringSave ringSave
	ring     messaging.RingID
	ringSet  []messaging.NodeID
	protocol protocol.Version // the protocol version of the current ring
	// Field counted identifies the last ring for which quorum was calculated. The
	// countedSet field lists the members of that ring.
	counted    messaging.RingID
	countedSet []messaging.NodeID
	asked      map[uint64]chan error // operations whose callers are waiting for the result
	nextAsk    uint64
	reload     reloading
	stats      counters
	traffic    traffic
	cleared    map[string]uint64 // the counters' values at the time they were last cleared
	missed     []missed          // scheduling delays of this process, newest first
	trouble    error             // a fatal error, which makes Run return

	arbitration arbitration
	unfit       unfitness
}

// A peer is another node, either from the nodelist or discovered by multicast.
type peer struct {
	counts [maxLinks]linkCounters
	addrs  map[int]netip.AddrPort
	limit  [maxLinks]int // largest UDP payload on each link, or 0 if unlimited
	parts  assembly
	hellos int           // number of hellos sent in the current period
	since  time.Duration // start of the current period
}

// A target is a peer's address on one link.
type target struct {
	peer *peer
	link int
	to   netip.AddrPort
}

// The counters type holds the engine's own statistics.
type counters struct {
	delivered, cutOff, protests, linkDown uint64
	refused                               uint64 // rejected sync messages
	tokenLost, membershipChanges          uint64
	late                                  time.Duration
	closed                                uint64 // group memberships that have ended
}

// New creates an engine. Call [Engine.Run] to start it.
func New(cfg Config) (*Engine, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	if cfg.Cmap == nil {
		cfg.Cmap = cmap.New()
	}
	e := &Engine{
		cfg: cfg, turn: newTurn(), done: make(chan struct{}), room: semaphore.NewWeighted(maxWaiting),
		timers: map[totem.TimerID]clock.Timer{}, peers: map[messaging.NodeID]*peer{},
		members: map[uint64]*member{}, names: map[messaging.NodeID]string{cfg.Self: cfg.Name}, asked: map[uint64]chan error{}, cleared: map[string]uint64{},
		unfit: unfitness{known: map[messaging.NodeID]bool{}},
	}
	e.views.init()
	e.traffic.gaps.Clear(cfg.Clock.Now())
	e.packing.packer.Store(cfg.Packer)
	e.ringMTU = cfg.Totem.MTU
	e.known.present.Store(sourcesOf(&cfg))
	var err error
	if e.guard, err = auth.NewGuard(auth.Config{Self: cfg.Self, Key: cfg.Key, Rand: cfg.Rand, Known: e.known.allow, Speaks: cfg.Totem.Speaks}); err != nil {
		return nil, err
	}
	if err := e.makeCores(); err != nil {
		return nil, err
	}
	for _, n := range cfg.Nodes {
		if n.ID != cfg.Self {
			e.addPeer(n.ID, n.Addrs)
		}
	}
	e.publish()
	e.setCmapUint("config.reload_in_progress", 8, 0)
	e.setCmapUint("config.totemconfig_reload_in_progress", 8, 0)
	e.listServices()
	e.listTriggers()
	return e, nil
}

// makeCores creates the protocol state machines and the flight recorder.
func (e *Engine) makeCores() error {
	cfg := &e.cfg
	ring, err := totem.New(cfg.Totem)
	if err != nil {
		return err
	}
	links, err := link.New(cfg.linkConfig())
	if err != nil {
		return err
	}
	q, notes := cfg.Quorum.Normalize()
	for _, n := range notes {
		cfg.Log.Warn("quorum options changed", "reason", n)
	}
	votes, err := quorum.New(q)
	if err != nil {
		return err
	}
	var rec *recorder.Recorder
	if cfg.Recorder >= 0 {
		rec = recorder.New(cfg.Recorder)
	}
	t := tape.New(rec, func() time.Duration { return e.now }, ring)
	e.core, e.tape, e.groups, e.votes, e.links = ring, t, t.Groups(cpg.New(cfg.Self)), t.Votes(votes), t.Links(links)
	e.arbitration.lease = t.Lease(quorum.NewLease(cfg.Lease, cfg.Clock.Now()))
	e.reload = reloading{core: t.Reload(reload.New(cfg.Self, cfg.Digest)), apply: make(chan struct{}, 1)}
	return nil
}

// maxPeers limits the number of peers that are discovered without a nodelist.
const maxPeers = 384

func (e *Engine) addPeer(id messaging.NodeID, addrs map[int]netip.Addr) *peer {
	p := &peer{addrs: map[int]netip.AddrPort{}}
	e.fan = e.fan[:0]
	e.address(id, p, addrs)
	e.peers[id] = p
	return p
}

// address records a peer's addresses on the links that this node has.
func (e *Engine) address(id messaging.NodeID, p *peer, addrs map[int]netip.Addr) {
	for _, l := range e.cfg.Links {
		if a, ok := addrs[l.Number]; ok {
			p.addrs[l.Number] = netip.AddrPortFrom(a, l.Port)
			e.links.Add(id, l.Number)
		}
	}
}

// Run runs the protocol until ctx is canceled or [Bus.Shutdown] is called, and then leaves
// the ring.
func (e *Engine) Run(ctx context.Context) error {
	defer e.wg.Wait()
	ctx, e.stop = context.WithCancel(ctx)
	defer e.stop()
	defer close(e.done)
	defer e.endMembers()
	defer e.dumpTrouble()
	saved, err := e.cfg.Ring.Load()
	if err != nil {
		return err
	}
	// Derive client IDs from the saved ring number. Each start of the daemon increases
	// that number, so client IDs are never reused after a restart.
	e.nextID = saved << clientBits
	if e.wire, err = e.cfg.Wire(e); err != nil {
		return err
	}
	defer e.closeWire()
	e.announce("notice", "MAIN", "Corosync Cluster Engine ('%s'): started and ready to provide service.", e.cfg.Version)
	e.wg.Add(1)
	go e.reserve(saved)
	e.runArbiter(ctx)
	e.tick()
	e.serve(ctx)
	if e.trouble == nil {
		e.announce("notice", "MAIN", "Node was shut down by a signal")
		e.now = e.cfg.Clock.Now()
		e.step(&totem.Leave{})
	}
	return e.trouble
}

// closeWire closes the sockets. It drains the event channel meanwhile, because the
// sockets' goroutines may be blocked on it.
func (e *Engine) closeWire() {
	gone := make(chan struct{})
	go func() {
		for {
			select {
			case <-gone:
				return
			case <-e.turn.in:
			}
		}
	}()
	if err := e.wire.Close(); err != nil {
		e.cfg.Log.Warn("cannot close the sockets", "error", err)
	}
	close(gone)
	for _, t := range e.timers {
		t.Stop()
	}
}

// Done returns a channel that is closed when the engine has stopped.
func (e *Engine) Done() <-chan struct{} { return e.done }

// These are the engine's event types. A func() can also be posted as an event.
type (
	rxBatch struct {
		packets []rxPacket
		wants   []wanted // hellos to answer
	}
	rxPacket struct {
		recv totem.Recv
		link int
		src  netip.AddrPort
		kind auth.Kind
		// group is true if the packet arrived by multicast.
		group bool
		// newBoot is true if the sender has restarted since its previous packet.
		newBoot bool
	}
	wanted struct {
		peer messaging.NodeID
		link int
		src  netip.AddrPort
	}
	refused struct {
		link int
		dst  netip.Addr
	}
	tooBig struct {
		link int
		dst  netip.Addr
		size int
	}
	// otherKey reports a packet that was encrypted with an unknown key.
	otherKey struct{ id uint64 }
	// noProtocol reports a node that has no protocol version in common with this one.
	noProtocol struct{ node messaging.NodeID }
	timerFired struct{ id totem.TimerID }
	ticked     struct{}
)

func (e *Engine) handle(ev any) {
	e.now = e.cfg.Clock.Now()
	switch ev := ev.(type) {
	case *rxBatch:
		e.received(ev)
	case timerFired:
		e.step(&totem.Timer{ID: ev.id})
	case ticked:
		e.tick()
	case refused:
		e.peerRefused(ev)
	case tooBig:
		e.peerTooBig(ev)
	case otherKey:
		e.missedKey(ev.id)
	case noProtocol:
		e.keepApart(ev.node)
	case func():
		ev()
		e.step(nil)
	}
}

// maxTodo is the largest capacity of the todo slice that is kept for the next step.
const maxTodo = 4096

// step passes an event, which may be nil, to the Totem state machine. It executes all
// resulting actions and then sends the queued packets.
func (e *Engine) step(ev totem.Event) {
	if ev != nil {
		e.todo = append(e.todo, ev)
	}
	if e.stepping {
		return
	}
	e.stepping = true
	for {
		for i := 0; i < len(e.todo); i++ { // executing an action may append to todo
			next := e.todo[i]
			e.todo[i] = nil
			actions := e.stepCore(next)
			e.vital = e.core.Vital(next)
			for _, a := range actions {
				e.act(a)
			}
		}
		if cap(e.todo) > maxTodo {
			e.todo = nil
		}
		e.todo = e.todo[:0]
		if !e.feed() {
			break
		}
	}
	e.wakeReaders()
	e.flush()
	e.stepping = false
}

// feed passes the oldest waiting message to the ring if the ring's queue has room, and
// reports whether it passed a message.
func (e *Engine) feed() bool {
	if len(e.waiting) == 0 || e.groups.Syncing() || !e.core.Room(len(e.waiting[0].body)) {
		return false
	}
	s := e.waiting[0]
	e.waiting[0] = submission{}
	e.waiting = e.waiting[1:]
	if len(e.waiting) == 0 {
		e.waiting = nil
	}
	if s.from != nil {
		s.from.waiting--
	}
	e.hand(&s)
	return true
}

// submit passes a member's message to the ring, or queues it until there is room.
func (e *Engine) submit(s submission) {
	if len(e.waiting) > 0 && s.from.waiting == 0 && !e.groups.Syncing() && e.core.Quick(s.from.id, len(s.body)) {
		e.hand(&s)
		return
	}
	s.from.waiting++
	e.waiting = append(e.waiting, s)
}

func (e *Engine) hand(s *submission) {
	if s.release != nil {
		s.release()
	}
	ev := &totem.Submit{Body: s.body}
	if s.from != nil {
		ev.Flow = s.from.id
	}
	e.todo = append(e.todo, ev)
}

// A submission is a message that is waiting for room in the ring's send queue.
type submission struct {
	body    []byte
	from    *member // nil if the engine itself sent the message
	release func()
}

// fail records a fatal error, which stops the engine.
func (e *Engine) fail(err error) {
	e.trouble = errors.Join(e.trouble, err)
}

func (e *Engine) announce(level, subsys, format string, args ...any) {
	if e.cfg.Announce != nil {
		e.cfg.Announce(Announcement{Level: level, Subsys: subsys, Text: fmt.Sprintf(format, args...)})
	}
}
