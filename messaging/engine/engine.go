// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"sync/atomic"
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

// A client ID has two parts. The lowest clientBits bits are a counter that is incremented for each new client. The
// higher bits hold the ring sequence number.
const clientBits = 12

// An Engine runs the messaging layer of one node.
type Engine struct {
	cfg        Config
	guard      *auth.Guard
	known      sourceFilter
	lock       engineLock
	keyReading chan struct{} // holds a value while the key file is being read
	done       chan struct{} // closed when Run returns
	stop       context.CancelFunc
	wg         sync.WaitGroup
	views      viewBox
	sendBudget *semaphore.Weighted // limits the total size of the messages in Engine.waiting
	seen       refusalLog
	// These fields measure the time spent encrypting and decrypting packets.
	sealing, opening timing
	packing          compression
	askToShutDown    atomic.Pointer[func(context.Context) error]

	// The remaining fields are guarded by the engine's lock (see engineLock).
	wire           transport.Wire
	core           *totem.Core
	tape           *tape.Tape
	groups         *tape.Groups
	votes          *tape.Votes
	links          *tape.Links
	timers         map[totem.TimerID]clock.Timer
	ticks          tickTimer
	window         clock.Timer // timer for last_man_standing_window
	peers          map[messaging.NodeID]*peer
	members        map[uint64]*member
	sessions       map[*Session]bool
	leavers        []*member // the members of sessions whose request to leave has not been delivered yet
	feeds          map[*ViewFeed]bool
	names          map[messaging.NodeID]string // the names that nodes report for themselves
	arrivals       map[messaging.NodeID]arrival
	nextID         uint64 // the last client ID that was assigned
	waiting        []submission
	waitingByFlow  map[uint64]int // the number of messages in waiting that belong to each flow
	joins          int            // number of group joins in Engine.waiting
	todo           []totem.Event
	stepping       bool
	now            time.Duration // when the engine began to process the current event
	pendingWakeups []*eventQueue // queues whose readers have not been woken yet
	fan            []target      // destinations for packets to all nodes, cached for the current step
	fanVital       bool          // the destinations in Engine.fan were computed for sending on all links
	one            []target      // reusable buffer for the paths to one node
	out            []transport.Datagram
	arena          []byte // backing memory for the encrypted packets in out
	vital          bool   // send the current event's packets on all links, to avoid loss
	beatBuf        []byte
	ringMTU        int    // the current size limit of ring packets
	partID         uint32 // ID of the last packet that was split into parts
	ringSave       ringSave
	ring           messaging.RingID
	ringSet        []messaging.NodeID
	protocol       protocol.Version // the protocol version of the current ring
	// countedRing identifies the last ring for which quorum was calculated. countedSet lists that ring's members.
	countedRing messaging.RingID
	countedSet  []messaging.NodeID
	pendingOps  map[uint64]chan error // operations whose callers are waiting for the result
	nextAsk     uint64
	reload      reloadState
	stats       engineCounters
	traffic     trafficStats
	cleared     map[string]uint64 // the counters' values at the time they were last cleared
	schedMisses []schedMiss       // scheduling delays of this process, newest first
	fatalErr    error             // a fatal error, which makes Run return

	connections    map[*Connection]bool
	lastConnection uint64                  // the number of the last connection
	observers      map[*cmap.Observer]bool // the observers of the statistics
	reportedLinks  map[linkID]uint64       // the states of the links as the observers know them

	refusals    refusals
	arbitration arbitration
	rejections  syncRejections
	detection   detection
}

