// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"fmt"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// A node that is shutting down keeps checking its shutdown request until it has left. It
// repeats a request that the CIB has lost, reports what the shutdown is waiting for, and
// gives up after shutdown-escalation.

// The intervals and limits of a shutdown.
const (
	drainEvery     = time.Second
	drainTellEvery = 10 * time.Second
	maxShutdowns   = 64 // the limit of API calls that wait for the shutdown
)

// Shutdown stops this node's resources and leaves the cluster. The reply is sent once the node has left.
func (l *Node) Shutdown(t step.Token) {
	if len(l.shutdown) >= maxShutdowns {
		l.Emit(step.Reply{Token: t, Err: crmd.ErrBusy})
		return
	}
	l.shutdown = append(l.shutdown, t)
	l.Emit(step.SetTimer{Name: timerAlone, At: l.Now.Mono + alonePatience})
	if l.ready { // Otherwise the shutdown begins when the executor's snapshot arrives.
		l.drain(len(l.shutdown) == 1)
	}
}

// Method drain begins to stop this node's resources. The "first" argument is true for
// the first shutdown request.
func (l *Node) drain(first bool) {
	if first {
		l.watchDrain()
	}
	switch {
	case l.coldStart():
		l.shutDownAlone()
	case l.Member == (messaging.MemberID{}):
		// The controller may be joining the group. If it exited now, the other nodes would consider it lost.
	case first:
		l.askDrain()
	}
}

// watchDrain starts the timer that monitors a new shutdown request.
func (l *Node) watchDrain() {
	l.drainSince, l.drainTold = l.Now.Mono, l.Now.Mono
	l.Emit(step.SetTimer{Name: timerDrain, At: l.Now.Mono + drainEvery})
}

func (l *Node) drainTick() {
	if !l.draining() {
		return
	}
	limit := l.Options.Duration("shutdown-escalation")
	if limit > 0 && l.Now.Mono-l.drainSince >= limit {
		l.giveUpDrain("the shutdown takes too long")
		return
	}
	if l.coldStart() {
		l.shutDownAlone()
	} else if !l.alone && l.joined > 0 && l.Seen.Attr(l.UUID(), "shutdown") == "" {
		l.askDrain()
	}
	if l.leaving {
		return
	}
	since := l.Now.Mono - l.drainSince
	l.Emit(step.Draining{WaitsFor: fmt.Sprintf("%s (for %v, at most %v)", l.drainWaitsFor(), since.Round(time.Second), limit)})
	if l.Now.Mono-l.drainTold >= drainTellEvery {
		l.drainTold = l.Now.Mono
		l.Log(step.Warn, "the shutdown is still waiting", "for", l.drainWaitsFor(), "since", since, "at_most", limit)
	}
	l.Emit(step.SetTimer{Name: timerDrain, At: l.Now.Mono + drainEvery})
}

// askDrain sets the shutdown attribute in the CIB, where any later DC finds it too.
func (l *Node) askDrain() {
	l.Log(step.Info, "shutdown requested", "node", l.Cfg.Name)
	tok := l.NextToken()
	l.writes[tok] = func(_ cib.Version, err error) {
		if err != nil {
			l.Log(step.Error, "cannot set the shutdown attribute", "error", err.Error())
		}
	}
	l.Emit(step.Attr{Token: tok, Up: cib.AttrUpdate{
		Node: l.Cfg.Name, Name: "shutdown", Value: strconv.FormatInt(l.Now.Wall.Unix(), 10),
	}})
}
