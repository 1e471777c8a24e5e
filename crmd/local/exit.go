// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// This file handles the controller's abnormal exits: after its node was fenced, and after a
// shutdown that cannot be completed.

// ErrFenced is the exit error of a controller that has learned that its own node was fenced.
var ErrFenced = errors.New("crmd: this node was fenced; it stays out of the cluster until it is started again")

// exitAfterFencing ends the controller on a node that has survived its fencing and has stopped what it could. If anything is
// left, such as an unmanaged resource, the controller exits without leaving the group, so that the node counts as lost.
func (l *Node) exitAfterFencing() {
	if l.anyActive() {
		l.halt()
		return
	}
	l.leave("this node was fenced, and all its resources are stopped")
}

// resetAfterFencing resets this machine if it is still running after being fenced and cannot stop
// its resources. The reset is needed because the other nodes are about to start those resources.
func (l *Node) resetAfterFencing(why string) {
	if l.leaving {
		return
	}
	l.Log(step.Error, "this node was fenced and still runs resources: resetting the machine", "why", why, "runs", l.shutdownBlocker())
	l.reset()
}

func (l *Node) reset() {
	l.Emit(step.Panic{Why: ErrFenced})
	l.halt()
}

// halt ends the controller without leaving the process group, so that the other nodes consider it lost.
func (l *Node) halt() {
	l.setLeaving()
	l.Emit(step.Exit{Err: ErrFenced})
	l.Input(fsa.InHalt, "this node was fenced")
}

// abandonShutdown ends a shutdown that cannot be completed. The controller exits without leaving the process group, so
// that the other nodes consider it lost and do not assume that its resources have stopped.
func (l *Node) abandonShutdown(why string) {
	l.Log(step.Error, "exiting without completing the shutdown; resources may still be active",
		"why", why, "waited_for", l.shutdownBlocker())
	l.setLeaving()
	for _, t := range l.shutdown {
		l.Emit(step.Reply{Token: t, Err: fmt.Errorf("%w: waiting for %s", crmd.ErrNotDrained, l.shutdownBlocker())})
	}
	l.shutdown = nil
	l.Emit(step.Exit{Err: crmd.ErrNotDrained})
	l.Input(fsa.InHalt, why)
}

// shutdownBlocker describes what the shutdown of this node is waiting for.
func (l *Node) shutdownBlocker() string {
	var list []string
	for _, r := range l.history.Resources() {
		if r.Active() {
			list = append(list, r.ID+": "+whyActive(r))
		}
	}
	switch {
	case !l.Settled && l.hasDC() && !l.alone:
		return "the first scheduler run, which waits up to dc-deadtime for the other nodes"
	case len(list) > 0:
		return strings.Join(list, "; ")
	case l.DC == (messaging.MemberID{}):
		return "a dc"
	}
	return "the DC to approve the shutdown of this node"
}

func whyActive(r *history.Resource) string {
	last := r.Last()
	switch action := document.Get(last, "operation"); {
	case r.HasIncompleteStop():
	case action == "monitor":
		return "may be active, and is not being stopped"
	default:
		return "runs, and is not being stopped"
	}
	if document.Get(last, "op-status") == "-1" {
		return "is stopping"
	}
	why := document.Get(last, "exit-reason")
	if why == "" {
		why = "no reason given"
	}
	return fmt.Sprintf("its stop failed with exit code %s (%s)", document.Get(last, "rc-code"), why)
}
