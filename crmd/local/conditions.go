// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import "github.com/quorate/quorate/crmd/wire"

// whyUnneeded returns why the cause of a fencing order has ended, or "" if it still holds.
func (l *Node) whyUnneeded(run *wire.FenceRun) string {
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
	case run.BootID != "" && l.Fences.OnlyClusterAsks(run.Target): // Only the first step of a level has a boot ID.
		return l.OutOfReach(n)
	}
	return ""
}
