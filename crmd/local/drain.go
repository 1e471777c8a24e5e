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

// This file monitors a node's shutdown until the node has left. The node repeats its shutdown request if the CIB has
// lost it, reports what the shutdown is waiting for, and gives up when shutdown-escalation expires.

// The intervals and limits of a shutdown.
const (
	shutdownCheckInterval = time.Second
	shutdownLogInterval   = 10 * time.Second
	maxIdleShutdown       = 30 * time.Second // how long an idle DC keeps its role while it shuts down
	maxShutdowns          = 64               // the maximum number of API calls that can wait for the shutdown
)

// Shutdown stops this node's resources and leaves the cluster. The reply is sent once the node has left.
func (l *Node) Shutdown(t step.Token) {
	if len(l.shutdown) >= maxShutdowns {
		l.Emit(step.Reply{Token: t, Err: crmd.ErrBusy})
		return
	}
	l.shutdown = append(l.shutdown, t)
	l.Emit(step.SetTimer{Name: timerAlone, At: l.Now.Mono + dcWaitTimeout})
	if l.ready { // Otherwise the shutdown begins when the executor's snapshot arrives.
		l.beginShutdown(len(l.shutdown) == 1)
	}
}

// beginShutdown begins to stop this node's resources for a shutdown. The boolean argument is false
// if the shutdown has been requested before.
func (l *Node) beginShutdown(first bool) {
	if first {
		l.startShutdownTimer()
	}
	switch {
	case l.mayLeaveBeforeFirstPlan():
		l.shutDownAlone()
	case l.Member == (messaging.MemberID{}):
		// Wait, because the controller might be in the middle of joining the process group. If
		// it exited now, the other nodes would consider it lost.
	case first:
		l.requestShutdown()
	}
}

// startShutdownTimer starts the timer that monitors a new shutdown request.
func (l *Node) startShutdownTimer() {
	l.drainSince, l.drainTold, l.drainBusy = l.Now.Mono, l.Now.Mono, l.Now.Mono
	l.Emit(step.SetTimer{Name: timerDrain, At: l.Now.Mono + shutdownCheckInterval})
}

func (l *Node) drainTick() {
	if !l.isShuttingDown() {
		return
	}
	if l.leavesResources() {
		l.drainBusy = l.Now.Mono
	}
	limit := l.Options.Duration("shutdown-escalation")
	if limit > 0 && l.Now.Mono-l.drainSince >= limit {
		l.escalateShutdown()
		return
	}
	if l.mayLeaveBeforeFirstPlan() {
		l.shutDownAlone()
	} else if !l.alone && l.joined > 0 && l.Seen.Attr(l.UUID(), "shutdown") == "" {
		l.requestShutdown()
	}
	if l.leaving {
		return
	}
	since := l.Now.Mono - l.drainSince
	l.Emit(step.Draining{WaitsFor: fmt.Sprintf("%s (waited %v so far; the limit is %v)",
		l.shutdownBlocker(), since.Round(time.Second), limit)})
	if l.Now.Mono-l.drainTold >= shutdownLogInterval {
		l.drainTold = l.Now.Mono
		l.Log(step.Warn, "this node's shutdown has not finished yet",
			"for", l.shutdownBlocker(), "since", since, "at_most", limit)
	}
	l.Emit(step.SetTimer{Name: timerDrain, At: l.Now.Mono + shutdownCheckInterval})
}

// escalateShutdown ends a shutdown that has outlasted shutdown-escalation. A node that is known to run nothing leaves
// cleanly, because its shutdown can only be waiting for other nodes, which does not justify its fencing.
func (l *Node) escalateShutdown() {
	const why = "the shutdown did not finish within shutdown-escalation"
	if !l.hasNothingToStop() {
		l.abandonShutdown(why)
		return
	}
	l.Log(step.Warn, "leaving without the DC's approval, because this node runs no resources", "why", why)
	l.recordShutdown()
	l.leave(why)
}

// hasNothingToStop reports whether this node has been probed, and neither runs a resource nor an operation.
func (l *Node) hasNothingToStop() bool {
	return l.hasDC() && !l.leavesResources() && l.isProbed() && len(l.unfinishedOps) == 0
}

// IsShutdownHeldUp reports whether this node has been shutting down for a long time although it has nothing to stop.
func (l *Node) IsShutdownHeldUp() bool {
	return l.isShuttingDown() && l.Now.Mono >= l.drainBusy+maxIdleShutdown && !l.leavesResources()
}

// requestShutdown sets the shutdown attribute in the CIB, where any later DC finds it too.
func (l *Node) requestShutdown() {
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
