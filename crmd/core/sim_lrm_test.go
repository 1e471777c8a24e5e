// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/queue"
)

const dummyMetadata = `<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="Dummy"><version>1.1</version><parameters>
<parameter name="state" reloadable="0"><content type="string"/></parameter>
<parameter name="fake" reloadable="1"><content type="string"/></parameter>
</parameters><actions><action name="reload-agent" timeout="20s"/></actions></resource-agent>`

// simLRM simulates an executor. It uses the executor's real operation queue, but its agents are fakes whose
// actions take simulated time.
type simLRM struct {
	n        *simNode
	boot     string
	life     int // counts the executor's restarts
	core     *queue.Core
	runs     map[queue.Run]lrmd.Op
	tick     time.Duration // the time of the latest tick that the queue requested
	active   map[string]bool
	promoted map[string]bool
	diskless map[string]bool // resources whose disks a fence device has cut off
	// The field "last" holds each resource's most recently finished action. It covers only the current boot of the
	// machine. A probe is recorded only if it is the resource's first action.
	last map[string]string
	// intercept, if set, is called for each request before the executor sees it. If intercept returns true, the
	// executor does not process the request.
	intercept func(step.Execute) bool
}

func newSimLRM(n *simNode) *simLRM {
	l := &simLRM{n: n, active: map[string]bool{}, promoted: map[string]bool{}, last: map[string]string{}}
	l.begin(queue.Saved{})
	return l
}

// begin starts a new executor, which restores its state from the given journal. No controller is watching the new
// executor yet.
func (l *simLRM) begin(journal queue.Saved) {
	l.life++
	l.boot = fmt.Sprintf("%s.%d.%d", l.n.name, l.n.gen, l.life)
	l.core, l.runs, l.tick = queue.New(queue.DefaultConfig(2)), map[queue.Run]lrmd.Op{}, 0
	l.apply(slices.DeleteFunc(l.core.Restore(l.n.c.now, l.n.c.time().Wall, journal), func(o queue.Output) bool {
		_, report := o.(queue.Report)
		return report
	}))
}

func (l *simLRM) snapshot() lrmd.Snapshot {
	s := l.core.Snapshot()
	s.Boot = l.boot
	return s
}

func (l *simLRM) execute(op lrmd.Op) int {
	l.n.c.checkMayRequest(l, op)
	call, out, err := l.core.Submit(l.n.c.now, op)
	if err != nil {
		l.n.c.fatalf("%s: %v", l.n.name, err)
	}
	l.apply(out)
	return call
}

func (l *simLRM) cancel(rsc, action string, every time.Duration) bool {
	known, out := l.core.Cancel(l.n.c.now, queue.Key{Resource: rsc, Action: action, Interval: every})
	l.apply(out)
	return known
}

func (l *simLRM) forget(a step.ForgetRsc) {
	if a.Disown {
		l.apply(l.core.Disown(l.n.c.now, a.Resource))
		return
	}
	l.apply(l.core.Forget(l.n.c.now, a.Resource))
}

// whileAlive wraps f so that it does nothing once this executor has died.
func (l *simLRM) whileAlive(f func()) func() {
	gen, life := l.n.gen, l.life
	return func() {
		if l.n.gen == gen && l.life == life {
			f()
		}
	}
}

func (l *simLRM) apply(out []queue.Output) {
	c := l.n.c
	for _, o := range out {
		switch o := o.(type) {
		case queue.Start:
			l.run(o.Run, o.Op)
		case queue.Kill:
			c.after(c.jitter(5*time.Millisecond), l.whileAlive(func() { l.finish(o.Run, lrmd.Result{Status: lrmd.StatusCancelled}) }))
		case queue.Report:
			l.n.deliverLater("lrm", 0, step.LRMResult{Result: o.Result})
		}
	}
	if at, ok := l.core.Next(); ok && at != l.tick {
		l.tick = at
		c.after(at-c.now, l.whileAlive(func() { l.apply(l.core.Tick(c.now)) }))
	}
}

func (l *simLRM) finish(run queue.Run, res lrmd.Result) {
	delete(l.runs, run)
	l.apply(l.core.Finished(l.n.c.now, run, res))
}

// run executes one action. A resource counts as active from the beginning of its start until
// the end of its stop.
func (l *simLRM) run(run queue.Run, op lrmd.Op) {
	c, n := l.n.c, l.n
	c.checkMayRun(l, op)
	if c.onAgent != nil {
		c.onAgent(n, op)
	}
	l.runs[run] = op
	started := c.now
	rc, forced := c.failures[op.Resource+" "+op.Action+" "+n.name]
	if !c.acceptsCertificate(op, n.name) {
		rc, forced = 1, true
	}
	switch {
	case forced || op.Agent.IsConnection():
	case op.Action == "start" || op.Action == "migrate_from":
		c.tracef("%s starts %s", n.name, op.Resource)
		c.check.start(op.Resource, n.name)
	case op.Action == "promote":
		c.tracef("%s promotes %s", n.name, op.Resource)
		c.check.start(promotedOf(op.Resource), n.name)
	}
	takes := 10*time.Millisecond + c.jitter(40*time.Millisecond)
	if d, slow := c.slow[op.Resource+" "+op.Action]; slow {
		takes = d
	}
	status := lrmd.StatusDone
	if c.hangs[op.Resource+" "+op.Action+" "+n.name] || takes > op.Timeout {
		takes, status = op.Timeout, lrmd.StatusTimeout
	}
	l.finishAfter(op, takes, l.whileAlive(func() {
		switch _, runs := l.runs[run]; {
		case !runs: // The agent was killed.
			return
		case status == lrmd.StatusTimeout:
			rc = 1
			if op.Action != "stop" && c.rng.IntN(2) == 0 {
				l.simulateAgent(op) // The agent did its work before it hung.
			}
		case !forced:
			rc = l.simulateAgent(op)
		}
		l.finish(run, lrmd.Result{
			ExitCode: lrmd.ExitCode(rc), Status: status, Started: epoch.Add(started), Ended: epoch.Add(c.now), Ran: c.now - started,
		})
	}))
}

