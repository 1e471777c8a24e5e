// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/queue"
)

// agentMetadata describes the modeled agent. The parameter "name" identifies the service, a
// change of "size" needs a restart, and a change of "tune" needs only a reload.
const agentMetadata = `<resource-agent name="Service"><version>1.1</version><parameters>
<parameter name="name" reloadable="0"><content type="string"/></parameter>
<parameter name="size" reloadable="0"><content type="string"/></parameter>
<parameter name="tune" reloadable="1"><content type="string"/></parameter>
</parameters><actions><action name="reload-agent" timeout="20s"/></actions></resource-agent>`

// killGrace is how long the executor waits for an agent that it has killed.
const killGrace = 5 * time.Second

// A service is the actual state of one resource instance on a machine. The service exists from the
// moment a start action begins until a stop action succeeds.
type service struct {
	name     string // the name of the instance
	spec     *resource
	size     string // the value of "size" that the service was started with
	agent    string // the type of the agent that started the service; no other agent can see it
	started  bool   // the start has completed
	promoted bool   // set from the beginning of a promotion to the end of a demotion
	sick     bool   // the service runs, but its monitor fails
	dead     bool   // the service has crashed and has not been stopped or probed since

	stopping  bool // a stop has begun at least once
	demoting  bool // a demotion has begun since the last promotion
	forgotten bool // the start parameters may be unknown after a cleanup, a refresh or the loss of the journal
	arriving  bool // the node has not yet run a migrate_from with the service's parameters
	leaked    bool // a stop with the wrong parameters has left the service running
	waived    bool // the checkers let the cluster assume that the service has stopped

	tunings []string // each value of the parameter "tune" that a start, migration or reload has applied

	startedAt time.Duration // when the service started on this machine, or arrived there
	// startedElsewhere is set if another machine started the instance while this machine was fenced from shared
	// storage. promotedElsewhere is the same for a promotion.
	startedElsewhere, promotedElsewhere bool
}

func (s *service) active() bool  { return s != nil && !s.dead }
func (s *service) healthy() bool { return s.active() && s.started && !s.sick && !s.stopping }

// An agentFault is an injected fault that affects the next run of one action of a resource.
type agentFault struct {
	resource, action string
	on               *machine      // nil if the fault applies to any machine
	how              string        // "error", "timeout", "unkillable", or "degraded" for a monitor
	lasts            time.Duration // how long an unkillable agent keeps running after its timeout
}

// An agentRun is one run of a resource agent.
type agentRun struct {
	w          *world
	m          *machine
	id         queue.Run
	op         lrmd.Op
	spec       *resource // nil for fence devices and connections
	over       bool
	unkillable bool // the agent is in an uninterruptible sleep
	began      time.Duration
	done       func(lrmd.Result)
}

func (r *agentRun) begin() {
	w, op := r.w, r.op
	r.began = w.now
	if op.Agent.IsConnection() && r.failForDefect() {
		return
	}
	if op.Agent.IsConnection() {
		r.connect(w.now + op.Timeout)
		return
	}
	r.spec = w.cfg.resource(op.Resource)
	if r.spec != nil {
		r.op.Resource = r.spec.serviceName(op.Resource)
		op = r.op
	}
	takes := w.randomBetween(5*time.Millisecond, 50*time.Millisecond)
	if r.spec != nil && op.Interval == 0 {
		w.logf(r.m, "agent: %s of %s begins", op.Action, op.Resource)
		takes += r.spec.duration(op.Action)
		r.applyEarlyEffects()
	}
	r.checkReload()
	if r.failForDefect() {
		return
	}
	fault := r.takeFault()
	if fault.how == "" && takes > op.Timeout {
		fault.how = "timeout"
	}
	if fault.how == "unkillable" && op.Interval > 0 {
		fault.how = "timeout"
	}
	switch fault.how {
	case "":
		r.after(takes, func() { r.end(lrmd.Result{ExitCode: r.completeAction()}) })
	case "error":
		r.after(takes, func() {
			r.interrupt()
			r.end(lrmd.Result{ExitCode: outcome.GenericError})
		})
	case "degraded":
		r.after(takes, func() { r.end(lrmd.Result{ExitCode: outcome.Degraded}) })
	case "timeout":
		r.after(op.Timeout, func() {
			r.interrupt()
			r.end(lrmd.Result{ExitCode: outcome.GenericError, Status: lrmd.StatusTimeout})
		})
	default:
		r.hangInKernel(fault.lasts)
	}
}

