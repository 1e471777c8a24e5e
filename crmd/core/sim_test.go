// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"container/heap"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/lrmd/certificate"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/transition/graph"
	"github.com/quorate/quorate/transition/machine"
)

// A cluster is N whole controllers with simulated rings, CIBs, executors, policy
// engines and real transition machines, driven from one seed.
type cluster struct {
	t       *testing.T
	seed    uint64
	rng     *rand.Rand
	now     time.Duration
	queue   eventQueue
	seq     int
	nodes   []*simNode
	remotes []*simNode
	// stalls is until when no write gets through, because the ring is broken and nobody knows yet.
	stalls time.Duration
	// ringWaits: no ring forms before a member whose daemon died is back or given up.
	ringWaits bool
	postponed []func()
	missed    bool        // a message has not reached a member of its sender's group
	part      map[int]int // node index → partition
	ring      uint64
	client    uint64
	config    string
	log       []string
	check     checker
	// fenceOK tells whether a fence device works.
	fenceOK func(target string) bool
	fenced  map[string]int
	// fenceRuns are the actions that devices were asked for.
	fenceRuns []step.RunFence
	// fenceLate is how long after its effect a fence device answers.
	fenceLate time.Duration
	reboots   bool // a machine that was fenced boots again soon
	bootIDs   bool // nodes report boot IDs, as they do unless they are of an older release or share a kernel
	resets    int  // machines that reset themselves
	// spares tells that fence devices say they worked, and did not; deadDevice is one
	// that never answers in time.
	spares     bool
	deadDevice string
	lied       time.Duration // when a device did last
	settled    bool          // nobody changes the configuration any more
	schedule   func(root *etree.Element, now time.Time) (*graph.Graph, pengine.Reply)
	failures   map[string]int           // "RSC ACTION NODE" → exit code
	slow       map[string]time.Duration // "RSC ACTION" → how long it takes
	// writeTakes is how long changes of the CIB take that a node asks for, where
	// it is more than usual.
	writeTakes map[string]time.Duration
	// lose tells whether a message does not reach a node.
	lose func(from, to *simNode, m *wire.Message) bool
	// uncertain reports whether a write is lost and its outcome unknown.
	uncertain func(n *simNode, req cib.Request) bool
	// unanswered reports whether a write counts and its answer is lost.
	unanswered func() bool
	graphs     int
	misplans   bool               // so that executors are right to refuse starts
	grounds    []certificate.Kind // of the last start
	told       []string           // what alert agents were told, each with the node that did
	change     change             // the last one of a CIB
	series     operation.Series
	// computing is how long the policy engine takes over the usual.
	computing time.Duration
	// sick are resources whose monitors fail though they run.
	sick map[string]bool
	// hangs are operations on nodes that never end: "RSC ACTION NODE".
	hangs map[string]bool
	// reasons is when something last happened to a node for which it may be fenced.
	judged  bool // a fencing without a reason is a fault
	reasons map[string]time.Duration
	named   map[string]time.Duration // when a log last said why a node is to be fenced
	since   map[string]time.Duration // when things began that must not last
	lawful  bool                     // the laws are checked
	orders  []order
	verbose bool
	record  bool // the log has all that the controllers do
}

type simEvent struct {
	at  time.Duration
	seq int
	f   func()
}

type eventQueue []simEvent

func (q eventQueue) Len() int { return len(q) }
func (q eventQueue) Less(i, j int) bool {
	return q[i].at < q[j].at || (q[i].at == q[j].at && q[i].seq < q[j].seq)
}
func (q eventQueue) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *eventQueue) Push(x any)   { *q = append(*q, x.(simEvent)) }
func (q *eventQueue) Pop() any {
	old := *q
	e := old[len(old)-1]
	*q = old[:len(old)-1]
	return e
}

type simNode struct {
	c          *cluster
	i          int
	id         messaging.NodeID
	name       string
	up         bool // the machine runs
	crm        bool // its controller runs
	gen        int  // of the machine
	crmGen     int  // of the controller
	core       *Core
	member     messaging.MemberID
	knows      []messaging.MemberID // the members that it was told of
	inGroup    bool
	noBus      bool     // its messaging daemon is gone
	held       []func() // writes that wait for it
	root       *etree.Element
	table      attrs.Table
	lrm        *simLRM
	m          *machine.Machine
	mGen       int
	timers     map[string]int
	last       map[string]time.Duration
	ids        int
	exited     error
	waits      string // for what, as it said last while it was to stop
	replies    map[step.Token]error
	far        *farSide // of a remote node
	feeds      int      // of its watchdog
	noWatchdog bool
	sbd        simMailbox
	sessions   map[step.Machine]*session
}

