// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"time"

	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/step"
)

// This file handles the orderly exit of the controller.

const (
	timerDeparture = "departure"
	// departureTimeout is how long a leaving node waits for the others to store its weaker terms. If the ring stops delivering
	// messages meanwhile, the wait is extended by the time that a new ring needs to form.
	departureTimeout = 5 * time.Second
)

// A departure is an orderly exit that has begun.
type departure struct {
	why          string
	err          error
	began, until time.Duration
}

func (l *Node) leave(why string) {
	var err error
	if l.IsFenced {
		err = ErrFenced
	}
	l.leaveWith(why, err)
}

// leaveWith leaves the group and ends the controller with err.
func (l *Node) leaveWith(why string, err error) {
	if l.leaving {
		return
	}
	l.setLeaving()
	l.departure = &departure{why: why, err: err, began: l.Now.Mono, until: l.Now.Mono + departureTimeout}
}

func (l *Node) setLeaving() { l.leaving, l.IsLeaving = true, true }

// ContinueDeparture exits once the guard allows it. Call it last after each event.
func (l *Node) ContinueDeparture() {
	d := l.departure
	if d == nil {
		return
	}
	if l.guard.IsRingPaused() {
		d.until = d.began + l.Timeouts.Reform() + departureTimeout
	}
	if !l.guard.MayDepart() && l.IsConnected() && l.Now.Mono < d.until {
		l.Emit(step.SetTimer{Name: timerDeparture, At: d.until})
		return
	}
	exit := step.LeaveGroup{Why: d.why, Err: d.err}
	l.guard.Depart(&exit)
	l.Roll.Leave()
	l.departure = nil
	l.Input(fsa.InStop, d.why)
	l.Emit(exit)
	for _, t := range l.shutdown {
		l.Emit(step.Reply{Token: t})
	}
	l.shutdown = nil
	l.Input(fsa.InTerminate, d.why)
}