// A defect is a permanent fault of one machine. Every run of one action of a resource fails there.
type defect struct {
	node, resource, action string
	code                   lrmd.ExitCode // the agent's exit code, or 0 if the agent times out
}

// failForDefect makes the run fail if a defect applies to it, and reports whether one does. The action has no effect,
// except that a failed start or promotion still has to be undone.
func (r *agentRun) failForDefect() bool {
	name, _, _ := strings.Cut(r.op.Resource, ":")
	at := r.m
	if guest := r.w.machine(name); guest != nil && guest.remote != nil && guest.remote.host != nil {
		at = guest.remote.host // a guest on a defective host is unreachable from every node
	}
	i := slices.IndexFunc(r.w.defects, func(d defect) bool {
		return d.node == at.name && d.resource == name && d.action == actionName(r.op)
	})
	if i < 0 {
		return false
	}
	res, takes := lrmd.Result{ExitCode: r.w.defects[i].code}, 20*time.Millisecond
	if res.ExitCode == outcome.OK {
		res, takes = lrmd.Result{ExitCode: outcome.GenericError, Status: lrmd.StatusTimeout}, r.op.Timeout
	}
	r.after(takes, func() {
		r.w.logf(r.m, "agent: %s of %s fails because of a defect", actionName(r.op), r.op.Resource)
		r.end(res)
	})
	return true
}

// hangInKernel models an agent in an uninterruptible sleep. The executor gives up on the agent after
// the timeout, but the agent wakes up later and still performs its action.
func (r *agentRun) hangInKernel(lasts time.Duration) {
	r.unkillable = true
	r.m.fencingStatus.inDoubt[r.op.Resource] = true
	r.after(r.op.Timeout+killGrace, func() {
		r.done(lrmd.Result{ExitCode: outcome.GenericError, Status: lrmd.StatusTimeout})
	})
	r.w.afterFault(r.op.Timeout+killGrace+lasts, r.m.untilPowerLoss(func() {
		if r.op.Action == "start" && r.m.services[r.op.Resource] == nil {
			r.applyEarlyEffects()
		}
		r.completeAction()
		r.unkillable = false
		r.exit()
		if e := r.m.executor; e.alive() {
			e.after(time.Second, func() { e.reap(r) })
		}
	}))
}

// after schedules f to run when the given delay has passed. The call to f is skipped if the agent is killed or the
// machine goes down during the delay.
func (r *agentRun) after(d time.Duration, f func()) {
	if r.op.Interval == 0 && r.spec != nil {
		r.w.busyUntil = max(r.w.busyUntil, r.w.now+d)
	}
	boots := r.m.boots
	r.w.after(d, func() {
		if !r.over && r.m.on && r.m.boots == boots {
			f()
		}
	})
}

func (r *agentRun) end(res lrmd.Result) {
	r.exit()
	r.done(res)
}

func (r *agentRun) exit() {
	r.over = true
	r.m.agents = slices.DeleteFunc(r.m.agents, func(o *agentRun) bool { return o == r })
}

func (r *agentRun) takeFault() agentFault {
	faults := r.w.agentFaults
	i := slices.IndexFunc(faults, func(f agentFault) bool {
		return r.spec != nil && f.resource == r.spec.name && f.action == actionName(r.op) && (f.on == nil || f.on == r.m)
	})
	if i < 0 {
		return agentFault{}
	}
	f := faults[i]
	r.w.agentFaults = slices.Delete(faults, i, i+1)
	r.w.noteNewWork()
	return f
}

