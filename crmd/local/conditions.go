// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"cmp"
	"time"

	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/wire"
)

// whyUnneeded returns a reason to cancel an order to run a fence device. It returns "" if the device still has to run.
// There are two possible reasons: the cause of the fencing has ended, or this partition has lost the right to fence the
// target.
func (l *Node) whyUnneeded(run *wire.FenceRun) string {
	return cmp.Or(l.whyCauseEnded(run), l.whyOutOfReach(run))
}

func (l *Node) whyCauseEnded(run *wire.FenceRun) string {
	switch n := l.Peers.ByName(run.Target); {
	case n == nil:
	case l.Record(n).Working() && l.Record(n).Outlived(run.BootID):
		return run.Target + " has rebooted since the request"
	case run.IfNoQuorum && l.Record(n).Working() && l.Quorum.Quorate:
		return "the partition of " + run.Target + " has quorum again"
	case run.IfAbsent:
		return l.Excused(n)
	case run.IfUnusable:
		return l.Recovered(n)
	}
	return ""
}

// whyTargetEscaped returns a reason not to run a power fence device if the target has rebooted and rejoined since the
// fencing order arrived. Otherwise it returns "".
//
// This check is for orders that carry no boot ID, which [Node.whyCauseEnded] cannot check for a reboot. Those are the
// orders for the later devices of a level, and the orders against a node that the DC has never seen. If such a device
// acted, it would take down a healthy node. The cluster would also disregard the success, and fence the node again.
// Only a client's request to switch the node off remains valid after a reboot.
func (l *Node) whyTargetEscaped(d delayedRun) string {
	run := &d.action.Run
	n := l.Peers.ByName(run.Target)
	if n == nil || run.BootID != "" || run.Action == "on" || d.action.Device.Unfences || l.Fences.ClientAsksForPowerOff(run.Target) {
		return ""
	}
	// This node saved the target's boot ID when the order arrived, but that ID might already have been outdated. An
	// outdated ID is likely if a client requested the fencing, because the cluster itself does not fence a node that
	// has rebooted.
	r, anywhere := l.Record(n), func(string) bool { return true }
	if r.Working() && (r.BootedAfter(d.orderedAt) || r.Outlived(d.boot) && !l.Fences.ClientAsks(run.Target, anywhere)) {
		return run.Target + " has rebooted since the request"
	}
	return ""
}

// voteWait is how long fencing is delayed when its target has just returned, so that the target's controller has time
// to vote in the DC election.
const voteWait = time.Second

// mayHaveReturned reports whether a fencing order might be obsolete because its target is rejoining. That is the case
// if the target's controller is back but has not voted in the DC election yet. Only the vote shows whether the target
// has rebooted. This situation can arise after this node was paused, because the node then receives the order and
// learns of the target's return at the same time.
func (l *Node) mayHaveReturned(run *wire.FenceRun) bool {
	n := l.Peers.ByName(run.Target)
	return run.Action != "on" && n != nil && l.Record(n).Is(nodes.Member) && !l.Record(n).Working()
}

// whyOutOfReach returns the reason why this partition is not allowed to fence the target, or
// "" if the fence device may run. The device may always run in these cases:
//
//   - It continues a fencing level that has already begun.
//   - A client in this partition has requested the fencing, and no partitions have merged since the order was sent.
func (l *Node) whyOutOfReach(run *wire.FenceRun) string {
	isHere := func(name string) bool {
		n := l.Peers.ByName(name)
		return n != nil && n.Ring
	}
	// Find out whether this is the first device of a fencing level. An order with a boot ID is always for a first
	// device. However, the order for a first device can lack the boot ID, so also check this node's log of the
	// fencing operation.
	begins := run.BootID != "" || l.Fences.AwaitsFirstDevice(run.Op, l.IsHeuristic)
	if run.Action == "on" || !begins {
		return ""
	}
	switch n := l.Peers.ByName(run.Target); {
	case run.Ring != 0 && run.Ring < l.RejoinedRing && (n == nil || !n.Online()):
		return "another partition might have fenced " + run.Target + " since the fencing was requested"
	case l.Fences.ClientAsks(run.Target, isHere):
		return ""
	case n != nil:
		return l.OutOfReach(n)
	}
	if run.IfNoQuorum || l.Quorum.Quorate || l.Options.Text("no-quorum-policy") == "ignore" {
		return ""
	}
	return "this partition has lost quorum, and " + run.Target + " might belong to a partition that has quorum"
}
