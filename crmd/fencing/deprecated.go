// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/fenceparam"
	"github.com/quorate/quorate/internal/value"
)

// Devices returns the configured fence devices that are not disabled, sorted by ID. Rules are evaluated for no
// particular node, and at the zero time.
//
// Deprecated: Use [Registered], which also returns the implicit watchdog device.
func Devices(root *etree.Element) []Device {
	return slices.DeleteFunc(Registered(root, time.Time{}, ""), func(d Device) bool {
		return d.Agent == WatchdogAgent && document.ByID(root, "primitive", d.ID) == nil
	})
}

// Duration parses a number with an optional unit. The default unit is seconds.
//
// Deprecated: [Device.Options] holds the parsed timeouts and delays of a device.
func Duration(v string) (time.Duration, bool) { return value.Duration(v) }

// Timeout returns the timeout that the device's parameters set for an action, or else the given default.
//
// Deprecated: Use the Timeout method of [Device.Options].
func (d *Device) Timeout(action string, common time.Duration) time.Duration {
	return d.parsedParams().Timeout(action, common)
}

// Delay returns the bounds of the random delay before the device fences a target.
//
// Deprecated: Use the Delay method of [Device.Options].
func (d *Device) Delay(action, target string) (base, limit time.Duration) {
	return d.parsedParams().Delay(action, target)
}

// parsedParams does not use d.Options, because a program for the first release sets only d.Params.
func (d *Device) parsedParams() fenceparam.Options {
	opts, _ := fenceparam.ParseOptions(d.Params) // Invalid parameters keep their defaults.
	return opts
}

// New returns a coordinator with a log of its own. The IDs of its runs begin with prefix. The caller must pass each
// event of the coordinator's output to [Coordinator.Record].
//
// Deprecated: Use [NewLog] and [Log.Coordinator].
func New(prefix string) *Coordinator {
	runs := 0
	return NewLog().Coordinator(func() string {
		runs++
		return prefix + "." + strconv.Itoa(runs)
	})
}

// Ran handles the result of running a fence device.
//
// Deprecated: Use [Coordinator.Answered].
func (c *Coordinator) Ran(now time.Duration, wall time.Time, runID string, ok bool, why string, runners []Runner) Output {
	return c.Answered(now, wall, Answer{ID: runID, OK: ok, Why: why}, runners)
}

// unknownTime stands for the time of an event that [Coordinator.Record] receives. A backoff that begins at this time
// ends at a negative time, by which [Coordinator.Pause] recognizes it.
const unknownTime = time.Duration(math.MinInt64 / 2)

// Record stores the state of an operation, and reports whether that state is new.
//
// Deprecated: Use [Log.Record].
func (c *Coordinator) Record(e Event) bool { return c.log.Record(unknownTime, e) }

// Pause returns how long the cluster has to wait before it tries to fence a target again, and the number of
// consecutive failures. Only requests of the client [Controller] count. [Coordinator.Record] is not told the time of a
// failure, so the wait begins with the next call of Pause.
//
// Deprecated: Use [Log.Pause].
func (c *Coordinator) Pause(now time.Duration, target string) (wait time.Duration, failed int) {
	key := backoffKeyOf("off", target)
	if streak := c.log.failures[key]; streak.until < 0 {
		streak.until = now + (streak.until - unknownTime)
		c.log.failures[key] = streak
	}
	return c.log.Pause(now, "off", target)
}

// Forgive clears a target's count of failed fencing attempts.
//
// Deprecated: Use [Log.ResetFailures].
func (c *Coordinator) Forgive(target string) { c.log.ResetFailures(target) }

// Drop forgets the operations in progress without recording a result. Call it when another node has become the DC.
//
// Deprecated: Discard the coordinator, and call [Log.Coordinator] when this node becomes the DC again.
func (c *Coordinator) Drop() {
	clear(c.ops)
	clear(c.left)
	c.log.inTransit, c.log.announcing = nil, nil
}

// History returns a target's fencing operations, newest first. The targets "" and "*" match all nodes.
//
// Deprecated: Use [Log.History].
func (c *Coordinator) History(target string) []Event { return c.log.History(target) }

// ClearHistory deletes a target's finished fencing operations from the history.
//
// Deprecated: Use [Log.Clear].
func (c *Coordinator) ClearHistory(target string) { c.log.Clear(target) }
