// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/internal/selfstop"
	"github.com/quorate/quorate/crmd/step"
)

// errWithdrawn is the error with which the controller exits if a local daemon is unusable. The supervisor then starts a new
// controller, which joins the cluster when the daemons work again.
var errWithdrawn = errors.New("crmd: this node withdrew from the cluster because a daemon is unusable")

// Withdraw takes this node out of the cluster because the named daemons are unusable. Call it repeatedly while the outage lasts.
// The argument canStop is false if the executor is among them.
//
// A node that holds nothing leaves. Any other has to be fenced, which the result reports. The DC decides about that, because this
// node may not see a maintenance begin or end. Without fencing, the node tries to stop its resources before it leaves (ADR 27).
func (l *Node) Withdraw(daemons string, canStop bool) (needsFencing bool) {
	switch {
	case l.leaving || l.IsFenced || l.Root == nil:
	case l.UsesFencing() && l.Options.Bool("maintenance-mode"):
		return true // An administrator may start anything here, and no probe would find it.
	case !l.HoldsAnything() && (!l.anyActive() || l.UsesFencing()):
		l.Log(step.Error, "leaving the cluster until the failed local daemons are working again", "daemons", daemons)
		l.leaveWith("no resources run on this node, and these daemons are unusable: "+daemons, fmt.Errorf("%w: %s", errWithdrawn, daemons))
	case l.UsesFencing():
		return true
	case l.withdrawing && l.holdsOnlyUnmanaged():
		l.DropOut(daemons) // The node has stopped its managed resources, and others must recover them.
	case l.holdsOnlyUnmanaged():
	case !canStop:
		l.Log(step.Error, "cannot stop resources, and fencing is disabled; other nodes will start the resources, "+
			"which might still be running on this node", "daemons", daemons)
		l.DropOut(daemons)
	case !l.alone:
		l.Log(step.Error, "stopping all resources before leaving the cluster", "daemons", daemons)
		l.alone, l.withdrawing = true, true
		l.stopAll()
	}
	return false
}

// EndWithdrawal returns this node to service if its daemons recover while it is still stopping its resources.
func (l *Node) EndWithdrawal() {
	if l.withdrawing {
		l.withdrawing = false
		l.GroupJoined()
		l.pushHistory()
	}
}

// ShutDownWithoutDC stops this node's resources without orders, if the node is shutting down and the DC cannot run transitions.
func (l *Node) ShutDownWithoutDC() {
	if l.isShuttingDown() && !l.alone && l.ready {
		l.Log(step.Warn, "the DC cannot run transitions; this node is stopping its resources on its own")
		l.alone = true
		l.stopAll()
	}
}

// GiveUpShutdown ends the controller during a shutdown whose executor is unusable. The service manager restarts no daemon during a
// shutdown, so the resources could never be stopped.
func (l *Node) GiveUpShutdown() {
	if l.isShuttingDown() {
		l.abandonShutdown("the executor is unusable")
	}
}

// holdsOnlyUnmanaged reports whether all resources that may be active here are unmanaged.
func (l *Node) holdsOnlyUnmanaged() bool {
	l.findExemptions()
	return !slices.ContainsFunc(l.heldResources(), func(r selfstop.Resource) bool { return l.exemptions[r.ID] != exemptUnmanaged })
}

// DropOut makes the controller exit without leaving the group, so that the other nodes consider this node lost.
func (l *Node) DropOut(daemons string) {
	l.Log(step.Error, "leaving the cluster abruptly because local daemons have failed and resources cannot be managed", "daemons", daemons)
	err := fmt.Errorf("%w: %s", errWithdrawn, daemons)
	l.setLeaving()
	for _, t := range l.shutdown {
		l.Emit(step.Reply{Token: t, Err: err})
	}
	l.shutdown = nil
	l.Emit(step.Exit{Err: err})
	l.Input(fsa.InHalt, err.Error())
}
