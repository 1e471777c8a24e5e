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
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/certificate"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/transition/graph"
	"github.com/quorate/quorate/transition/machine"
)

// A cluster is a simulation that runs the real code of the controller, the scheduler and the transition engine.
// The ring, the CIB and the agents are simulated. A single random seed determines the whole run.
type cluster struct {
	t       *testing.T
	seed    uint64
	rng     *rand.Rand
	now     time.Duration
	queue   eventQueue
	seq     int
	nodes   []*simNode
	remotes []*simNode
	// writesBlockedUntil is the time until which CIB writes are blocked. This simulates a broken
	// ring whose members have not noticed the break yet.
	writesBlockedUntil time.Duration
	// While ringWaits is set, membership changes are postponed. This simulates a ring that is waiting for a dead
	// messaging daemon, until either the daemon returns or a timeout expires.
	ringWaits bool
	postponed []func()
	missed    bool        // a member has missed a message from its group
	part      map[int]int // node index → partition
	twoNode   bool        // a single node of a two-node cluster has quorum
	ring      uint64
	client    uint64
	config    string
	log       []string
	check     checker
	// editView changes each quorum view before a controller receives it. It may be nil.
	editView viewEdit
	// onAgent, if set, is called before an agent begins an action.
	onAgent func(n *simNode, op lrmd.Op)
	// fenceOK reports whether fencing a target succeeds.
	fenceOK func(target string) bool
	fenced  map[string]int
	// The field fenceRuns holds every request to run a fence device.
	fenceRuns []step.RunFence
	// fenceAnswerDelay is the delay between a fence device's action and its answer.
	fenceAnswerDelay time.Duration
	reboots          bool // fenced machines reboot soon
	bootIDs          bool // nodes report boot IDs; false imitates a shared kernel
	resets           int  // the number of machines that have reset themselves
	// If devicesLie is set, the fence devices report success without acting. The device named by
	// deadDevice always times out.
	devicesLie     bool
	withoutDisks   string // the node that cannot read its poison pills
	deadDevice     string
	falseSuccessAt time.Duration // when a device last reported a false success
	settled        bool          // stops the periodic configuration changes
	schedule       func(root *etree.Element, now time.Time) (*graph.Graph, pengine.Reply)
	failures       map[string]int           // "RSC ACTION NODE" → exit code
	slow           map[string]time.Duration // "RSC ACTION" → how long it takes
	// writeTakes maps the name of a node to the duration of each CIB write on that node. It lists only the nodes that
	// write more slowly than usual.
	writeTakes map[string]time.Duration
	// dropMessage reports whether to drop a message on its way to a node.
	dropMessage func(from, to *simNode, m *wire.Message) bool
	// dropWrite decides whether to drop a CIB write and report its outcome as unknown.
	dropWrite func(n *simNode, req cib.Request) bool
	// dropReply decides whether to apply a CIB write but drop its reply.
	dropReply   func() bool
	graphs      int
	faultyPlans bool               // the test corrupts the graphs, so executors may refuse to start resources
	grounds     []certificate.Kind // the kinds of evidence in the certificate of the last start
	sentAlerts  []string           // the alerts that were sent, each with its sender
	change      change             // the last CIB change, cached
	series      operation.Series
	// schedulerDelay is the extra time that each scheduler run takes.
	schedulerDelay time.Duration
	// failingMonitors holds the running resources whose monitors fail.
	failingMonitors map[string]bool
	// hangs is the set of operations that never finish. Each key has the form "RSC ACTION NODE".
	hangs map[string]bool
	// The following fields are used by the test's checks. The fenceCauseAt map records when there was last a reason
	// to fence each node.
	checksFencingCauses bool // a fencing without a cause fails the test
	fenceCauseAt        map[string]time.Duration
	causeLoggedAt       map[string]time.Duration // when a log last named a cause for fencing each node
	since               map[string]time.Duration // when each temporary violation began
	checksInvariants    bool                     // the invariants are checked
	orders              []order
	verbose             bool
	record              bool // every action of the controllers is logged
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
	c            *cluster
	i            int
	id           messaging.NodeID
	name         string
	up           bool          // the machine runs
	crm          bool          // the node's controller is running
	gen          int           // counts the machine's boots
	crmGen       int           // counts the controller's restarts
	bootAge      time.Duration // the machine's uptime as passed to a starting controller, or 0
	core         *Core
	member       messaging.MemberID
	knows        []messaging.MemberID // the group members that the controller has been told of
	ringMates    map[int]ringMate     // the members of the node's ring, by index
	unusedGen    int                  // equal to gen while no controller has run since the boot
	inGroup      bool
	noBus        bool     // the node's messaging daemon is down
	held         []func() // writes that wait for the messaging daemon
	root         *etree.Element
	table        attrs.Table
	lrm          *simLRM
	m            *machine.Machine
	mGen         int
	timers       map[string]int
	last         map[string]time.Duration
	ids          int
	exited       error
	waits        string // what the node's shutdown is waiting for, as last reported
	replies      map[step.Token]error
	far          *remoteState // set for a remote node
	lease        step.Lease   // the watchdog lease, saved for the node's next controller
	leaseGen     int          // the boot during which the lease was saved
	feeds        int          // how many times the watchdog was fed
	noWatchdog   bool
	slowWatchdog bool // feeding the watchdog succeeds, but the answer comes too late
	sbd          simMailbox
	sessions     map[step.Machine]*session

	announceJoin func() // if set, replaces the usual announcement of the next join
}

