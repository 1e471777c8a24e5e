// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"time"

	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
)

// DefaultTimeout is the timeout of an operation that does not specify one.
const DefaultTimeout = 20 * time.Second

// maxSpan is the maximum interval, start delay or timeout.
const maxSpan = 10 * 365 * 24 * time.Hour

// Config holds the limits of the operation queue.
type Config struct {
	// MaxOnce and MaxRecurring limit how many one-shot and recurring operations run
	// concurrently.
	MaxOnce, MaxRecurring int
	// MaxOps limits the total number of operations. The total includes running operations, queued operations, and
	// recurring operations that are waiting for their next run.
	MaxOps int
}

// DefaultConfig returns the default limits for a machine with the given number of CPUs.
func DefaultConfig(cpus int) Config {
	n := max(4, 2*cpus)
	return Config{MaxOnce: n, MaxRecurring: n, MaxOps: 20_000}
}

// A Key identifies an operation on a resource.
type Key struct {
	Resource, Action string
	Interval         time.Duration
}

// KeyOf returns the operation's key.
func KeyOf(op lrmd.Op) Key { return Key{op.Resource, op.Action, op.Interval} }

// A Run identifies one execution of an operation.
type Run uint64

// An Output is an action that the queue asks its caller to perform.
type Output interface{ output() }

// Start instructs the caller to run an operation now.
type Start struct {
	Run    Run
	CallID int
	Op     lrmd.Op
}

// Kill instructs the caller to kill a running operation. The caller must still notify the
// queue when the operation has ended.
type Kill struct{ Run Run }

// Report instructs the caller to send a result to the watchers.
type Report struct{ Result lrmd.Result }

// Announce instructs the caller to store the holds of an update, and to send the update to the watchers.
type Announce struct{ Update hold.Update }

// Save instructs the caller to write a change to the journal.
type Save struct{ Change Change }

// A Change is an update to the state that survives a crash of the executor.
type Change struct {
	// The Accepted field holds an operation that was just added to the queue. The CallID field
	// holds the call ID of that operation.
	Accepted *lrmd.Op
	CallID   int
	// Result is a result to add to the history.
	Result *lrmd.Result
	// The Dropped flag is set if an operation ended without a result. The CallID field identifies that operation.
	Dropped bool
	// Forgotten names a resource whose history was deleted.
	Forgotten string
	// Disowned names a resource whose [lrmd.Instance] was marked as disowned.
	Disowned string
	// The Instance field, if set, replaces the recorded [lrmd.Instance] of the same resource.
	Instance *lrmd.Instance
	// Blocked names a resource whose agent could not be killed.
	Blocked string
}

func (Start) output()    {}
func (Kill) output()     {}
func (Report) output()   {}
func (Announce) output() {}
func (Save) output()     {}

// Saved is the state that survives a crash of the executor.
type Saved struct {
	LastCall  int
	Results   []lrmd.Result
	Recurring []Pending
	// Once lists the one-shot operations that were accepted but have no result
	// yet.
	Once []Pending
	// Strays lists the resources whose state is unknown; see [lrmd.Snapshot].
	Strays []string
	// Instances lists the resources that may be active.
	Instances []lrmd.Instance
	// Blocked lists the resources that an unkillable agent may still change.
	Blocked []string
}

// A Pending is an accepted operation and its call ID.
type Pending struct {
	CallID int
	Op     lrmd.Op
}
