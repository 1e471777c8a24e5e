// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

// remoteState holds the state of a remote node, apart from its executor.
type remoteState struct {
	container string   // the container resource of a guest node
	host      *simNode // the node that runs the container
	holder    string
	session   *session
	cut       bool // the node is cut off from the network
	leaves    bool
}

// A session is the connection between a controller and a remote node. The session is live for as long as the
// remote node accepts that controller.
type session struct {
	by, to *simNode
	on     step.Machine
	live   bool
	calls  []step.Action // requests that wait for the session to become live
	heard  time.Duration
}

func (c *cluster) addRemote(name, container string) {
	r := &simNode{c: c, name: name, far: &remoteState{container: container}}
	c.remotes = append(c.remotes, r)
	c.bootRemote(r)
}

func (c *cluster) remote(name string) *simNode {
	if i := slices.IndexFunc(c.remotes, func(r *simNode) bool { return r.name == name }); i >= 0 {
		return c.remotes[i]
	}
	return nil
}

func (c *cluster) bootRemote(r *simNode) {
	if !r.up && (r.far.container == "" || r.far.host != nil) {
		c.tracef("%s boots", r.name)
		r.up = true
		r.lrm = newSimLRM(r)
	}
}

func (c *cluster) crashRemote(r *simNode) {
	if !r.up {
		return
	}
	c.tracef("%s crashes", r.name)
	c.noteFencingCause(r.name)
	if h := r.far.host; h != nil {
		h.lrm.end(r.far.container)
	}
	r.up, r.far = false, &remoteState{container: r.far.container}
	r.gen++
	c.check.died(r.name)
}

func (c *cluster) fenceRemote(name string) {
	if r := c.remote(name); r != nil {
		c.fenced[name]++
		c.crashRemote(r)
		if c.reboots {
			c.after(time.Second+c.jitter(4*time.Second), func() { c.bootRemote(r) })
		}
	}
}

func (c *cluster) crashGuests(host *simNode) {
	for _, r := range c.remotes {
		if r.far.host == host {
			c.crashRemote(r)
		}
	}
}

func (c *cluster) allConnected() bool {
	return !slices.ContainsFunc(c.remotes, func(r *simNode) bool { return r.far.session == nil || !r.far.session.wanted() })
}

func (n *simNode) answers() bool { return n.up && !n.far.cut }

// powerGuest boots or powers off a guest when its container starts or stops.
func (l *simLRM) powerGuest(op lrmd.Op) {
	for _, r := range l.n.c.remotes {
		switch {
		case r.far.container != op.Resource:
		case op.Action == "start":
			r.far.host = l.n
			r.c.bootRemote(r)
		case op.Action == "stop" && r.far.host == l.n:
			r.c.crashRemote(r)
		}
	}
}

// finishAfter finishes an operation after a delay. An operation of a connection resource also
// waits for the remote node to answer.
func (l *simLRM) finishAfter(op lrmd.Op, takes time.Duration, end func()) {
	c := l.n.c
	until := c.now + op.Timeout
	var look func()
	look = func() {
		asks := op.Action == "start" || op.Action == "migrate_from" || op.Interval > 0
		if op.Agent.IsConnection() && asks && !c.remote(op.Resource).answers() && c.now < until {
			c.after(200*time.Millisecond, look)
			return
		}
		end()
	}
	c.after(takes, look)
}

// connect simulates the agent of a connection resource.
func (l *simLRM) connect(op lrmd.Op) int {
	r := l.n.c.remote(op.Resource)
	holds := r.answers() && r.far.holder == l.n.name
	switch {
	case op.Action == "start" || op.Action == "migrate_from":
		if l.active[r.name] = true; !r.answers() {
			return 1
		}
		if !holds {
			r.far.holder, r.far.session = l.n.name, nil
		}
	case op.Action == "stop":
		if delete(l.active, r.name); holds {
			r.far.holder, r.far.session = "", nil
			r.lrm.restartCleanly()
			if r.far.leaves {
				r.c.crashRemote(r)
			}
		}
	case op.Action != "monitor":
	case !l.active[r.name], op.Interval == 0 && !holds:
		return 7
	case !r.answers() || r.far.holder == "":
		return 1
	}
	return 0
}

// executeRemoteAction reports whether an action is meant for a remote node and, if so, executes the action.
func (n *simNode) executeRemoteAction(a step.Action) bool {
	var on step.Machine
	switch a := a.(type) {
	case step.Attach:
		s := &session{by: n, to: n.c.remote(a.Node), on: a.On}
		n.sessions[a.On] = s
		n.c.after(n.c.jitter(20*time.Millisecond), s.poll)
		return true
	case step.Detach:
		delete(n.sessions, a.On)
		return true
	case step.ExpectArrival: // The modeled remote executor ignores this request.
		return true
	case step.Execute:
		on = a.On
	case step.CancelOp:
		on = a.On
	case step.ForgetRsc:
		on = a.On
	case step.Metadata:
		on = a.On
	}
	if s := n.sessions[on]; s != nil {
		s.calls = append(s.calls, a)
		s.flush()
	}
	return on != 0
}

func (s *session) wanted() bool { return s.by.up && s.by.crm && s.by.sessions[s.on] == s }

func (s *session) flush() {
	if s.to.far.session != s {
		return
	}
	for _, a := range s.calls {
		s.to.executeOtherAction(a)
	}
	s.calls = nil
}

// poll runs periodically. It reports to the controller when the session has ended, and
// reconnects when the remote node answers again.
func (s *session) poll() {
	c, far := s.by.c, s.to.far
	switch {
	case !s.wanted():
		return
	case far.session == s:
		if s.heard = c.now; far.leaves {
			s.by.deliverLater("remote", 0, step.RemoteLeaves{On: s.on})
		}
	case s.live && (s.to.answers() || c.now > s.heard+5*time.Second):
		s.live = false
		s.by.deliverLater("remote", 0, step.RemoteSilent{On: s.on, For: c.now - s.heard})
	case !s.to.answers():
	case far.holder != s.by.name:
		s.by.deliverLater("remote", 0, step.RemoteLost{On: s.on, Err: fmt.Errorf("the holder is %q", far.holder), Taken: far.holder != ""})
		return
	default:
		far.session, s.live, s.heard = s, true, c.now
		s.to.forward(0, step.LRMSnapshot{Snapshot: s.to.lrm.snapshot()})
		s.flush()
	}
	c.after(200*time.Millisecond, s.poll)
}

// forward sends an event from a remote node's executor to the attached controller.
func (n *simNode) forward(d time.Duration, ev step.Event) {
	s := n.far.session
	if s == nil || !s.wanted() {
		return
	}
	switch e := ev.(type) {
	case step.LRMSnapshot:
		e.On = s.on
		ev = e
	case step.LRMResult:
		e.On = s.on
		ev = e
	case step.GotMetadata:
		e.On = s.on
		ev = e
	}
	s.by.deliverLater("remote", d, ev)
}

func (c *cluster) cutRemote(r *simNode, lasts time.Duration) {
	c.tracef("%s is cut off for %v", r.name, lasts)
	far := r.far
	far.cut, far.session = true, nil
	c.after(lasts, func() { far.cut = false })
}
