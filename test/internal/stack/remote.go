// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// These constants define the timing of the simulated link to a remote node.
const (
	linkPoll    = 500 * time.Millisecond
	linkSilence = 5 * time.Second  // a session ends after this long without an answer
	claimWait   = 30 * time.Second // how long an active remote node delays its shutdown to await a connection
)

// A remoteSide is the state of a remote or guest node, apart from its executor.
type remoteSide struct {
	m         *machine
	container string        // the resource that runs the guest; "" for a remote node
	host      *machine      // where the guest runs
	holder    *machine      // the cluster node that holds the connection to the machine
	claimedAt time.Duration // when the current connection's cluster node began to connect
	session   *session
	// expectsClaim is set if the last connection was closed in order to move to another cluster node, and resources are
	// still running on the machine.
	expectsClaim bool
	cut          int // the number of faults that keep the machine off the network
}

// A session is a controller's connection to the executor of a remote node.
type session struct {
	c       *controller
	on      step.Machine
	to      *machine
	serving *executor // the remote executor; nil while the session is connecting
	heard   time.Duration
}

func (r *remoteSide) canBoot() bool { return r.container == "" || r.host != nil }

func (r *remoteSide) answers() bool { return r.cut == 0 && r.m.procs[executorDaemon].running() }

func (r *remoteSide) wentDown() {
	if r.host != nil && r.host.on {
		if s := r.host.services[r.container]; s != nil {
			r.m.w.crashService(s)
		}
	}
	r.host, r.holder, r.session, r.expectsClaim = nil, nil, nil, false
}

// shutDown shuts the remote machine down. The method first asks the cluster node that holds the connection to stop
// the machine's resources. If the remote daemon is dead, the machine's daemons stop immediately.
func (r *remoteSide) shutDown() {
	r.m.stopping = true
	switch {
	case !r.m.procs[executorDaemon].alive():
		r.m.stopDaemons()
	case r.holder == nil:
		r.stopUnlessClaimed()
	}
}

// stopUnlessClaimed stops the daemons of a remote machine to which no cluster node is connected. If the connection is
// moving, the method first gives the next cluster node time to connect.
func (r *remoteSide) stopUnlessClaimed() {
	m := r.m
	if !r.expectsClaim {
		m.stopDaemons()
		return
	}
	m.w.after(claimWait, m.untilPowerLoss(func() {
		if m.enabled && m.stopping && r.holder == nil {
			m.stopDaemons()
		}
	}))
}

// managingNode returns the cluster node whose controller manages the machine, or nil.
func (m *machine) managingNode() *machine {
	if m.remote == nil {
		return m
	}
	if s := m.remote.session; s != nil && s.live() {
		return s.c.m
	}
	return nil
}

// bootGuest powers on the guest node that runs inside a container resource. It does nothing if the guest already
// runs on another host, because the simulation has only one machine per guest. A container can run on two hosts
// only if fencing is disabled, or if a fence device has falsely reported success.
func (w *world) bootGuest(host *machine, container *resource) {
	if guest := w.machine(container.guest); guest != nil && !guest.on {
		guest.remote.host = host
		guest.powerOn()
	}
}

// haltGuest turns off the guest node that runs in a container resource. If the container also runs on another host, the
// guest boots there.
func (w *world) haltGuest(host *machine, container *resource) {
	guest := w.machine(container.guest)
	if guest == nil || guest.remote.host != host {
		return
	}
	guest.powerOff("its container was stopped")
	for _, other := range w.nodes {
		if s := other.services[container.name]; other != host && s.active() && s.started {
			w.bootGuest(other, container)
		}
	}
}

// connect simulates the agent of a connection resource. The agent waits until the remote machine is reachable or
// the deadline has passed.
func (r *agentRun) connect(deadline time.Duration) {
	r.after(r.w.randomBetween(5*time.Millisecond, 50*time.Millisecond), func() {
		code, answered := r.askRemote()
		switch {
		case answered:
			r.end(lrmd.Result{ExitCode: code})
		case r.w.now < deadline:
			r.after(linkPoll, func() { r.connect(deadline) })
		default:
			r.end(lrmd.Result{ExitCode: outcome.GenericError, Status: lrmd.StatusTimeout})
		}
	})
}