// A peer is another node, either from the nodelist or discovered by multicast.
type peer struct {
	counts [maxLinks]linkCounters
	addrs  map[int]netip.AddrPort
	limit  [maxLinks]int // largest UDP payload on each link, or 0 if unlimited
	faults [maxLinks]linkFault
	pauses pauseRecord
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

// engineCounters holds the engine's own statistics.
type engineCounters struct {
	delivered, cutOff, protests, linkDown uint64
	refused                               uint64 // rejected sync messages
	tokenLost, membershipChanges          uint64
	late                                  time.Duration
	closed                                uint64 // connections and group memberships that have ended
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
		cfg: cfg, lock: newEngineLock(), done: make(chan struct{}), sendBudget: semaphore.NewWeighted(maxWaiting),
		timers: map[totem.TimerID]clock.Timer{}, peers: map[messaging.NodeID]*peer{},
		keyReading:    make(chan struct{}, 1),
		members:       map[uint64]*member{},
		sessions:      map[*Session]bool{},
		feeds:         map[*ViewFeed]bool{},
		connections:   map[*Connection]bool{},
		observers:     map[*cmap.Observer]bool{},
		waitingByFlow: map[uint64]int{},
		names:         map[messaging.NodeID]string{cfg.Self: cfg.Name},
		arrivals:      map[messaging.NodeID]arrival{},
		pendingOps:    map[uint64]chan error{},
		cleared:       map[string]uint64{},
		rejections:    syncRejections{known: map[messaging.NodeID]bool{}},
	}
	e.views.init()
	e.detection.init()
	e.traffic.gaps.Clear(cfg.Clock.Now())
	e.packing.packer.Store(cfg.Packer)
	e.ringMTU = cfg.Totem.MTU
	e.known.present.Store(sourcesOf(&cfg))
	var err error
	guardConfig := auth.Config{
		Self:   cfg.Self,
		Key:    cfg.Key,
		Rand:   cfg.Rand,
		Known:  e.known.allow,
		Speaks: cfg.Totem.Speaks,
	}
	if e.guard, err = auth.NewGuard(guardConfig); err != nil {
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
	e.publishView()
	e.setCmapUint("config.reload_in_progress", 8, 0)
	e.setCmapUint("config.totemconfig_reload_in_progress", 8, 0)
	e.publishServices()
	e.publishTriggers()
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
	q, notes := cfg.quorumConfig().Normalize()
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
	e.reload = reloadState{core: t.Reload(reload.New(cfg.Self, cfg.Digest)), apply: make(chan struct{}, 1)}
	return nil
}

// maxPeers limits the number of peers that are discovered without a nodelist.
const maxPeers = 384

func (e *Engine) addPeer(id messaging.NodeID, addrs map[int]netip.Addr) *peer {
	p := &peer{addrs: map[int]netip.AddrPort{}}
	e.fan = e.fan[:0]
	e.setPeerAddresses(id, p, addrs)
	e.peers[id] = p
	return p
}

// setPeerAddresses records a peer's address on each link. It skips links that are not configured on
// this node.
func (e *Engine) setPeerAddresses(id messaging.NodeID, p *peer, addrs map[int]netip.Addr) {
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
	defer e.dumpOnFailure()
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
	e.keepPortsIfUseful()
	e.announce("notice", "MAIN", "Corosync Cluster Engine ('%s'): started and ready to provide service.", e.cfg.Version)
	e.wg.Add(1)
	go e.reserveRingNumbers(saved)
	e.runArbiter(ctx)
	e.now = e.cfg.Clock.Now()
	e.tick()
	e.scheduleTick()
	e.serve(ctx)
	if e.fatalErr == nil {
		e.announce("notice", "MAIN", "Node was shut down by a signal")
		e.now = e.cfg.Clock.Now()
		e.step(&totem.Leave{})
		e.keepPorts(false)
	}
	return e.fatalErr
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
			case <-e.lock.in:
			}
		}
	}()
	if err := e.wire.Close(); err != nil {
		e.cfg.Log.Warn("cannot close the sockets", "error", err)
	}
	close(gone)
	e.ticks.timer.Stop()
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
		wants   []helloRequest // peers whose hello packets must be answered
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
	helloRequest struct {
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
	if e.links.IsTickDue(e.now) {
		e.tick()
	}
	switch ev := ev.(type) {
	case *rxBatch:
		e.handleBatch(ev)
	case timerFired:
		e.step(&totem.Timer{ID: ev.id})
	case ticked:
		e.ticks.at = 0 // the timer is no longer running
	case refused:
		e.onPeerRefused(ev)
	case rejected:
		e.recordLinkFault(ev.link, ev.src, ev.cause)
	case tooBig:
		e.onPacketTooBig(ev)
	case otherKey:
		e.onUnknownKey(ev.id)
	case noProtocol:
		e.excludeIncompatible(ev.node)
	case func():
		ev()
		e.step(nil)
	}
	e.scheduleTick()
}

// maxTodo limits the memory that the event queue Engine.todo keeps between steps. If the queue's capacity exceeds
// maxTodo events, the queue's slice is released instead of being reused.
const maxTodo = 4096

// step passes an event to the Totem state machine, executes the resulting actions, and then sends
// the queued packets. If the event is nil, step only does the work that is already queued.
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
				e.handleTotemAction(a)
			}
		}
		if cap(e.todo) > maxTodo {
			e.todo = nil
		}
		e.todo = e.todo[:0]
		if !e.submitNextWaiting() {
			break
		}
	}
	e.wakeReaders()
	e.flush()
	e.stepping = false
}

// submitNextWaiting passes the oldest waiting message to the ring if the ring's queue has
// room, and reports whether it passed a message.
func (e *Engine) submitNextWaiting() bool {
	if len(e.waiting) == 0 || e.groups.Syncing() || !e.core.Room(len(e.waiting[0].body)) {
		return false
	}
	s := e.waiting[0]
	e.waiting[0] = submission{}
	e.waiting = e.waiting[1:]
	if len(e.waiting) == 0 {
		e.waiting = nil
	}
	if e.waitingByFlow[s.flow()]--; e.waitingByFlow[s.flow()] == 0 {
		delete(e.waitingByFlow, s.flow())
	}
	e.submitToRing(&s)
	return true
}

// submit passes a message to the ring, or queues it until there is room.
func (e *Engine) submit(s submission) {
	flow := s.flow()
	if len(e.waiting) > 0 && e.waitingByFlow[flow] == 0 && !e.groups.Syncing() && e.core.Quick(flow, len(s.body)) {
		e.submitToRing(&s)
		return
	}
	e.waitingByFlow[flow]++
	e.waiting = append(e.waiting, s)
}

func (e *Engine) submitToRing(s *submission) {
	if s.release != nil {
		s.release()
	}
	e.todo = append(e.todo, &totem.Submit{Body: s.body, Flow: s.flow()})
}

// A submission is a message that is waiting for room in the ring's send queue.
type submission struct {
	body    []byte
	from    *member // nil if the engine itself sent the message
	release func()
}

// operationFlow is the flow of the engine's own messages. It lets changes to quorum overtake the bulk data of
// applications. The value is even, so it differs from every result of [flowOf].
const operationFlow = 2

// flow returns the [totem.Submit] flow of the message.
func (s *submission) flow() uint64 {
	if s.from == nil {
		return operationFlow
	}
	return s.from.flow
}

// fail records a fatal error, which stops the engine.
func (e *Engine) fail(err error) {
	e.fatalErr = errors.Join(e.fatalErr, err)
}

func (e *Engine) announce(level, subsys, format string, args ...any) {
	if e.cfg.Announce != nil {
		e.cfg.Announce(Announcement{Level: level, Subsys: subsys, Text: fmt.Sprintf(format, args...)})
	}
}