// actionName returns the name of an operation's action. For a non-recurring monitor, it returns "probe".
func actionName(op lrmd.Op) string {
	if op.Action == "monitor" && op.Interval == 0 {
		return "probe"
	}
	return op.Action
}

// applyEarlyEffects simulates what an action does at its very beginning.
func (r *agentRun) applyEarlyEffects() {
	w, op := r.w, r.op
	s := r.m.services[op.Resource]
	switch op.Action {
	case "start":
		w.checkStart(r.m, r.spec, op.Resource)
		r.m.fencingStatus.needsTicket = r.m.fencingStatus.needsTicket || r.spec.line.text("ticket", "") == "fence"
		if s.active() && s.agent != op.Agent.Type {
			w.fail("G1", "started beside the service of its former agent", "%s on %s", s.name, r.m.name)
		}
		if !s.active() {
			r.m.services[op.Resource] = &service{
				name: op.Resource, spec: r.spec, size: op.Params["size"], agent: op.Agent.Type, startedAt: w.now,
			}
		}
	case "promote":
		if s.active() {
			w.checkPromote(r.m, s)
			s.promoted, s.demoting, s.promotedElsewhere = true, false, false
		}
	case "demote":
		if s.active() && s.promoted {
			w.checkStop(r.m, s, "demote")
			s.demoting = true
		}
	case "stop":
		if s.active() {
			w.checkStop(r.m, s, "stop")
			s.stopping = true
		}
	case "migrate_to":
		if r.spec != nil {
			w.onMigrationBegun(r)
		}
	}
	peer := w.machine(op.Params["CRM_meta_migrate_target"])
	if peer == r.m {
		peer = w.machine(op.Params["CRM_meta_migrate_source"])
	}
	w.trigger(moment{kind: actionName(op), node: r.m, peer: peer, resource: op.Resource})
}

// interrupt kills an agent in the middle of its action. A coin toss decides whether the action takes
// effect.
func (r *agentRun) interrupt() {
	if r.over || r.unkillable {
		return
	}
	r.exit()
	if r.spec == nil || r.op.Interval > 0 {
		return
	}
	r.m.fencingStatus.inDoubt[r.op.Resource] = true
	s := r.m.services[r.op.Resource]
	switch {
	case r.w.coin():
		r.completeAction()
	case r.op.Action == "start" && s != nil && !s.started:
		delete(r.m.services, r.op.Resource)
	case r.op.Action == "promote" && s != nil:
		s.promoted = false
	}
}

// completeAction applies the final effects of the action and returns the agent's exit code.
func (r *agentRun) completeAction() lrmd.ExitCode {
	if r.spec == nil {
		return r.completeDeviceAction()
	}
	s := r.m.services[r.op.Resource]
	switch r.op.Action {
	case "notify":
		return outcome.OK
	case "stop":
		r.stop(s)
		return outcome.OK
	case "monitor":
		return r.monitor(s)
	case "migrate_from":
		if r.spec.line.has("pull") && !s.active() {
			return r.migrateService(r.w.machine(r.op.Params["CRM_meta_migrate_source"]), r.m)
		}
	}
	if !s.active() {
		return outcome.NotRunning
	}
	switch r.op.Action {
	case "start":
		s.started, s.stopping = true, false
		r.spec.endedWithoutStop = false
		r.w.bootGuest(r.m, r.spec)
		r.setScore(s)
	case "demote":
		s.promoted = false
		// With on-fail=demote, a demotion makes a failed service healthy again. That policy is meant for failures
		// that a demotion repairs.
		s.sick = s.sick && r.spec.line.text("on-fail", "") != "demote"
	case "migrate_from":
		s.arriving = r.op.Params["size"] != s.size
	case "migrate_to":
		if !r.spec.line.has("pull") {
			return r.migrateService(r.m, r.w.machine(r.op.Params["CRM_meta_migrate_target"]))
		}
	}
	return outcome.OK
}

