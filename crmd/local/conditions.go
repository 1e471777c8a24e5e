// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"cmp"
	"time"

	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/wire"
)

// whyUnneeded returns why a fence device must no longer be run, or "" if it still has to run. Either the cause of the
// fencing has ended, or this partition has lost the right to fence the target.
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

// voteWait is how long a fence device waits for the vote of a target that has just returned.
const voteWait = time.Second

// mayHaveReturned reports whether an order applies only to an absent target, and that target has a controller that has
// not voted yet. A node that was paused can read such an order together with the target's return.
func (l *Node) mayHaveReturned(run *wire.FenceRun) bool {
	n := l.Peers.ByName(run.Target)
	return run.IfAbsent && n != nil && l.Record(n).Is(nodes.Member) && !l.Record(n).Working()
}

// whyOutOfReach returns why this partition may not run a fence device for lack of quorum, or "" if it may. Even without
// quorum, a partition may complete a fencing level that has begun, or serve a client on one of its own nodes.
func (l *Node) whyOutOfReach(run *wire.FenceRun) string {
	isHere := func(name string) bool {
		n := l.Peers.ByName(name)
		return n != nil && n.Ring
	}
	// An order with a boot ID is for the first device of a fencing level. The order for a first device may also lack
	// the boot ID, so check this node's record of the fencing operation too.
	begins := run.BootID != "" || l.Fences.AwaitsFirstDevice(run.Op)
	if run.Action == "on" || !begins || l.Fences.ClientAsks(run.Target, isHere) {
		return ""
	}
	if n := l.Peers.ByName(run.Target); n != nil {
		return l.OutOfReach(n)
	}
	if run.IfNoQuorum || l.Quorum.Quorate || l.Options.Text("no-quorum-policy") == "ignore" {
		return ""
	}
	return "this partition has lost quorum, and " + run.Target + " may belong to one that has it"
}
