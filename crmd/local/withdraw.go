// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
)

// errWithdrawn ends a controller whose node cannot manage resources. The supervisor restarts
// the controller, and the new one joins the cluster when the missing daemons are back.
var errWithdrawn = errors.New("crmd: this node withdrew from the cluster because a daemon is unusable")

// Withdraw takes this node out of the cluster because the named daemons are unusable. The other nodes can then recover
// this node's resources. The canStop argument is false if the executor has been unusable for too long to wait for it.
// Call Withdraw repeatedly for as long as the outage lasts.
//
// A node that runs no resources leaves cleanly. If the node runs resources, Withdraw reports that the node must be
// fenced. If fencing is disabled, the node first stops its resources if possible (ADR 27). The node stays in the
// cluster if it is in maintenance or if all its resources are unmanaged, because no other node would recover those
// resources.
//
// An idle node also stays in the cluster while any resource is unmanaged, unless the node is shutting down. An
// administrator might have started the unmanaged resource on this node. If the node had left, a refresh would
// succeed without finding the resource. However, the idle node withdraws like a node with active resources if the
// DC is waiting for an action on the node, or if the DC still sees a managed resource there.
func (l *Node) Withdraw(daemons string, canStop bool) (needsFencing bool) {
	if l.leaving || l.fenced || l.Root == nil {
		return false
	}
	err := fmt.Errorf("%w: %s", errWithdrawn, daemons)
	settings := l.withdrawalSettings()
	// If the CIB still shows an active resource here, the other nodes will have to fence this node, even if the
	// resource has in fact stopped. Do not exit cleanly then. A clean exit would disarm the watchdog or the SBD watcher
	// that the fencing relies on, and would retract this node's self-fencing record. After a reboot, the resource may
	// appear only in the DC's copy of the CIB.
	resetsItself := l.watchdog.armed > 0 || l.isReliedOn(byWatchdog) || l.isReliedOn(bySBD)
	needsReset := settings.Fencing && resetsItself && (l.Runs(l.uuid) || len(settings.Managed) > 0)
	switch {
	case l.mayHoldResources() || needsReset:
	case !settings.AnyUnmanaged, l.withdrawing, l.isShuttingDown():
		l.Log(step.Error, "leaving the cluster until the failed local daemons work again", "daemons", daemons)
		l.leaveWith("no resources run on this node, and these daemons are unusable: "+daemons, err)
		return false
	case !settings.Awaited && len(settings.Managed) == 0:
		return false
	}
	l.findExemptions()
	switch onlyUnmanaged := l.holdsOnlyUnmanaged(); {
	case onlyUnmanaged && l.withdrawing:
		l.DropOut(daemons) // The node has stopped its managed resources, and others must recover them.
	case onlyUnmanaged && len(settings.Managed) == 0, settings.Maintenance:
	case settings.Fencing:
		return true
	case !canStop:
		l.Log(step.Error, "cannot stop resources, and fencing is disabled; other nodes will start the resources, "+
			"which might still be running on this node",
			"daemons", daemons)
		l.DropOut(daemons)
	case !l.alone:
		l.Log(step.Error, "stopping all resources before leaving the cluster", "daemons", daemons)
		l.alone = true
		l.withdrawing = true
		l.stopAll()
	}
	return false
}

// EndWithdrawal returns a node to service if its daemons came back while it was stopping
// its resources.
func (l *Node) EndWithdrawal() {
	if l.withdrawing {
		l.withdrawing = false
		l.GroupJoined()
		l.pushHistory()
	}
}

// ShutDownWithoutDC makes a node that is shutting down stop its resources itself, because the DC cannot.
func (l *Node) ShutDownWithoutDC() {
	if l.isShuttingDown() && !l.alone && l.ready {
		l.Log(step.Warn, "the DC cannot run transitions; this node is stopping its resources on its own")
		l.alone = true
		l.stopAll()
	}
}

// GiveUpShutdown abandons a shutdown that is in progress, and ends the controller. Call it when the executor is
// unusable. The service manager does not restart the executor during a shutdown, so the resources could never be
// stopped.
func (l *Node) GiveUpShutdown() {
	if l.isShuttingDown() && !l.leaving {
		l.abandonShutdown("the executor is unusable")
	}
}

// mayHoldResources reports whether a resource is active here, may be active, or is about to start.
func (l *Node) mayHoldResources() bool { return len(l.accepted) > 0 || l.needsWatchdog() }

// needsWatchdog is like mayHoldResources, but ignores probes and monitors that are in progress, because they do
// not start anything. Otherwise the watchdog would reset an idle node that runs a slow probe while it has no
// quorum. That would affect the first node to boot in a cold start.
func (l *Node) needsWatchdog() bool {
	for _, op := range l.accepted {
		if op.Action != "monitor" {
			return true
		}
	}
	return !l.ready || l.hasStrays() || len(l.unacknowledged) > 0 || l.anyActive() || l.mayMissArrival()
}

// holdsOnlyUnmanaged reports whether resources may be active here and all of them are unmanaged.
func (l *Node) holdsOnlyUnmanaged() bool {
	active := l.possiblyActive()
	return len(active) > 0 && !slices.ContainsFunc(active, func(r *history.Resource) bool {
		return l.exemptions[r.ID] != exemptUnmanaged
	})
}

// DropOut ends the controller without leaving the process group, so that the other nodes consider the node lost. It
// does nothing if the watchdog is about to reset the node, because a restarted controller would feed the watchdog
// again.
func (l *Node) DropOut(daemons string) {
	if l.watchdog.isBeingFenced() {
		return
	}
	l.Log(step.Error, "leaving the cluster abruptly because local daemons have failed and resources cannot be managed",
		"daemons", daemons)
	err := fmt.Errorf("%w: %s", errWithdrawn, daemons)
	l.leaving = true
	for _, t := range l.shutdown {
		l.Emit(step.Reply{Token: t, Err: err})
	}
	l.shutdown = nil
	l.Emit(step.Exit{Err: err})
	l.Input(fsa.InHalt, err.Error())
}
