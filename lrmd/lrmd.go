// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd/hold"
)

// An Agent identifies a resource agent.
type Agent struct {
	Class    string // ocf, lsb, systemd, service, stonith
	Provider string // OCF only
	Type     string
}

// IsConnection reports whether a is the agent that manages a connection to a remote node.
func (a Agent) IsConnection() bool {
	return a == Agent{Class: "ocf", Provider: "pacemaker", Type: "remote"}
}

// AgentUmask is the umask that resource agents expect. Go cannot set the umask of a child
// process, so the daemon sets this umask for itself and the agents inherit it. The daemon
// therefore creates its own files with explicit modes.
const AgentUmask = 0o026

// ExitCode is an agent's OCF exit code, such as 0 (ok), 7 (not running) or 193 (unknown).
type ExitCode = outcome.ExitCode

// OpStatus describes how an operation ended. The values are Pacemaker's.
type OpStatus = outcome.Status

// The operation statuses, as in Pacemaker's pcmk_exec_status.
const (
	StatusUnknown      = outcome.Undecided
	StatusPending      = outcome.Pending
	StatusDone         = outcome.Done
	StatusCancelled    = outcome.Cancelled
	StatusTimeout      = outcome.TimedOut
	StatusNotSupported = outcome.NotSupported
	StatusError        = outcome.Error
	StatusErrorHard    = outcome.ErrorHard
	StatusErrorFatal   = outcome.ErrorFatal
	StatusNotInstalled = outcome.NoAgent
	StatusNotConnected = outcome.NotConnected
	StatusInvalid      = outcome.Invalid
	StatusNoSecrets    = outcome.NoSecrets
)

// An Op is one operation to run on a resource of this node.
type Op struct {
	Resource string // instance name as agents see it, such as web or clone:0
	Agent    Agent
	Action   string        // start, stop, monitor, promote, demote, notify, migrate_to, …
	Interval time.Duration // 0 to run once; otherwise repeats until canceled
	Timeout  time.Duration
	// StartDelay delays the first run.
	StartDelay time.Duration
	// Params holds the instance attributes and the CRM_meta_* attributes, without the
	// OCF_RESKEY_ prefix.
	Params map[string]string
	// UserData is returned with each result. The controller stores the transition key in
	// it.
	UserData string
	// Permit lets an activation pass the roll call; see package hold. It is zero if the activation needs no claim.
	Permit hold.Permit `json:"-"`
	// If Every is set, each result of a recurring operation is reported, not only the
	// results that differ from the previous one.
	Every bool
}

// A Result is the outcome of one run of an operation.
type Result struct {
	Op         Op
	CallID     int // sequence number of the accepted Op, starting at 1
	ExitCode   ExitCode
	Status     OpStatus
	ExitReason string
	Output     string // the end of standard output and standard error
	Started    time.Time
	Ended      time.Time
	Queued     time.Duration // time spent waiting to run
	Ran        time.Duration
	// Lost is set if the operation was in flight when the executor stopped or crashed.
	// The result is then synthesized by the executor.
	Lost bool
}

// MayBeUnit reports whether the agent's class can run a resource as a systemd unit.
func (a Agent) MayBeUnit() bool {
	return a.Class == "systemd" || a.Class == "service" || a.Class == "lsb"
}