var epoch = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

func newCluster(t *testing.T, seed uint64, n int, config string) *cluster {
	c := &cluster{
		t: t, seed: seed, rng: rand.New(rand.NewPCG(seed, 1)), part: map[int]int{}, config: config,
		fenceOK: func(string) bool { return true }, fenced: map[string]int{}, failures: map[string]int{}, slow: map[string]time.Duration{}, writeTakes: map[string]time.Duration{},
		check: newChecker(), sick: map[string]bool{}, hangs: map[string]bool{}, reasons: map[string]time.Duration{},
		named: map[string]time.Duration{}, since: map[string]time.Duration{}, verbose: *simSeed != 0,
	}
	c.schedule, c.bootIDs = decide, seed%7 != 3
	for i := range n {
		c.nodes = append(c.nodes, &simNode{c: c, i: i, id: messaging.NodeID(i + 1), name: fmt.Sprintf("node%d", i+1)})
	}
	return c
}

func (c *cluster) after(d time.Duration, f func()) {
	c.seq++
	heap.Push(&c.queue, simEvent{c.now + d, c.seq, f})
}

func (c *cluster) tracef(format string, args ...any) {
	line := fmt.Sprintf("%10.3f ", c.now.Seconds()) + fmt.Sprintf(format, args...)
	c.log = append(c.log, line)
	if c.verbose {
		c.t.Log(line)
	}
}

// runFor lets virtual time pass.
func (c *cluster) runFor(d time.Duration) {
	until := c.now + d
	for len(c.queue) > 0 && c.queue[0].at <= until {
		e := heap.Pop(&c.queue).(simEvent)
		c.now = e.at
		e.f()
		if c.check.violation != "" {
			c.fatalf("%s", c.check.violation)
		}
	}
	c.now = until
}

func (c *cluster) fatalf(format string, args ...any) {
	c.t.Helper()
	tail := c.log
	if len(tail) > 250 {
		tail = tail[len(tail)-250:]
	}
	c.t.Fatalf("seed %d: %s\n%s", c.seed, fmt.Sprintf(format, args...), strings.Join(tail, "\n"))
}

// waitFor runs until the condition holds.
func (c *cluster) waitFor(what string, limit time.Duration, cond func() bool) time.Duration {
	c.t.Helper()
	from := c.now
	for c.now-from < limit {
		if cond() {
			return c.now - from
		}
		c.runFor(5 * time.Millisecond)
	}
	for _, n := range c.nodes {
		if n.up && n.crm {
			c.tracef("%s: %s", n.name, n.core.State())
			if n.core.dc != nil {
				c.tracef("its dc waits: %s", n.core.dc.Waits())
			}
		}
	}
	c.showCIB()
	c.fatalf("%s: not within %v", what, limit)
	return 0
}

// showCIB puts the DC's document into the log of a seed that runs alone.
func (c *cluster) showCIB() {
	if d := c.dc(); d != nil && *simSeed != 0 {
		c.tracef("%s", document.Format(d.root))
	}
}

func (c *cluster) jitter(most time.Duration) time.Duration {
	return time.Duration(c.rng.Int64N(int64(most) + 1))
}

// --- machines

func (c *cluster) boot(i int) {
	n := c.nodes[i]
	n.up = true
	n.gen++
	n.root, n.table = nil, attrs.Table{}
	for _, o := range c.nodes {
		if o != n && o.up && o.root != nil && c.part[o.i] == c.part[i] {
			n.root, n.table = o.root, o.table
		}
	}
	if n.root == nil {
		n.root = document.Empty("pacemaker-3.9")
		conf, err := document.Parse([]byte(c.config))
		if err != nil {
			c.t.Fatal(err)
		}
		n.root.RemoveChild(document.Child(n.root, "configuration"))
		n.root.InsertChildAt(0, conf)
	}
	n.lrm = newSimLRM(n)
	c.tracef("%s boots", n.name)
	n.startCRM()
	c.membership()
}

