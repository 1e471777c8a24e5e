// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import "slices"

// An operation gets its levels when it begins, but each device runs with its current parameters. If the topology
// changes in between, an old level could switch off only one of two power supplies and still count as a success.

// updateLevel compares the current level of a fencing with the configuration, and reports whether it has changed the
// operation. If the configuration has added devices to the level, the level begins again with all of them. If the
// level is no longer configured and has not begun, it is dropped.
func (c *Coordinator) updateLevel(o *op) bool {
	l := o.levels[0]
	devices := l.requiredDevices()
	if st := l.currentStep(); c.LevelsOf == nil || len(devices) == 0 || l.incomplete || st != nil && st.lenient {
		return false
	}
	configured, known := c.LevelsOf(o.req.Target)
	if !known || slices.ContainsFunc(configured, func(level []Device) bool { return includes(devices, level) }) {
		return false
	}
	for _, level := range configured {
		if includes(level, devices) {
			l.restartWith(planSteps(level, o.req.Action))
			return true
		}
	}
	if l.at > 0 {
		return false
	}
	o.recordFailure(Answer{Cause: NoDevice, Why: "the fence devices of " + o.req.Target + " have changed since the request"})
	o.levels = o.levels[1:]
	return true
}

// restartWith replaces the steps that remain. A level that is half done keeps its completed steps, so that it is not
// withdrawn before it has restored the power.
func (l *level) restartWith(steps []step) {
	if l.currentStep() == nil {
		l.at = 0
	}
	l.steps, l.tried, l.worked = slices.Concat(l.steps[:l.at], steps), map[string]bool{}, false
}

// requiredDevices returns the devices that have to switch off or reboot the target.
func (l *level) requiredDevices() (devices []Device) {
	for _, st := range l.steps {
		if st.action != "on" {
			devices = append(devices, st.device)
		}
	}
	return devices
}

// includes reports whether every device of subset is also in set.
func includes(set, subset []Device) bool {
	for _, d := range subset {
		if _, ok := findDevices(set, []string{d.ID}); !ok {
			return false
		}
	}
	return true
}