// An Executor runs agents on this node and knows nothing about the cluster. It is safe
// for concurrent use. Operations on one resource run one at a time, in the order
// submitted. Operations on different resources run concurrently, up to a limit.
type Executor interface {
	// Execute queues an operation and returns its call ID immediately. The result is
	// delivered through Watch. A recurring operation replaces any operation with the same
	// resource, action and interval, and the replaced operation is reported as canceled.
	//
	// It is safe to retry Execute if the reply was lost. A request counts as a retry if it has the same UserData,
	// resource, action and interval as an earlier request. A retry runs nothing and returns the earlier call ID. If the
	// earlier operation has finished and is still the resource's latest operation, its result is delivered through
	// Watch again. The executor remembers the last few thousand finished operations. Operations without UserData are
	// never treated as retries.
	//
	// A new operation with a permit fails with [hold.ErrExpired] unless the permit is valid. An activation fails with
	// [ErrBusy] if its holds cannot be stored.
	Execute(ctx context.Context, op Op) (callID int, err error)
	// Cancel cancels a recurring operation, or a one-shot operation that has not started. If the recurring operation is
	// running, Cancel kills the agent and waits for it to exit. The operation is reported as canceled even if it has no
	// result yet. Cancel returns false if the operation does not exist, for example because an earlier cancellation has
	// completed.
	Cancel(ctx context.Context, resource, action string, interval time.Duration) (known bool, err error)
	// Forget cancels all recurring operations of a resource, reports them as canceled and deletes the resource's
	// history. It also cancels queued one-shot operations, except stops, demotions and notifications. An empty
	// name selects all resources. Forget is idempotent.
	//
	// If a resource's agent hung during a migration and could not be killed, the agent might still move the
	// resource to another node. In that case, Forget returns an error and changes nothing.
	Forget(ctx context.Context, resource string) error
	// Disown stops tracking a resource while leaving it running. It is like Forget for one resource, but also marks the
	// resource's [Instance] as disowned.
	Disown(ctx context.Context, resource string) error
	// Seal makes all existing permits expire. The executor then sends a [hold.Update] that has the tag and lists all holds.
	Seal(ctx context.Context, tag string) error
	// Pin announces a live migration from the node named source. It adds the holds of [hold.OfPin], and an [Instance] with
	// an unknown agent unless the resource has one. An empty source removes the resource's pins. Only a stop or probe that
	// begins after that ends the resource's hold. A permit is good once, so a retry can fail with [hold.ErrExpired].
	Pin(ctx context.Context, permit hold.Permit, resource, source string) error
	// SetUnits replaces the executor's list of resources that might be systemd units. The list holds the agent type of
	// each configured resource for which [Agent.MayBeUnit] is true, and is kept until the executor exits. The executor
	// cannot derive the list from its operations, because deleting a resource does not always cause an operation.
	SetUnits(ctx context.Context, types []string) error
	// Watch subscribes to results. The subscription starts with a snapshot, which holds
	// each operation's latest result and the operations in flight. New results follow.
	//
	// The snapshot's Boot field changes when the executor restarts. The executor's state
	// survives a crash, but not a clean shutdown or a reboot.
	Watch(ctx context.Context) (Watch, error)
	// WatchHolds is like Watch, but also delivers each [hold.Update], before the result that caused it. It fails with
	// [ErrOutdated] if the executor's release has no holds.
	WatchHolds(ctx context.Context) (HoldWatch, error)
	// Metadata returns an agent's metadata as XML.
	Metadata(ctx context.Context, a Agent) (string, error)
	// The Agents method lists the agent types that belong to a class and a provider. The Providers method lists
	// the OCF providers that have an agent of the given type, or all providers if typ is "". The Classes method
	// lists the available classes.
	Agents(ctx context.Context, class, provider string) ([]string, error)
	Providers(ctx context.Context, typ string) ([]string, error)
	Classes(ctx context.Context) ([]string, error)
	Close() error
}

// A Watch is a subscription to the executor's results.
type Watch interface {
	Snapshot() Snapshot
	Next(ctx context.Context) (Result, error)
	Close() error
}

// A Snapshot is the executor's state at the start of a watch.
type Snapshot struct {
	Boot      string   // changes each time the daemon starts
	Results   []Result // latest result for each resource, action and interval
	Recurring []Op
	InFlight  []Op
	// Strays lists the resources that might be active but have no operation result that shows their state. A call to
	// Forget or a restart of the executor has erased the results of these resources. A reboot empties the list.
	Strays []string
	// Instances lists all resources that may be active.
	Instances []Instance
}
