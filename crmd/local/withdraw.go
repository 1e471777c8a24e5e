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

// errWithdrawn is the error with which the controller exits if a local daemon is unusable and the node therefore
// cannot manage resources. The supervisor then starts a new controller, which joins the cluster when the local
// daemons work again.
var errWithdrawn = errors.New("crmd: this node withdrew from the cluster because a daemon is unusable")

// Withdraw takes this node out of the cluster because the named daemons are unusable. The
// other nodes can then recover this node's resources. Call Withdraw repeatedly for as long as
// the outage lasts. The argument canStop is false if the executor has been unusable for so
// long that the node has given up waiting for it.
//
// If the node runs no resources, it leaves the cluster cleanly. If the node runs resources and
// fencing is enabled, Withdraw reports that the node must be fenced. If fencing is disabled,
// the node tries to stop its resources before it leaves (ADR 27).
//
// The node stays in the cluster in two cases:
//
//   - The node is in maintenance, or all its resources are unmanaged. No other node would recover those resources.
//   - The node has no active resources and is not shutting down, but the cluster has an unmanaged resource. An
//     administrator might have started that resource on this node. If the node left, a later refresh would report
//     success without having probed this node.
//
// A node without active resources is not always allowed to stay. The DC might be waiting for an action on the node, or
// might believe that a managed resource runs there. In either case, Withdraw treats the node as if it had active
// resources.
func (l *Node) Withdraw(daemons string, canStop bool) (needsFencing bool) {
	if l.leaving || l.fenced || l.Root == nil {
		return false
	}
	err := fmt.Errorf("%w: %s", errWithdrawn, daemons)
	settings := l.withdrawalSettings()
	// Do not exit cleanly while the CIB shows an active resource on this node. The other nodes
	// will have to fence this node, even if the resource has in fact stopped. A clean exit
	// would make that fencing impossible: it would disarm the watchdog or the SBD watcher, and
	// retract the node's self-fencing record.
	//
	// Check the DC's list of resources too, because after a reboot the resource might appear
	// only in the DC's copy of the CIB.
	resetsItself := l.watchdog.armed > 0 || l.isReliedOn(byWatchdog) || l.isReliedOn(bySBD)
	needsReset := settings.Fencing && resetsItself && (l.Runs(l.uuid) || len(settings.Managed) > 0)
	switch {
	case l.mayHoldResources() || needsReset:
	case !settings.AnyUnmanaged, l.withdrawing, l.isShuttingDown():
		l.Log(step.Error, "leaving the cluster until the failed local daemons are working again", "daemons", daemons)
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

// EndWithdrawal cancels a withdrawal from the cluster (see [Node.Withdraw]) and returns this node to service. It
// applies if the failed local daemons recover while the node is still stopping its resources.
func (l *Node) EndWithdrawal() {
	if l.withdrawing {
		l.withdrawing = false
		l.GroupJoined()
		l.pushHistory()
	}
}

// ShutDownWithoutDC stops this node's resources without orders from the DC. It is used if the node is shutting
// down and the DC cannot run transitions.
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

// needsWatchdog reports whether a resource might be active on this node or is about to start. Unlike
// mayHoldResources, it ignores probes and monitors that are in progress, because those operations start nothing.
//
// If probes were included, an idle node without quorum would be reset by its watchdog during a slow probe. In a cold
// start, that could happen to the first node that boots. [Node.mayMissManualStart] covers the probes that do matter.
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

// DropOut makes the controller exit without leaving the process group cleanly. The other nodes then consider this
// node lost. DropOut does nothing if the watchdog is about to reset the node, because a restarted controller would
// feed the watchdog and prevent the reset.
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
