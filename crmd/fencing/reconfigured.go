// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"time"
)

// This file handles changes of the fencing configuration during an operation. The levels of an operation are
// determined when the operation begins, but each device runs with the parameters that are configured when the
// device starts. If the topology changes in between, an outdated level could switch off only one of two power
// supplies and still count as a success.

// maxConfigWait limits how long an operation waits for an up-to-date configuration. The limit is long enough for a
// DC with a hung CIB daemon to hand over the DC role, or for the hung daemon to be restarted.
const maxConfigWait = 20 * time.Second

// holdIfOutdated suspends a fencing operation if the DC knows that its copy of the configuration is outdated. It
// returns true if the caller must not advance the operation. While an operation is suspended, it cannot run a
// device and cannot succeed. The operation fails if it is still suspended after maxConfigWait. Steps that restore
// the power are never suspended.
func (c *Coordinator) holdIfOutdated(m callContext, o *op) bool {
	st := o.levels[0].currentStep()
	if c.IsOutdated == nil || !c.IsOutdated() || o.req.Action == "on" || st != nil && st.lenient {
		o.heldUntil = 0
		return false
	}
	o.heldUntil = cmp.Or(o.heldUntil, m.now+maxConfigWait)
	if m.now >= o.heldUntil {
		c.finish(m, o, "the DC has not received the latest change to the fence devices; check cibd on the DC")
		return true
	}
	o.waits, o.recheckAt = true, m.now+recheckInterval
	return true
}

// updateLevel adapts the current level of a fencing operation to the latest configuration, and reports whether it
// changed the operation.
//
// If devices were added to the configured level, the level restarts with the full list of devices. If the level is
// no longer configured and none of its devices has acted yet, the level is dropped. If the level is no longer
// configured but a device has already acted, the level runs to its end in order to restore the power. In that last
// case, completing the level does not count as a successful fencing.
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
	o.recordFailure(Answer{Cause: NoDevice, Why: reconfiguredWhy(o.req.Target)})
	l.incomplete = true
	if !l.hasActed() {
		o.levels = o.levels[1:]
	}
	return true
}

func reconfiguredWhy(target string) string {
	return "the fence devices of " + target + " have changed since the request"
}

// isDeviceUnlisted reports whether the device of the current run is no longer in any level of its target.
func (c *Coordinator) isDeviceUnlisted(o *op) bool {
	if c.LevelsOf == nil {
		return false
	}
	configured, known := c.LevelsOf(o.req.Target)
	_, isListed := findDevices(slices.Concat(configured...), []string{o.device})
	return known && !isListed
}

// Digest identifies a device's agent and parameters.
func (d *Device) Digest() string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q", d.Agent, d.Params)))
}

// updateDevices restarts the current level if the configuration of one of its devices has changed, and reports
// whether it restarted the level. The restart is needed because the change might have corrected a wrong outlet
// number. Also, if the steps used different versions of the configuration, they could switch off one outlet twice
// and leave the second outlet on.
func (c *Coordinator) updateDevices(o *op) bool {
	l, planned := o.levels[0], map[string]Device{}
	for _, d := range l.requiredDevices() {
		planned[d.ID] = d // A restarted level can list a device twice. Use the later entry.
	}
	if c.LevelsOf == nil || len(planned) == 0 || l.isRestoringPower() {
		return false
	}
	isChanged := func(d Device) bool {
		return d.Agent != planned[d.ID].Agent || !maps.Equal(d.Params, planned[d.ID].Params)
	}
	ranWithOtherParameters := slices.ContainsFunc(l.steps[:l.at], func(st step) bool {
		now := c.deviceOn(st.node, st.device)
		return c.DevicesOn != nil && st.digest != "" && st.digest != now.Digest()
	})
	configured, _ := c.LevelsOf(o.req.Target)
	for _, level := range configured {
		if includes(l.requiredDevices(), level) && (ranWithOtherParameters || slices.ContainsFunc(level, isChanged)) {
			l.restartWith(planSteps(l.withParameters(level), o.req.Action))
			return true
		}
	}
	return false
}

// withParameters returns the required devices of the level with their latest parameters, and without duplicates.
// The argument holds the devices as they are configured now. If a required device is missing from the argument,
// the device is returned with its old parameters. Such a device is kept because the level might have to switch the
// device's outlet on again.
func (l *level) withParameters(changed []Device) (devices []Device) {
	for _, d := range slices.Concat(l.requiredDevices(), changed) {
		if at := slices.IndexFunc(devices, func(o Device) bool { return o.ID == d.ID }); at >= 0 {
			devices[at] = d
		} else {
			devices = append(devices, d)
		}
	}
	return devices
}

// isRestoringPower reports whether a device has been told to switch the target on again.
func (l *level) isRestoringPower() bool {
	st := l.currentStep()
	return l.at > 0 && l.steps[l.at-1].lenient || st != nil && st.lenient && len(l.tried) > 0
}

// restartWith replaces the remaining steps of the level with the given steps. If the level is
// partly done, the completed steps stay in the list, so that the level still counts as begun.
// Otherwise the operation could be withdrawn after a device had cut the power, and the power
// would never be restored.
func (l *level) restartWith(steps []step) {
	if l.currentStep() == nil {
		l.at = 0
	}
	for i := range l.steps {
		l.steps[i].digest = "" // Forget the old parameters, because the new steps repeat the old steps.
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
