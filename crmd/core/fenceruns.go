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

// RecheckFence returns an error if the DC's command to run a fence device is no longer valid. A single command can
// execute the fence agent several times, for queries and retries. The target can rejoin the cluster between two
// executions. Call RecheckFence before each execution that could fence or unfence the target.
func (c *Core) RecheckFence(a step.RunFence) error { return c.node.RecheckFence(a) }

// ownRuns returns a report of the fence device executions ("runs") on this node, for inclusion in this node's election
// vote. It returns nil if there are no runs to report.
//
// The report includes a fencing target's boot ID only if the cluster uses power fencing alone. The risk is that the
// target has rebooted and started resources in another partition, unnoticed by this controller. With power fencing,
// that partition must first power off this node, so a controller that is still running has missed nothing. With
// watchdog or storage fencing, this controller can survive the fencing of its node, so the boot ID might be outdated.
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

// recordReportedRuns records the executions of fence devices that a node has reported in its election vote.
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

// openRuns lists the fence agents that may still be running on any node, for inclusion in this node's election vote. It
// returns nil if there are none.
func (c *Core) openRuns() *wire.FenceRuns {
	var list wire.FenceRuns
	for _, r := range c.view.Fences.OpenRuns(c.view.Now.Mono) {
		list.Runs = append(list.Runs, wire.FenceRunReport(r))
	}
	if len(list.Runs) == 0 {
		return nil
	}
	return &list
}

// learnOpenRuns records the fence agents that may still be running according to a node's election vote.
func (c *Core) learnOpenRuns(list *wire.FenceRuns) {
	for _, r := range cmp.Or(list, &wire.FenceRuns{}).Runs {
		c.view.Fences.LearnOpenRun(c.view.Now.Mono, fencing.RunReport(r))
	}
}
