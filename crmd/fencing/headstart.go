// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/status"
)

const (
	// headStartStep is the least time between the fencings of two sides that disagree about who is favored. Sides that
	// agree are two steps apart.
	headStartStep = 5 * time.Second
	// LongestRaceDelay is the largest result of [Race.Delay].
	LongestRaceDelay = 3 * headStartStep
)

// A Race is a split in which both sides are entitled to fence, as seen by one side.
type Race struct {
	Cluster *status.Cluster
	Devices func(on string) []Device // the devices, with their parameters for the node that runs them
	// Ours are the cluster nodes on this side, and Theirs are those that may be running on the other side. Neither is empty.
	Ours, Theirs []*status.Node
}

// Delay returns how long this side waits before it fences, so that the two sides do not switch each other off. The
// result is 0 if the configuration has delays of its own for that purpose.
//
// The favored side is the one with more nodes, a higher priority of its resources, more promoted resources, or the
// lowest node ID, in that order. The sides can disagree about that if the split comes during a change. The side with
// the lowest ID therefore waits for 0 or 3 steps, and the other side for 1 or 2, which can never be equally long.
func (r Race) Delay() time.Duration {
	if r.isSettledByConfiguration() || len(r.Ours) > len(r.Theirs) {
		return 0
	}
	hasLowestID := lowestID(r.Ours) < lowestID(r.Theirs)
	lead := cmp.Or(len(r.Ours)-len(r.Theirs), r.leadIn(r.Cluster.NodePriority), r.leadIn(r.promotedOn))
	switch {
	case hasLowestID && lead >= 0:
		return 0
	case lead > 0:
		return headStartStep
	case !hasLowestID:
		return 2 * headStartStep
	}
	return LongestRaceDelay
}

// leadIn returns the amount by which this side's total of a measure exceeds the other side's.
func (r Race) leadIn(measure func(*status.Node) int) (lead int) {
	for _, n := range r.Ours {
		lead += measure(n)
	}
	for _, n := range r.Theirs {
		lead -= measure(n)
	}
	return lead
}

// promotedOn counts the promoted resources on a node and in its guests.
func (r Race) promotedOn(host *status.Node) (count int) {
	for _, n := range r.Cluster.Nodes {
		if n != host && (!n.IsGuest() || !slices.Contains(n.Connection.Launcher.ActiveOn, host)) {
			continue
		}
		promoted := slices.Clone(n.UnprobedPromoted)
		for _, rsc := range n.Running {
			if rsc.Role == status.RolePromoted && !slices.Contains(promoted, rsc.PrintableID()) {
				promoted = append(promoted, rsc.PrintableID())
			}
		}
		count += len(promoted)
	}
	return count
}

func lowestID(nodes []*status.Node) int64 {
	var ids []int64
	for _, n := range nodes {
		id, _ := value.Int(string(n.ID))
		ids = append(ids, id)
	}
	return slices.Min(ids)
}

// isSettledByConfiguration reports whether the configuration makes the sides wait for different or random times, or
// leaves one side without a device. A head start could cancel such a difference. Equal delays settle nothing.
func (r Race) isSettledByConfiguration() bool {
	if r.Cluster.Options.PriorityFencingDelayMS > 0 && r.leadIn(r.Cluster.NodePriority) != 0 {
		return true
	}
	ours, theirs := r.configuredDelays(r.Ours[0], r.Theirs), r.configuredDelays(r.Theirs[0], r.Ours)
	all := slices.Compact(slices.Concat(ours, theirs))
	return len(ours) == 0 || len(theirs) == 0 || len(all) > 1 || all[0].least != all[0].most
}

// Wait returns the bounds of the whole time for which this side waits before it fences, including configured delays.
func (r Race) Wait() (least, most time.Duration) {
	for i, d := range r.configuredDelays(r.Ours[0], r.Theirs) {
		if i == 0 || d.least < least {
			least = d.least
		}
		most = max(most, d.most)
	}
	extra := r.Delay()
	if r.leadIn(r.Cluster.NodePriority) < 0 {
		extra += time.Duration(r.Cluster.Options.PriorityFencingDelayMS) * time.Millisecond
	}
	return least + extra, most + extra
}

type delayRange struct{ least, most time.Duration }

// configuredDelays returns the delays of the levels with which a node might begin to fence the targets.
func (r Race) configuredDelays(runner *status.Node, targets []*status.Node) (delays []delayRange) {
	devices := r.Devices(runner.Name)
	for _, target := range targets {
		var before delayRange // the delays of the levels that only listen for a crash dump
		for _, level := range Levels(r.Cluster.Root, devices, target.Name) {
			total, first := delayUntilAction(before, level, target.Name)
			if first == nil {
				before = total
				continue
			}
			if can, sure := first.Targets(target.Name); can {
				delays = append(delays, total)
				if sure || HasLevels(r.Cluster.Root, target.Name) {
					break
				}
			}
		}
	}
	return delays
}

// delayUntilAction returns the first device of a level that acts on the target, or nil. It also adds the delays up to
// that action to a total.
func delayUntilAction(total delayRange, level []Device, target string) (delayRange, *Device) {
	for _, d := range level {
		least, most := d.Options.Delay("off", target)
		own, _ := value.Duration(d.Params["delay"]) // The standard agents have a delay of their own.
		total = delayRange{total.least + least + own, total.most + most + own}
		if !d.IsHeuristic() && d.Agent != DumpAgent && d.Agent != WatchdogAgent {
			return total, &d
		}
	}
	return total, nil
}
