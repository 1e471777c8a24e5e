// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/replica"
	"github.com/quorate/quorate/crmd/core"
	"github.com/quorate/quorate/crmd/local"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/messaging"
)

// These constants model the timing of package crmd/engine.
const (
	pingEvery    = 2 * time.Second
	pingTimeout  = 4 * time.Second
	flushTimeout = 5 * time.Second // how long a leaving controller waits for its queued writes
)

// A controller is a simulated controller daemon. It runs the real state machine of crmd/core, but
// replaces the I/O code of package crmd/engine with a model.
type controller struct {
	*process
	core     *core.Core // nil until the messaging daemon has answered
	member   *member
	leaving  bool
	said     statements
	timers   map[string]*timer
	writer   writer
	jobs     map[jobKey][]job
	sessions map[step.Machine]*session
	replies  map[step.Token]func(error)
	queries  map[step.Token]bool // the unanswered queries for evidence
	calls    step.Token
	patches  patch.Series
	// cancelCompute ends the scheduler run in progress.
	cancelCompute func()
	run           *transitionRun
}

type timer struct{ at time.Duration }

func startController(p *process) *controller {
	c := &controller{
		process:  p,
		timers:   map[string]*timer{},
		jobs:     map[jobKey][]job{},
		sessions: map[step.Machine]*session{},
		replies:  map[step.Token]func(error){},
		queries:  map[step.Token]bool{},
		calls:    1 << 40,
	}
	c.writer = writer{c: c, run: p.w.newID()}
	p.m.controllerBoot = p.m.bootID()
	c.connect(messagingDaemon, 0, func() {
		cfg := view.DefaultConfig(c.m.id, c.m.name, c.w.newID)
		cfg.Cluster = "stack"
		cfg.BootID, cfg.Lease = c.m.bootID(), c.m.lease
		if c.m.name == c.w.cfg.line.text("start-standby", "") && c.m.startStateDoneAt != c.m.bootID() {
			cfg.StartStandby = "on"
		}
		decode(c.m.memory, &cfg.Memory)
		decode(c.m.disk.terms, &cfg.Terms)
		c.core = core.New(cfg, c.time())
		c.deliver(quorumStream, c.w.cfg.ringTimeouts())
		c.watchQuorum()
		c.watchCIB()
		c.watchExecutor()
		for _, name := range step.Daemons() {
			c.ping(name, false)
		}
	})
	return c
}

func (c *controller) time() step.Time { return step.Time{Mono: c.w.now, Wall: c.m.wall()} }

// connect waits until the given daemon is running on the controller's node, and then calls the function "then".
func (c *controller) connect(d daemon, attempt int, then func()) {
	if !c.m.procs[d].running() {
		c.retry(attempt, func() { c.connect(d, attempt+1, then) })
		return
	}
	then()
}

func (c *controller) watchQuorum() {
	c.connect(messagingDaemon, 0, func() {
		b := c.m.bus
		b.watch(c.process, func(v messaging.QuorumView) { c.step(step.Quorum{View: v}) })
		c.watchSilence(b)
		b.onExit(func() { c.retry(0, c.watchQuorum) })
	})
}

// watchCIB subscribes the controller to CIB changes. The replica's XML trees are never modified, so
// the controller can use them without copying.
func (c *controller) watchCIB() {
	c.connect(cibDaemon, 0, func() {
		s := c.m.cib
		s.watcher = func(p *replica.Publish) {
			version := operation.VersionOf(p.New)
			if p.Whole {
				c.deliver(cibStream, step.CIBSnapshot{Root: p.New, Version: version})
			} else if diff := c.patches.Make(p.Old, p.New); diff != nil {
				c.deliver(cibStream, step.CIBChanged{Root: p.New, Version: version, Patch: diff})
			}
		}
		s.watcher(&replica.Publish{New: s.core.Root(), Whole: true})
		s.onExit(func() {
			c.deliver(cibStream, step.CIBLost{})
			c.retry(0, c.watchCIB)
		})
	})
}

func (c *controller) watchExecutor() {
	c.connect(executorDaemon, 0, func() {
		e := c.m.executor
		c.deliverSnapshot(step.LRMSnapshot{Snapshot: e.snapshot()})
		e.watcher = func(ev lrmd.Event) { c.deliverFrom(0, ev) }
		e.onExit(func() {
			c.deliver(resultStream, step.LRMLost{})
			c.retry(0, c.watchExecutor)
		})
	})
}

// deliverSnapshot passes an executor's snapshot to the controller. As in the real daemon, later replies cannot overtake
// the snapshot.
func (c *controller) deliverSnapshot(ev step.LRMSnapshot) {
	c.deliver(resultStream, ev)
	c.last[answerStream] = max(c.last[answerStream], c.last[resultStream])
}