// promotedOf returns the name under which the simulation's checker tracks the promoted role of a resource.
func promotedOf(rsc string) string { return rsc + " promoted" }

// simulateAgent simulates the resource agent and returns its exit code.
func (l *simLRM) simulateAgent(op lrmd.Op) int {
	if op.Agent.IsConnection() {
		return l.connect(op)
	}
	l.powerGuest(op)
	rsc := op.Resource
	if op.Action != "notify" && (op.Action != "monitor" || l.last[rsc] == "") {
		l.last[rsc] = op.Action
	}
	switch op.Action {
	case "start", "migrate_from":
		l.active[rsc] = true
	case "stop", "migrate_to":
		if l.active[rsc] {
			l.n.c.tracef("%s stopped %s", l.n.name, rsc)
		}
		l.end(rsc)
	case "promote", "demote":
		if l.promoted[rsc] = op.Action == "promote" && l.active[rsc]; !l.promoted[rsc] {
			l.n.c.check.stop(promotedOf(rsc), l.n.name)
		}
		if !l.active[rsc] {
			return 7
		}
	case "monitor":
		return l.monitor(op)
	}
	return 0
}

func (l *simLRM) end(rsc string) {
	delete(l.active, rsc)
	delete(l.promoted, rsc)
	delete(l.diskless, rsc)
	l.n.c.check.stop(rsc, l.n.name)
	l.n.c.check.stop(promotedOf(rsc), l.n.name)
}

func (l *simLRM) monitor(op lrmd.Op) int {
	switch {
	case !l.active[op.Resource]:
		if op.Interval == 0 { // A probe shows that an interrupted start has left nothing running.
			l.n.c.check.stop(op.Resource, l.n.name)
		}
		return 7
	case l.n.c.failingMonitors[op.Resource], l.diskless[op.Resource] && op.Interval > 0:
		return 1
	}
	if op.Params["CRM_meta_promoted_max"] != "" {
		score := cib.AttrUpdate{Node: l.n.name, Name: "master-" + op.Resource, Value: map[bool]string{false: "5", true: "10"}[l.promoted[op.Resource]]}
		l.n.write(0, func(o *simNode) (cib.Version, error) { return o.attr(score) })
	}
	if l.promoted[op.Resource] {
		return 8
	}
	return 0
}

// restartCleanly simulates a clean restart of the executor, which loses its history.
func (l *simLRM) restartCleanly() { l.begin(l.core.Left()) }

// restart kills and restarts the executor. Running operations are lost, whether or not they took effect. Recurring
// operations continue.
func (l *simLRM) restart() {
	c := l.n.c
	c.tracef("executor of %s restarts, %d in flight", l.n.name, len(l.runs))
	for _, run := range slices.Sorted(maps.Keys(l.runs)) {
		op := l.runs[run]
		if _, forced := c.failures[op.Resource+" "+op.Action+" "+l.n.name]; !forced && c.rng.IntN(2) == 0 {
			l.simulateAgent(op)
		}
	}
	l.begin(l.core.Saved())
	l.n.deliverLater("lrm", 100*time.Millisecond, step.LRMSnapshot{Snapshot: l.snapshot()})
}

// A checker observes the simulated cluster from outside. It knows on which nodes each resource is really active,
// and records a violation if a resource is active twice.
type checker struct {
	active    map[string]map[string]bool // resource → nodes
	violation string
	starts    int
}

func newChecker() checker { return checker{active: map[string]map[string]bool{}} }

func (k *checker) start(rsc, node string) {
	if isDevice(rsc) {
		return // A fence device may start on a new node before its previous node has been fenced.
	}
	k.starts++
	m := k.active[rsc]
	if m == nil {
		m = map[string]bool{}
		k.active[rsc] = m
	}
	for other := range m {
		if other != node && rsc != cloned && !isCloneName(rsc) {
			k.violation = fmt.Sprintf("%s started on %s while active on %s", rsc, node, other)
		}
	}
	m[node] = true
}

func (k *checker) stop(rsc, node string) { delete(k.active[rsc], node) }

func (k *checker) died(node string) {
	for _, m := range k.active {
		delete(m, node)
	}
}

func (k *checker) where(rsc string) []string { return slices.Sorted(maps.Keys(k.active[rsc])) }