func (n *simNode) startCRM() {
	n.crm = true
	n.crmGen++
	n.timers, n.last = map[string]int{}, map[string]time.Duration{}
	n.m, n.inGroup, n.exited = nil, false, nil
	n.replies, n.sessions = map[step.Token]error{}, map[step.Machine]*session{}
	n.member = messaging.MemberID{}
	cfg := view.DefaultConfig(n.id, n.name, func() string {
		n.ids++
		return fmt.Sprintf("%08d-0000-4000-8000-%04d%08d", n.i+1, n.crmGen, n.ids)
	})
	cfg.Cluster = "sim"
	if n.c.bootIDs {
		cfg.BootID = fmt.Sprintf("%s-boot-%d", n.name, n.gen)
	}
	n.core = New(cfg, n.c.time())
	n.do(step.Quorum{View: n.c.view(n)})
	n.do(step.LRMSnapshot{Snapshot: n.lrm.snapshot()})
	n.do(step.CIBSnapshot{Root: n.root, Version: operation.VersionOf(n.root)})
}

func (c *cluster) time() step.Time { return step.Time{Mono: c.now, Wall: epoch.Add(c.now)} }

// do hands one event to the controller and carries out what it asks for.
func (n *simNode) do(ev step.Event) {
	if !n.up || !n.crm {
		return
	}
	for _, e := range n.core.Step(n.c.time(), ev) {
		if n.c.record {
			n.c.tracef("%s: %s", n.name, wordsOf(e))
		}
		n.effect(e)
	}
}

// wordsOf describes an action, the same way each time.
func wordsOf(a step.Action) string {
	switch a := a.(type) {
	case step.Write:
		return fmt.Sprintf("%T %d %s %s %s", a, a.Token, a.Req.Op, a.Req.XPath, a.Req.Data)
	case step.Attr:
		return fmt.Sprintf("%T %d %+v", a, a.Token, a.Up)
	case step.SetTimer:
		return fmt.Sprintf("%T %+v", a, a)
	case step.Send:
		b, err := wire.Encode(a.Msg)
		return fmt.Sprintf("%T %q %v", a, b, err)
	}
	return fmt.Sprintf("%T", a)
}

// later delivers to the controller after a while, in order for each channel.
func (n *simNode) later(channel string, d time.Duration, ev step.Event) {
	if n.far != nil {
		n.forward(d, ev)
		return
	}
	n.laterIf(channel, d, func() bool { return true }, ev)
}

func (n *simNode) laterIf(channel string, d time.Duration, still func() bool, ev step.Event) {
	if !n.crm {
		return
	}
	gen, crm := n.gen, n.crmGen
	at := max(n.c.now+d, n.last[channel])
	n.last[channel] = at
	n.c.after(at-n.c.now, func() {
		if n.gen == gen && n.crmGen == crm && still() {
			n.do(ev)
		}
	})
}

// crash stops the machine at once.
func (c *cluster) crash(i int) {
	n := c.nodes[i]
	if !n.up {
		return
	}
	c.tracef("%s crashes", n.name)
	c.blame(n.name)
	n.up, n.crm, n.inGroup = false, false, false
	n.gen++
	c.check.died(n.name)
	c.guestsDie(n)
	c.after(time.Second, c.membership)
}

// killCRM ends the controller alone; its supervisor starts it again after a
// while.
func (c *cluster) killCRM(i int, back time.Duration) {
	n := c.nodes[i]
	if !n.up || !n.crm {
		return
	}
	c.tracef("controller of %s killed", n.name)
	c.blame(n.name)
	was := n.member
	n.crm, n.inGroup = false, false
	n.crmGen++
	c.groupChange([]messaging.MemberChange{{Member: was, Reason: messaging.ReasonProcDown}}, c.part[i])
	gen := n.gen
	c.after(back, func() {
		if n.gen == gen && !n.crm {
			n.startCRM()
		}
	})
}

// reasonLasts is how long after its cause a fencing may come: attempts fail, and
// devices wait for each other.
const reasonLasts = 3 * time.Minute

// blame notes a reason to fence a node.
func (c *cluster) blame(node string) { c.reasons[node] = c.now }

// --- what tests ask

func (c *cluster) dc() *simNode {
	for _, n := range c.nodes {
		if n.up && n.crm && n.core.dc != nil {
			return n
		}
	}
	return nil
}

// idle tells whether each partition with a DC has nothing left to do.
func (c *cluster) idle() bool {
	for _, n := range c.nodes {
		if !n.up || !n.crm {
			continue
		}
		if s := n.core.State(); s != fsa.Idle && s != fsa.NotDC {
			return false
		}
		if n.core.dc != nil && !n.core.Status().Idle {
			return false
		}
	}
	return c.dc() != nil
}

func (c *cluster) runningOn(rsc string) string {
	return strings.Join(c.check.where(rsc), ",")
}