// deliverFrom passes a result or an update from an executor to the controller.
func (c *controller) deliverFrom(on step.Machine, ev lrmd.Event) {
	if ev.Update != nil {
		c.deliver(resultStream, step.Holds{On: on, Update: *ev.Update})
		return
	}
	c.deliver(resultStream, step.LRMResult{On: on, Result: *ev.Result})
}

// ping polls a local daemon periodically, and tells the controller when the daemon stops or resumes
// answering.
func (c *controller) ping(name step.Daemon, lost bool) {
	d := daemon(slices.Index(daemonNames, string(name)))
	judge := func() {
		answers := c.m.procs[d].running()
		switch {
		case !answers && !lost:
			c.step(step.DaemonLost{Daemon: name})
		case answers && lost:
			c.step(step.DaemonBack{Daemon: name})
		}
		c.ping(name, !answers)
	}
	interval := pingEvery
	if !lost && (name == step.SchedulerDaemon || name == step.TransitionDaemon) {
		interval *= 2
	}
	c.after(interval, func() {
		if p := c.m.procs[d]; p.alive() && !p.running() {
			c.after(pingTimeout, judge)
			return
		}
		judge()
	})
}

func (c *controller) joinGroup() {
	c.connect(messagingDaemon, 0, func() {
		m := &member{
			client:  c.process,
			group:   controllerGroup,
			changed: func(change *messaging.ConfigChange) { c.step(step.ConfigChange{Change: change}) },
			deliver: func(from messaging.MemberID, body []byte) {
				msg, err := wire.Decode(body)
				must(err)
				c.step(step.Message{From: from, Msg: msg})
			},
		}
		c.post(groupStream, func() {
			c.member = m
			c.step(step.GroupJoined{Self: m.id})
		})
		c.m.bus.join(m, func() {
			c.member = nil
			if !c.leaving {
				c.step(step.GroupLost{})
			}
		})
		c.w.trigger(moment{kind: "join", node: c.m})
	})
}

// deliver passes an event to the controller after the usual delay of a connection.
func (c *controller) deliver(s stream, ev step.Event) { c.post(s, func() { c.step(ev) }) }

func (c *controller) step(ev step.Event) {
	for _, a := range c.core.Step(c.time(), ev) {
		if c.dead {
			return
		}
		if !c.actOnRollCall(a) {
			c.act(a)
		}
	}
}

// callAPI sends a client request to the controller, and passes the reply to the "done" callback.
func (c *controller) callAPI(call func(step.Token) step.Event, done func(error)) {
	c.calls++
	c.replies[c.calls] = done
	c.deliver(requestStream, call(c.calls))
}

func (c *controller) shutDown() {
	c.callAPI(func(t step.Token) step.Event { return step.Shutdown{Token: t} }, func(error) {})
}

func (c *controller) act(a step.Action) {
	switch a := a.(type) {
	case step.JoinGroup:
		c.joinGroup()
	case step.LeaveGroup:
		c.leaving = true
		c.m.guard.release(a)
		if a.Disarm {
			c.disarm()
		}
		c.leave(a, c.w.now+flushTimeout)
	case step.Send:
		if c.member != nil {
			body, err := wire.Encode(a.Msg)
			must(err)
			c.member.multicast(body)
		}
	case step.Write, step.Attr:
		c.writer.add(a)
	case step.SetTimer:
		c.setTimer(a)
	case step.StopTimer:
		delete(c.timers, a.Name)
	case step.Reply:
		if done := c.replies[a.Token]; done != nil {
			delete(c.replies, a.Token)
			done(a.Err)
		}
	case step.Log:
		c.noteLog(a)
		if c.w.isTraced() {
			c.w.logf(c.m, "crmd: %s %v", a.Msg, a.Attrs)
		}
	case step.StateChanged:
		if c.w.isTraced() {
			c.w.logf(c.m, "crmd: %s -> %s (%s)", a.From, a.To, a.Cause)
		}
	case step.Panic:
		c.w.checkReset(c.m)
		c.w.record.noteFenced(c.m)
		c.m.reset("its controller reset it")
	case step.Exit:
		c.w.noteFencingCause(c.m, "its controller gave up")
		c.end(a.Err)
	case step.StartStateDone:
		c.m.startStateDoneAt = c.m.bootID()
	case step.Alert:
		env := a.Call.Env
		c.w.logf(c.m, "alert: %s of %s: %s", env["CRM_alert_kind"], env["CRM_alert_node"], env["CRM_alert_task"]+env["CRM_alert_attribute_name"])
	case step.RunEnded, step.Note, step.Draining:
	default:
		c.delegateAction(a)
	}
}

