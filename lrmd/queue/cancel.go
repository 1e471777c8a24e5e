// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/lrmd"
)

// Cancel cancels a recurring operation, or a one-shot operation that has not started. It
// reports whether there was such an operation.
func (c *Core) Cancel(now time.Duration, k Key) (bool, []Output) {
	e := c.find(k)
	if e == nil || e.cancelled {
		return e != nil, nil
	}
	c.cancel(now, e)
	c.dispatch(now)
	return true, c.takeOutputs()
}

func (c *Core) find(k Key) *entry {
	if k.Interval > 0 {
		return c.byKey[k]
	}
	r := c.resources[k.Resource]
	if r == nil {
		return nil
	}
	for _, e := range r.queue {
		if KeyOf(e.op) == k {
			return e
		}
	}
	return nil
}

// cancel cancels e. If e is running, the agent is killed and the cancellation completes when the run ends. In every
// case, e is removed from the saved state at once. Otherwise, after a crash, the next executor could resume the
// canceled monitor.
func (c *Core) cancel(now time.Duration, e *entry) {
	c.emit(Save{Change{Dropped: true, CallID: e.call}})
	if e.recurs() {
		// Drop the monitor's last result, which will go out of date now that the resource
		// is no longer monitored.
		delete(c.history, KeyOf(e.op))
	}
	if e.phase == running {
		e.cancelled, e.replaced = true, false
		c.emit(Kill{e.run})
		return
	}
	r := c.resources[e.op.Resource]
	var res lrmd.Result
	if e.phase == queued {
		res.Queued = now - e.queuedAt
	}
	c.disarm(e)
	if slices.Contains(r.queue, e) {
		c.unready(r)
		r.queue = remove(r.queue, e)
		c.makeReady(r)
	}
	c.withdrawHolds(e)
	c.emit(Report{e.finalCanceledResult(res)})
	c.drop(e)
}

// canceledResult returns a copy of r, turned into the final result of a canceled
// call.
func canceledResult(op lrmd.Op, call int, r lrmd.Result) lrmd.Result {
	r.Op, r.CallID = op, call
	r.Status, r.ExitCode = lrmd.StatusCancelled, 0
	return r
}

// finalCanceledResult returns the final result for a canceled entry. The result keeps the last reported exit code.
// Otherwise the cancellation of a failing monitor would look like a success.
func (e *entry) finalCanceledResult(r lrmd.Result) lrmd.Result {
	r = canceledResult(e.op, e.call, r)
	r.ExitCode = e.last.exit
	return r
}

// Forget deletes a resource's history and cancels its recurring and queued operations, except stops, demotions and
// notifications. An empty name selects all resources. A one-shot operation that is already running continues, and its
// result is reported and added to the history. If the resource might be active, it is listed in the Strays field of
// [lrmd.Snapshot].
func (c *Core) Forget(now time.Duration, name string) []Output {
	names := []string{name}
	if name == "" {
		names = c.resourceNames()
	} else {
		c.noteCleanup(name)
	}
	for _, n := range names {
		c.forget(now, n)
	}
	c.dispatch(now)
	return c.takeOutputs()
}

// resourceNames returns the sorted names of all resources that have operations or history.
func (c *Core) resourceNames() []string {
	names := slices.Collect(maps.Keys(c.resources))
	for k := range c.history {
		names = append(names, k.Resource)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (c *Core) forget(now time.Duration, name string) {
	for k := range c.history {
		if k.Resource == name {
			delete(c.history, k)
		}
	}
	c.emit(Save{Change{Forgotten: name}})
	r := c.resources[name]
	if r == nil {
		return
	}
	list := slices.Clone(r.queue)
	if r.busy != nil {
		// Discard the result of a running operation only if the operation is recurring. A running one-shot operation
		// will finish after the history has been deleted, so its result is new information and must be kept.
		r.busy.forgotten = r.busy.recurs()
		if r.busy.recurs() && !r.busy.cancelled {
			list = append(list, r.busy)
		}
	}
	for _, e := range c.byKey {
		if e.op.Resource == name && (e.phase == waiting || e.phase == delayed) {
			list = append(list, e)
		}
	}
	// Do not cancel a queued stop or demotion, because it might be a retry. When an executor exits, the agent of a stop
	// or demotion keeps running. The controller then retries the request to learn the agent's result. Canceling the
	// retry would hide a failure of that agent. Do not cancel a notification either, because no later transition would
	// repeat it.
	list = slices.DeleteFunc(list, func(e *entry) bool {
		return !e.recurs() && (e.op.Action == "stop" || e.op.Action == "demote" || e.op.Action == "notify")
	})
	slices.SortFunc(list, func(a, b *entry) int { return cmp.Compare(a.call, b.call) })
	for _, e := range list {
		c.cancel(now, e)
	}
}

// cancelDelayed cancels the one-shot operations of a resource that are still waiting for their start delay. Those
// operations would otherwise hold up a stop of the resource. A demotion is not canceled, because it must run
// before the stop.
func (c *Core) cancelDelayed(now time.Duration, name string) {
	for _, e := range slices.Clone(c.resource(name).queue) {
		if e.phase == delayed && e.op.Action != "demote" {
			c.cancel(now, e)
		}
	}
}
