// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
)

// RecheckFence returns an error if the DC's command to run a fence device is no longer valid. One run of a device
// can execute the fence agent several times, for queries and retries, and the target can rejoin the cluster
// between two executions. Call RecheckFence before each execution that could fence or unfence the target.
func (c *Core) RecheckFence(a step.RunFence) error { return c.node.RecheckFence(a) }

// ownRuns returns a report of the fence device executions ("runs") on this node, for inclusion
// in this node's election vote. It returns nil if there are no runs to report.
//
// The report includes the boot ID of a fencing target only if the target cannot have rebooted
// and started resources without this controller noticing. With power fencing, that is
// impossible: if the target had done so in another partition, that partition would first have
// powered off this node, and this controller would not be running. With watchdog or storage
// fencing, this controller could survive the fencing of its node, so the report omits the boot
// ID.
func (c *Core) ownRuns() *wire.FenceRuns {
	v := c.view
	runs := v.Fences.OwnRuns(v.Now.Mono)
	if len(runs) == 0 {
		return nil
	}
	maySurvive := fencing.WatchdogWait(v.Options) > 0 || slices.ContainsFunc(v.Devices(""), func(d fencing.Device) bool {
		return d.Unfences || d.Agent == fencing.WatchdogAgent
	})
	var list wire.FenceRuns
	for _, r := range runs {
		if n := v.Peers.ByName(r.Target); maySurvive || n == nil || v.Record(n).LastBoot() != r.BootID {
			r.BootID = ""
		}
		list.Runs = append(list.Runs, wire.FenceRunReport(r))
	}
	return &list
}

// recordReportedRuns records the device runs that a node has listed in its vote.
func (c *Core) recordReportedRuns(sender *peer.Node, list *wire.FenceRuns) {
	v := c.view
	var runs []fencing.RunReport
	for _, r := range cmp.Or(list, &wire.FenceRuns{}).Runs {
		runs = append(runs, fencing.RunReport(r))
		if n := v.Peers.ByName(r.Target); n != nil {
			v.Record(n).LearnBoot(r.BootID)
		}
	}
	v.Fences.Reported(v.Now.Mono, sender.Name, runs)
}
