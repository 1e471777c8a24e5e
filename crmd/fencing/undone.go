// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"strings"

	"github.com/beevik/etree"
)

// A fencing level with several outlets proves that the target is down only if all of the outlets were off at the
// same time. The code in this file restarts a level if another request might have switched one of the outlets on
// in the meantime.

// IsSharedOutlet reports whether the device with the given ID is one of several power switches in a fencing level of the target.
func IsSharedOutlet(root *etree.Element, devices []Device, id, target string) bool {
	return slices.ContainsFunc(Levels(root, devices, target), func(level []Device) bool {
		outlets := slices.DeleteFunc(level, func(d Device) bool { return d.Unfences || d.IsHeuristic() })
		return len(outlets) > 1 && slices.ContainsFunc(outlets, func(d Device) bool { return d.ID == id })
	})
}

// notePowerOn records that the device run r is about to switch the target on or reboot it. If a fencing level has used
// the same device for an "off" step, r might reverse that step. The method marks each such level as undone.
func (c *Coordinator) notePowerOn(r Run) {
	for _, o := range c.ops { // The order does not matter.
		if strings.EqualFold(o.req.Target, r.Target) {
			o.notePowerOn(r.Device.ID)
		}
	}
}

// notePowerOn records that a device is about to switch a target on or reboot it. This might reverse an earlier "off"
// action of the same device, so the method sets isUndone on each such action in the log. A later DC reads that flag
// when it takes over the operation.
func (l *Log) notePowerOn(on Attempt) {
	for i := range l.attempts {
		if a := &l.attempts[i]; a.Action == "off" && a.Device == on.Device && strings.EqualFold(a.Target, on.Target) {
			a.isUndone = true
		}
	}
}

// notePowerOn records that the given device is about to switch the target on. If a level of this operation has
// already used that device for an "off" step, the method marks the level as undone. It skips levels that are
// already restoring the power.
func (o *op) notePowerOn(device string) {
	for _, l := range o.levels {
		if l.isPastPowerOff() {
			continue
		}
		ordered := l.steps[:l.at]
		// Include the current step. Its device may have acted even though no answer has arrived.
		if len(l.tried) > 0 {
			ordered = l.steps[:l.at+1]
		}
		l.undone = l.undone || slices.ContainsFunc(ordered, func(s step) bool { return s.device.ID == device && s.action == "off" })
	}
}

// distrustOutlets is called if another partition might have restored the outlets that the operation has switched
// off. A level with outlets left starts over, but only once, so that a node that keeps rejoining cannot keep it from its
// last outlet. Otherwise the level runs to its end, which restores the power after a reboot, and counts as failed.
func (o *op) distrustOutlets() {
	for _, l := range o.levels {
		switch {
		case l.undone || !l.hasActed() || l.isRestoringPower() || !l.hasSeveralOutlets():
		case !l.isPastPowerOff() && !l.hasStartedOver:
			l.undone, l.hasStartedOver = true, true
		default:
			l.incomplete = true
			o.cause = Withdrawn
			o.lastWhy = "another partition may have switched an outlet of " + o.req.Target + " on again; " +
				"repeat the fencing if it is still needed"
		}
	}
}

// hasSeveralOutlets reports whether the level needs more than one device to switch its target off.
func (l *level) hasSeveralOutlets() bool {
	n := 0
	for _, st := range l.steps {
		if st.action == "off" && !st.device.IsHeuristic() {
			n++
		}
	}
	return n > 1
}