var epoch = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

func newCluster(t *testing.T, seed uint64, n int, config string) *cluster {
	c := &cluster{
		t: t, seed: seed, rng: rand.New(rand.NewPCG(seed, 1)), part: map[int]int{}, config: config,
		fenceOK: func(string) bool { return true }, fenced: map[string]int{}, failures: map[string]int{},
		slow: map[string]time.Duration{}, writeTakes: map[string]time.Duration{},
		check: newChecker(), failingMonitors: map[string]bool{}, hangs: map[string]bool{}, fenceCauseAt: map[string]time.Duration{},
		causeLoggedAt: map[string]time.Duration{}, since: map[string]time.Duration{}, verbose: *simSeed != 0,
	}
	c.schedule, c.bootIDs = runScheduler, seed%7 != 3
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

// runFor advances the simulated time.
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

// showCIB logs the DC's CIB if the test runs a single seed.
func (c *cluster) showCIB() {
	if d := c.dc(); d != nil && *simSeed != 0 {
		c.tracef("%s", document.Format(d.root))
	}
}

func (c *cluster) jitter(most time.Duration) time.Duration {
	return time.Duration(c.rng.Int64N(int64(most) + 1))
}

// The following methods boot and crash the simulated machines.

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
	n.crm, n.unusedGen = true, -1
	n.crmGen++
	n.timers, n.last = map[string]int{}, map[string]time.Duration{}
	n.m, n.inGroup, n.exited = nil, false, nil
	n.replies, n.sessions = map[step.Token]error{}, map[step.Machine]*session{}
	n.member = messaging.MemberID{}
	cfg := view.DefaultConfig(n.id, n.name, func() string {
		n.ids++
		return fmt.Sprintf("%08d-0000-4000-8000-%04d%08d", n.i+1, n.crmGen, n.ids)
	})
	cfg.Cluster, cfg.BootAge = "sim", n.bootAge
	if n.c.bootIDs {
		cfg.BootID = fmt.Sprintf("%s-boot-%d", n.name, n.gen)
	}
	if n.leaseGen == n.gen {
		cfg.Lease = n.lease
	}
	n.core = New(cfg, n.c.time())
	n.handleEvent(step.Quorum{View: n.c.view(n)})
	n.handleEvent(step.LRMSnapshot{Snapshot: n.lrm.snapshot()})
	n.handleEvent(step.CIBSnapshot{Root: n.root, Version: operation.VersionOf(n.root)})
}

func (c *cluster) time() step.Time { return step.Time{Mono: c.now, Wall: epoch.Add(c.now)} }

// handleEvent passes one event to the controller and executes the resulting actions.
func (n *simNode) handleEvent(ev step.Event) {
	if !n.up || !n.crm {
		return
	}
	for _, e := range n.core.Step(n.c.time(), ev) {
		if n.c.record {
			n.c.tracef("%s: %s", n.name, describeAction(e))
		}
		n.executeAction(e)
	}
}

// describeAction returns a deterministic description of an action.
func describeAction(a step.Action) string {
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

// deliverLater delivers an event to the controller after a delay. Events on the same
// channel stay in order.
func (n *simNode) deliverLater(channel string, d time.Duration, ev step.Event) {
	if n.far != nil {
		n.forward(d, ev)
		return
	}
	n.deliverLaterIf(channel, d, func() bool { return true }, ev)
}

func (n *simNode) deliverLaterIf(channel string, d time.Duration, still func() bool, ev step.Event) {
	if !n.crm {
		return
	}
	gen, crm := n.gen, n.crmGen
	at := max(n.c.now+d, n.last[channel])
	n.last[channel] = at
	n.c.after(at-n.c.now, func() {
		if n.gen == gen && n.crmGen == crm && still() {
			n.handleEvent(ev)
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
	c.noteFencingCause(n.name)
	n.up, n.crm, n.inGroup = false, false, false
	n.gen++
	c.check.died(n.name)
	c.crashGuests(n)
	c.after(time.Second, c.membership)
}

// killCRM kills only the controller. Its supervisor restarts it after the given delay.
func (c *cluster) killCRM(i int, back time.Duration) {
	n := c.nodes[i]
	if !n.up || !n.crm {
		return
	}
	c.tracef("controller of %s killed", n.name)
	c.noteFencingCause(n.name)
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

// causeLifetime is how long an event, such as a failed stop, remains a valid reason to fence a node in the simulation.
// The period is long enough for failed attempts and busy devices.
const causeLifetime = 3 * time.Minute

// noteFencingCause records a cause for fencing a node.
func (c *cluster) noteFencingCause(node string) { c.fenceCauseAt[node] = c.now }

// The following methods let tests query the cluster's state.

func (c *cluster) dc() *simNode {
	for _, n := range c.nodes {
		if n.up && n.crm && n.core.dc != nil {
			return n
		}
	}
	return nil
}

// isIdle reports whether every DC is idle.
func (c *cluster) isIdle() bool {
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
