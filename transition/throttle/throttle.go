// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package throttle uses a node's CPU load to compute how many actions the node may run at once.
//
// Deprecated: Quorate does not throttle by load and does not use this package, which remains only
// for compatibility. Use transition.Options.NodeLimit or NodeLimits to limit the actions on a node.
package throttle

// A Level describes how heavily a node is loaded.
//
// Deprecated: Quorate does not throttle by load.
type Level int

// The load levels, which have the same names as in Pacemaker.
//
// Deprecated: Quorate does not throttle by load.
const (
	Negligible Level = iota
	Low
	Medium
	High
)

var names = [...]string{"negligible", "low", "medium", "high"}

// String returns the name of the level.
func (l Level) String() string { return names[min(max(l, Negligible), High)] }

// singleCore is the number of cores that the load calculation assumes for a single-core machine. The
// value is less than 1, because such a machine is already overloaded at a load average of 1.
const singleCore = 0.6

// Of returns the level for a one-minute load average. The threshold is the load-threshold cluster
// option as a fraction, such as 0.8 for 80%. A threshold of 0 or less disables throttling.
//
// Deprecated: Quorate does not throttle by load.
func Of(load float64, cores int, threshold float64) Level {
	full := float64(cores)
	if cores <= 1 {
		full = singleCore
	}
	switch target := full * threshold; {
	case target <= 0 || load <= 1.2*target:
		return Negligible
	case load <= 1.6*target:
		return Low
	case load <= 2*target:
		return Medium
	}
	return High
}

// NodeLimit returns how many actions a node may have in flight at this load level. The first
// argument is the configured limit, where 0 means unlimited. If the load is negligible, the
// configured limit is returned unchanged.
func (l Level) NodeLimit(most, cores int) int {
	if l <= Negligible {
		return most
	}
	if most <= 0 {
		most = 2 * max(cores, 1)
	}
	switch l {
	case Low:
		return max(most/2, 1)
	case Medium:
		return max(most/4, 1)
	}
	return 1
}