// delegateAction executes those actions of the controller that involve another daemon or a fence device.
func (c *controller) delegateAction(a step.Action) {
	switch a := a.(type) {
	case step.Compute:
		c.compute(a)
	case step.StopCompute:
		if c.cancelCompute != nil {
			c.cancelCompute()
		}
	case step.Begin:
		c.begin(a)
	case step.Confirm, step.Abort:
		c.run.forward(a)
	case step.Attach:
		c.attach(a)
	case step.Detach:
		c.w.recovery.noteEndOf(c.sessions[a.On])
		delete(c.sessions, a.On)
	case step.Execute:
		c.execute(a)
	case step.CancelOp:
		c.cancelOp(a)
	case step.ForgetRsc:
		c.forget(a)
	case step.Metadata:
		c.metadata(a)
	case step.RunFence:
		c.stopAllQueries()
		c.runFence(a)
	case step.AskEvidence:
		c.askEvidence(a)
	case step.StopAsking:
		c.stopAsking(a.Token)
	case step.ReportGone:
		c.reportGone(a.Evidence)
	case step.AnnounceFencing: // The simulated ring has neither closed ports nor a quorum lease.
	case step.QueryFenceTarget: // A simulated device without a host list controls every node.
	case step.DescribeFence:
		c.deliver(answerStream, c.describe(a.Agent))
	case step.CheckFence:
		c.deliver(answerStream, step.FenceChecked{Err: c.checkDevice(c.w.cfg.device(a.Device.ID))})
	case step.CheckAccess:
		c.checkAccess(a)
	case step.Vouch:
		c.vouch(a)
	case step.Feed:
		c.feed(a)
	default:
		panic(unmodeled(a))
	}
}

func (c *controller) setTimer(a step.SetTimer) {
	if t := c.timers[a.Name]; t != nil && t.at == a.At {
		return
	}
	t := &timer{a.At}
	c.timers[a.Name] = t
	c.after(a.At-c.w.now, func() {
		if c.timers[a.Name] == t {
			delete(c.timers, a.Name)
			c.step(step.TimerFired{Name: a.Name})
		}
	})
}

func (c *controller) feed(a step.Feed) {
	switch b := c.m.bus; {
	case c.leaving:
	case c.pathFault("watchdog") != "":
		c.deliver(answerStream, step.Fed{Timeout: a.Timeout, Err: errors.New("there is no watchdog device")})
	case a.IfQuorate && (!b.running() || !b.quorate()):
	case !c.m.procs[executorDaemon].running():
		if st := &c.m.fencingStatus; !st.armed {
			st.leftUnarmed = true
		}
		c.deliver(answerStream, step.Fed{Timeout: a.Timeout, Err: errUnavailable})
	default:
		c.m.lease = a.Lease
		c.m.feedWatchdog(a.Timeout)
		c.deliver(answerStream, step.Fed{Timeout: a.Timeout, Name: "/dev/watchdog"})
	}
}

// disarm stops the watchdog of a node that is leaving the cluster. As in crmd/engine, the controller does not wait
// for its queued CIB writes before it disarms the watchdog.
func (c *controller) disarm() {
	if c.m.procs[executorDaemon].running() {
		c.m.lease = step.Lease{}
		c.m.feedWatchdog(0)
	}
}

// leave shuts the controller down. It waits for queued CIB writes, clears the executor's history,
// leaves the process group and exits.
func (c *controller) leave(a step.LeaveGroup, deadline time.Duration) {
	if c.writer.busy && c.w.now < deadline {
		c.after(5*time.Millisecond, func() { c.leave(a, deadline) })
		return
	}
	c.after(c.w.randomBetween(time.Millisecond, 5*time.Millisecond), func() {
		if c.m.procs[executorDaemon].running() {
			c.m.executor.forget("")
		}
		if c.member != nil {
			c.member.leave(messaging.ReasonLeave)
		}
		c.end(a.Err)
	})
}

// end terminates the controller process. If the controller exits with an error, the simulated service manager restarts
// it. The exception is a controller that exits because its node has been fenced.
func (c *controller) end(err error) {
	c.w.logf(c.m, "crmd exits: %v", err)
	c.exit()
	if c.m.stopping || err == nil || errors.Is(err, local.ErrFenced) {
		c.m.startStateDoneAt = ""
	}
	switch {
	case c.m.stopping:
		c.m.stopDaemons()
	case err != nil && !errors.Is(err, local.ErrFenced):
		c.m.startLater(controllerDaemon, restartDelay)
	}
}