// completeDeviceAction simulates the agent of a fence device. Starting or stopping the device only
// changes a flag.
func (r *agentRun) completeDeviceAction() lrmd.ExitCode {
	switch name := r.op.Resource; {
	case r.op.Action == "start" || r.op.Action == "stop":
		r.m.holds[name] = r.op.Action == "start"
	case !r.m.holds[name]:
		return outcome.NotRunning
	}
	return outcome.OK
}

// The stop method simulates an agent's stop action. It stops the service only if the operation has the same parameters
// that the service was started with. With different parameters, the service keeps running, but the action still reports
// success, as many real agents do. There is one exception. If the node cannot know the original value of the parameter
// "size", for example after a cleanup, the stop works with any value of that parameter.
func (r *agentRun) stop(s *service) {
	if s == nil {
		return
	}
	params := r.op.Params
	isOther := params["name"] != r.spec.name && !r.spec.isContainer || r.op.Agent.Type != s.agent
	mayBeUnknown := s.forgotten || s.arriving && !r.w.cfg.isPinned() // A controller loses an arrival's parameters when it restarts.
	if s.active() && (isOther || params["size"] != s.size && !mayBeUnknown) {
		r.w.logf(r.m, "agent: the stop of %s has the wrong parameters and stops nothing", s.name)
		s.leaked, s.waived = true, false
		r.w.checkLeak(r.m, s)
		return
	}
	r.w.checkContainerStop(r.m, s)
	delete(r.m.services, s.name)
	r.w.haltGuest(r.m, r.spec)
}

func (r *agentRun) monitor(s *service) lrmd.ExitCode {
	if s != nil && s.dead && r.op.Interval == 0 {
		delete(r.m.services, s.name)
	}
	switch {
	case !s.active() || s.agent != r.op.Agent.Type:
		return outcome.NotRunning
	case s.sick && s.promoted:
		return outcome.FailedPromoted
	case s.sick:
		return outcome.GenericError
	}
	s.stopping = false
	r.setScore(s)
	switch degraded := r.spec.line.has("degraded"); {
	case s.promoted && degraded:
		return outcome.DegradedPromoted
	case s.promoted:
		return outcome.RunningPromoted
	case degraded:
		return outcome.Degraded
	}
	return outcome.OK
}

// migrateService moves a service from the source to the target of a live migration. As with a real
// hypervisor, the other machine must be up and reachable, but its cluster daemons need not be running.
func (r *agentRun) migrateService(source, target *machine) lrmd.ExitCode {
	peer := target
	if target == r.m {
		peer = source
	}
	if peer == nil || !peer.on || peer.bootedAt > r.began || peer.frozen > 0 || peer.side != r.m.side {
		return outcome.GenericError
	}
	s := source.services[r.op.Resource]
	if !s.active() || target.services[s.name].active() {
		return outcome.GenericError
	}
	delete(source.services, s.name)
	if r.began > target.storage.cutOffAt { // Nothing can stop a migration that was under way when its target was cut off.
		r.w.checkDisks(target, s.name)
	}
	r.w.checkArrival(target, s)
	s.startedAt = r.w.now
	s.arriving = target != r.m || r.op.Params["size"] != s.size
	target.services[s.name] = s
	target.fencingStatus.needsTicket = target.fencingStatus.needsTicket || r.spec.line.text("ticket", "") == "fence"
	if guest := r.w.machine(r.spec.guest); guest != nil && guest.remote.host == source {
		guest.remote.host = target
	}
	r.w.logf(target, "agent: %s has arrived", s.name)
	return outcome.OK
}

// setScore sets the promotion score of a promotable instance, unless the CIB already has that score.
func (r *agentRun) setScore(s *service) {
	via := r.m.managingNode()
	if r.spec.kind != "promotable" || via == nil || !via.procs[cibDaemon].running() {
		return
	}
	server := via.cib
	up := cib.AttrUpdate{Node: r.m.name, Name: "master-" + r.spec.id(), Value: "5"}
	if s.promoted {
		up.Value = "10"
	}
	if have := server.core.Attrs(up.Name, up.Node); len(have) != 1 || have[0].Value != up.Value {
		server.post(requestStream, func() { server.setAttr(up, func(cib.Result, error) {}) })
	}
}
