// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"math"
	"slices"
	"strings"
)

// Attempts chooses the level and the node for each job of one operation. The zero value has tried nothing.
type Attempts struct {
	levels map[string]*levelAttempts
	// Why and Cause describe the failure that is worth reporting.
	Why   string
	Cause Cause
}

type levelAttempts struct {
	tried []string // the names of the nodes
	// isPostponed is set if the level would probably fail in the same way on every node.
	isPostponed bool
}

func (a *Attempts) of(ids []string) *levelAttempts {
	if a.levels == nil {
		a.levels = map[string]*levelAttempts{}
	}
	key := strings.Join(ids, ",")
	if a.levels[key] == nil {
		a.levels[key] = &levelAttempts{}
	}
	return a.levels[key]
}

// Next returns the level to try and the node that runs it, or a nil level if nothing is left. The runners are in order of
// preference.
//
// Each level gets one try before any is repeated on another node, because a device such as fence_kdump fails only after a
// long wait. The watchdog, and the levels that have timed out or do not know the target, come after all of those tries.
func (a *Attempts) Next(req Request, levels [][]Device, runners []string) (level []Device, runner string) {
	if req.Action == "on" && (req.IsPlanned() || slices.Contains(runners, req.Target)) {
		levels = unfencingLevel(levels) // For a running node, "on" means unfencing.
	}
	best := math.MaxInt
	for _, l := range levels {
		state := a.of(IDs(l))
		rank := len(state.tried)
		if state.isPostponed || slices.ContainsFunc(l, func(d Device) bool { return d.Agent == WatchdogAgent }) {
			rank += len(runners)
		}
		if node := pickRunner(req, l, runners, state.tried); node != "" && rank < best {
			best, level, runner = rank, l, node
		}
	}
	return level, runner
}

// pickRunner prefers a node on which the level's first device is started. The target fences itself only if no other node may
// run the level.
func pickRunner(req Request, level []Device, runners, tried []string) string {
	rank := func(name string) int {
		switch {
		case name == req.Target:
			return 2
		case level[0].Active[name]:
			return 0
		}
		return 1
	}
	order := slices.Clone(runners)
	slices.SortStableFunc(order, func(a, b string) int { return rank(a) - rank(b) })
	for _, name := range order {
		isBarred := func(d Device) bool { return d.Banned[name] || req.Action == "on" && d.OnTarget && name != req.Target }
		isRetryOnTarget := name == req.Target && req.Action != "on" && len(tried) > 0
		if !slices.Contains(tried, name) && !slices.ContainsFunc(level, isBarred) && !isRetryOnTarget {
			return name
		}
	}
	return ""
}

// Failed records that a job has failed on the named node. The error of a device that ran takes precedence over that of an
// unusable one.
func (a *Attempts) Failed(s Status, runner string) {
	state := a.of(s.Job.Devices)
	state.tried = append(state.tried, runner)
	state.isPostponed = state.isPostponed || s.Cause == TimedOut || s.Cause == NotItsTarget
	if hasRun := s.Cause == "" || s.Cause == TimedOut; hasRun {
		a.Why, a.Cause = s.Why, s.Cause
	} else if a.Why == "" || a.Cause == NoDevice {
		a.Why, a.Cause = s.Why, NoDevice
	}
}

// WhyNoRunner explains why [Attempts.Next] has found nothing to try at all.
func WhyNoRunner(req Request, levels [][]Device) string {
	all := slices.Concat(levels...)
	switch at := slices.IndexFunc(all, func(d Device) bool { return d.OnTarget }); {
	case len(all) == 0:
		return "no fence device can fence " + req.Target
	case req.Action == "on" && at >= 0:
		return "device " + all[at].ID + " has to run on " + req.Target +
			" itself, but that node is not a cluster member, or the device is banned from it"
	case len(all) > len(levels):
		return "no single node is allowed to run all devices of a level that can fence " + req.Target
	}
	return "no node is allowed to run a device that can fence " + req.Target
}

// IDs returns the IDs of a level's devices.
func IDs(level []Device) (ids []string) {
	for _, d := range level {
		ids = append(ids, d.ID)
	}
	return ids
}

// unfencingLevel combines all unfencing devices into a single level, because a running node has to be unfenced by every
// one of them. If there are no such devices, it returns the levels unchanged.
func unfencingLevel(levels [][]Device) [][]Device {
	var all []Device
	for _, d := range slices.Concat(levels...) {
		if d.Unfences && !slices.ContainsFunc(all, func(o Device) bool { return o.ID == d.ID }) {
			all = append(all, d)
		}
	}
	if len(all) == 0 {
		return levels
	}
	return [][]Device{all}
}
