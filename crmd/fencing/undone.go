// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"strings"
)

// A level with several outlets proves that its target is down only if they were all off at the same time. This file
// makes a level begin again if another request may have switched one of them on meanwhile.

// notePowerOn marks the levels that a run may undo. The run switches its target on or reboots it.
func (c *Coordinator) notePowerOn(r Run) {
	for _, o := range c.ops { // The order does not matter.
		if strings.EqualFold(o.req.Target, r.Target) {
			o.notePowerOn(r.Device.ID)
		}
	}
}

// notePowerOn marks the logged runs that a new run may undo, so that a later DC knows of it.
func (l *Log) notePowerOn(on Attempt) {
	for i := range l.attempts {
		if a := &l.attempts[i]; a.Action == "off" && a.Device == on.Device && strings.EqualFold(a.Target, on.Target) {
			a.isUndone = true
		}
	}
}

// notePowerOn marks each level that has told a device to switch the target off, unless the level is already restoring
// the power.
func (o *op) notePowerOn(device string) {
	for _, l := range o.levels {
		if st := l.currentStep(); st != nil && st.lenient {
			continue
		}
		ordered := l.steps[:l.at]
		if len(l.tried) > 0 { // The current step may have acted without an answer.
			ordered = l.steps[:l.at+1]
		}
		l.undone = l.undone || slices.ContainsFunc(ordered, func(s step) bool { return s.device.ID == device && s.action == "off" })
	}
}