func (r *agentRun) askRemote() (code lrmd.ExitCode, answered bool) {
	far := r.w.machine(r.op.Resource)
	side := far.remote
	holds := side.answers() && side.holder == r.m
	switch actionName(r.op) {
	case "start", "migrate_from":
		r.m.holds[far.name] = true
		if s := r.m.services[side.container]; s != nil && s.dead {
			return outcome.NotRunning, true
		}
		if side.answers() && !holds && side.holder != nil && r.began < side.claimedAt {
			return outcome.GenericError, true
		}
		if side.answers() && !holds {
			side.holder, side.session, side.claimedAt = r.m, nil, r.began
			r.w.onRemoteConnected(far)
		}
		return outcome.OK, side.answers()
	case "stop":
		delete(r.m.holds, far.name)
		if holds {
			side.release(r.op.Params["CRM_meta_reconnects"] == "true")
		}
	case "probe":
		if !r.m.holds[far.name] || !holds {
			return outcome.NotRunning, true
		}
	case "monitor":
		switch {
		case !r.m.holds[far.name]:
			return outcome.NotRunning, true
		case !side.answers():
			return outcome.GenericError, false
		case side.holder == nil:
			return outcome.GenericError, true
		}
	}
	return outcome.OK, true
}

func (r *remoteSide) release(reconnects bool) {
	r.holder, r.session = nil, nil
	r.m.executor.forget("")
	r.expectsClaim = reconnects && len(r.m.executor.core.Snapshot().Strays) > 0
	if r.m.stopping {
		if !r.expectsClaim {
			r.m.w.noteDeparture(r.m, true)
		}
		r.stopUnlessClaimed()
	}
}

func (c *controller) attach(a step.Attach) {
	s := &session{c: c, on: a.On, to: c.w.machine(a.Node)}
	c.sessions[a.On] = s
	c.after(c.w.randomBetween(time.Millisecond, 20*time.Millisecond), s.poll)
}

func (s *session) wanted() bool { return s.c.alive() && s.c.sessions[s.on] == s }

func (s *session) live() bool {
	return s.wanted() && s.to.remote.session == s && s.serving != nil && s.serving.alive()
}

// poll checks the session periodically. It reports a lost connection to the controller, and reconnects
// when possible.
func (s *session) poll() {
	c, side := s.c, s.to.remote
	switch {
	case !s.wanted():
		return
	case s.live():
		s.heard = c.w.now
		if s.to.stopping {
			c.deliver(resultStream, step.RemoteLeaves{On: s.on})
		}
	case s.serving != nil && (side.answers() || c.w.now > s.heard+linkSilence):
		s.serving = nil
		c.deliver(resultStream, step.RemoteSilent{On: s.on, For: c.w.now - s.heard})
	case !side.answers():
	case side.holder != c.m:
		err := errors.New("this node does not hold the remote node")
		c.deliver(resultStream, step.RemoteLost{On: s.on, Err: err, Taken: side.holder != nil})
		return
	default:
		side.session, s.serving, s.heard = s, s.to.executor, c.w.now
		c.deliverSnapshot(step.LRMSnapshot{On: s.on, Snapshot: s.serving.snapshot()})
		s.serving.watcher = func(ev lrmd.Event) {
			if s.live() {
				c.deliverFrom(s.on, ev)
			}
		}
	}
	c.after(linkPoll, s.poll)
}

// isEndlessReconnect reports whether an operation is an attempt to connect to a remote node that cannot rejoin the
// cluster without help. Such a node is either off for good, or is refused by the cluster until someone reboots the
// node. If reconnect_interval is set, the cluster repeats these attempts forever by design. The simulation
// therefore does not wait for the attempts to end.
func (w *world) isEndlessReconnect(op lrmd.Op) bool {
	if !w.script.done() || w.now <= w.faultsUntil {
		return false
	}
	return slices.ContainsFunc(w.cfg.remotes, func(l Line) bool {
		far := w.machine(l.text("name", "far"))
		return far.name == op.Resource && l.has("reconnect") && (!far.on || !far.hasDisks() && far.mayHaveServices())
	})
}
