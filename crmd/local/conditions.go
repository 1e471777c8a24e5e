// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"cmp"

	"github.com/quorate/quorate/crmd/wire"
)

// whyUnneeded returns why the cause of a fencing order has ended, or "" if it still holds.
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

// whyOutOfReach returns why this partition must leave a fencing to one that has quorum, whatever the cause is,
// or "" if it may go on. It may complete a level that has begun, and serve a client on one of its own nodes.
func (l *Node) whyOutOfReach(run *wire.FenceRun) string {
	isHere := func(name string) bool {
		n := l.Peers.ByName(name)
		return n != nil && n.Ring
	}
	// Only the first step of a level has a boot ID, but not every first step has one.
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
