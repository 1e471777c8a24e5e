// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// BlockedReason is the exit reason of an operation that timed out waiting for an
// unkillable agent to exit.
const BlockedReason = "an earlier agent process cannot be killed and may still change the resource"

// Abandon is like [Core.Finished], but is called if the agent's process survived SIGKILL. That process might still
// change the resource. For example, a hung mount command completes when its disk comes back. Abandon therefore
// blocks the resource until [Core.Unblock] is called. If the operation is a monitor, the resource is not blocked,
// because a monitor changes nothing.
func (c *Core) Abandon(now time.Duration, run Run, res lrmd.Result) (blocked bool, out []Output) {
	e := c.running[run]
	blocked = e != nil && e.op.Action != "monitor"
	if blocked {
		c.Block(now, e.op.Resource)
		c.emit(Save{Change{Blocked: e.op.Resource}})
	}
	return blocked, c.Finished(now, run, res)
}

// Block prevents a resource's operations from starting. The resource stays blocked until [Core.Unblock] has been called
// once for each call to Block. An operation that waits longer than its timeout fails.
func (c *Core) Block(now time.Duration, name string) {
	c.blocked[name]++
	r := c.resources[name]
	if r == nil || c.blocked[name] > 1 {
		return
	}
	c.unready(r)
	for _, e := range r.queue {
		if e.phase == queued {
			c.arm(e, now+e.op.Timeout)
		}
	}
}

// Unblock records that a process that was blocking a resource has exited.
func (c *Core) Unblock(now time.Duration, name string) []Output {
	c.blocked[name]--
	if c.blocked[name] > 0 {
		return nil
	}
	delete(c.blocked, name)
	c.changeHolds(name, func() { c.endMigration(name) })
	if r := c.resources[name]; r != nil {
		for _, e := range r.queue {
			if e.phase == queued {
				c.disarm(e)
			}
		}
		c.makeReady(r)
	}
	c.dispatch(now)
	return c.takeOutputs()
}

// CheckForget returns an error if the history of the named resource must not be deleted yet. An empty name selects
// all resources. The history must be kept while the agent of a failed migrate_to might still be running. The
// result of that migrate_to is the only evidence that the resource could still become active on another node.
func (c *Core) CheckForget(name string) error {
	for _, blocked := range slices.Sorted(maps.Keys(c.blocked)) {
		res, found := c.history[Key{Resource: blocked, Action: "migrate_to"}]
		if found && res.Status != lrmd.StatusDone && (name == "" || name == blocked) {
			return fmt.Errorf("cannot erase the history of %s, because its agent cannot be killed and may still complete "+
				"a migration; try again when the agent has exited, or fence the node", blocked)
		}
	}
	return nil
}

// expire fails an operation that timed out while its resource was blocked.
func (c *Core) expire(now time.Duration, e *entry) {
	r := c.resources[e.op.Resource]
	r.queue = remove(r.queue, e)
	c.withdrawHolds(e)
	c.handleResult(now, e, lrmd.Result{
		Op:         e.op,
		CallID:     e.call,
		ExitCode:   outcome.GenericError,
		Status:     lrmd.StatusTimeout,
		ExitReason: BlockedReason,
		Queued:     now - e.queuedAt,
	})
}

// Unsettled returns the resources that a leftover agent of the previous executor might still change. The caller uses
// this list if it finds such an agent but cannot tell which operation started it. The caller must then assume that the
// agent can change any resource in the list.
func (s Saved) Unsettled() []string {
	names := slices.Concat(s.Blocked, s.Strays)
	for _, p := range s.Once {
		if p.Op.Action != "monitor" {
			names = append(names, p.Op.Resource)
		}
	}
	for _, r := range s.Results {
		if r.Op.Action != "monitor" && r.Status != lrmd.StatusDone {
			names = append(names, r.Op.Resource)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
