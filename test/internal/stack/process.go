// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"time"
)

// A daemon is one of the programs of a node.
type daemon int

const (
	messagingDaemon daemon = iota
	cibDaemon
	executorDaemon
	schedulerDaemon
	transitionDaemon
	controllerDaemon
	daemons // the number of daemons
)

var daemonNames = []string{"messagingd", "cibd", "lrmd", "pengined", "transitiond", "crmd"}

func (d daemon) String() string { return daemonNames[d] }

// A stream is a channel on which a process receives events. Events on the same stream arrive in order,
// but events on different streams may be reordered.
type stream int

const (
	groupStream stream = iota
	quorumStream
	cibStream
	resultStream
	transitionStream
	requestStream
	answerStream
	streams // the number of streams
)

// A process is one run of a daemon. A restart creates a new process, so whatever was
// scheduled for the old one is dropped.
type process struct {
	w       *world
	m       *machine
	dead    bool
	paused  int      // the number of faults that keep the process from running
	backlog []func() // the events that became due while the process was paused
	last    [streams]time.Duration
	serving []*request
	atExit  []func()
}

// A request is a call from a client process to a server process. It exists until the server has answered.
type request struct {
	client *process
	lost   func()
}

// alive reports whether the process exists. A paused process counts as alive.
func (p *process) alive() bool { return p != nil && !p.dead }

// running reports whether the process exists and is not paused.
func (p *process) running() bool { return p.alive() && p.paused == 0 }

// after runs f in the process when the duration d has passed.
func (p *process) after(d time.Duration, f func()) { p.w.schedule(p.w.now+d, p, f) }

// post schedules f to run in the process after a short delay. All earlier events on the same stream run first.
func (p *process) post(s stream, f func()) {
	p.last[s] = max(p.last[s], p.w.now+p.w.randomBetween(50*time.Microsecond, p.w.cfg.latency))
	p.w.schedule(p.last[s], p, f)
}

// call simulates a request from p to a server process. The callback "handle" runs in the
// server. It replies by calling answer(f), which makes f run in the client. If the server is
// down or dies before it replies, the callback "lost" runs in the client instead.
func (p *process) call(server *process, handle func(answer func(func())), lost func()) {
	if !server.alive() {
		p.post(answerStream, lost)
		return
	}
	r := &request{p, lost}
	server.serving = append(server.serving, r)
	server.post(requestStream, func() {
		handle(func(then func()) {
			server.serving = slices.DeleteFunc(server.serving, func(o *request) bool { return o == r })
			p.post(answerStream, then)
		})
	})
}

// onExit registers a function that runs when the process ends.
func (p *process) onExit(f func()) { p.atExit = append(p.atExit, f) }

func (p *process) exit() {
	if !p.alive() {
		return
	}
	p.dead = true
	for _, r := range p.serving {
		r.client.post(answerStream, r.lost)
	}
	for _, f := range p.atExit {
		f()
	}
	p.serving, p.atExit, p.backlog = nil, nil, nil
}

func (p *process) resume() {
	p.paused--
	for p.running() && len(p.backlog) > 0 {
		f := p.backlog[0]
		p.backlog = p.backlog[1:]
		f()
	}
}

// retry runs f after the delay that real daemons use between connection attempts.
func (p *process) retry(attempt int, f func()) {
	p.after(min(50*time.Millisecond<<min(attempt, 6), 2*time.Second), f)
}
