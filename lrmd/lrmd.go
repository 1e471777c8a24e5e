// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/outcome"
)

// An Agent names a resource agent.
type Agent struct {
	Class    string // ocf, lsb, systemd, service, stonith
	Provider string // OCF only
	Type     string
}

// IsConnection reports whether the agent connects a remote node.
func (a Agent) IsConnection() bool {
	return a == Agent{Class: "ocf", Provider: "pacemaker", Type: "remote"}
}

// AgentUmask is what resource agents are used to. A child cannot be given one,
// so it is the daemon's own; what the daemon writes itself has explicit modes.
const AgentUmask = 0o026

// ExitCode is an agent's result in OCF's numbers (0 ok, 7 not running, …; 193
// is unknown).
type ExitCode = outcome.ExitCode

// OpStatus is how an operation ended, in Pacemaker's numbers.
type OpStatus = outcome.Status

// The operation statuses of pcmk_exec_status.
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
	Resource string // instance name as agents see it: web, clone:0
	Agent    Agent
	Action   string        // start, stop, monitor, promote, demote, notify, migrate_to, …
	Interval time.Duration // 0 is once; else it recurs until cancelled
	Timeout  time.Duration
	// StartDelay delays the first run.
	StartDelay time.Duration
	// Params are the instance attributes and the CRM_meta_* ones, without the
	// OCF_RESKEY_ prefix.
	Params map[string]string
	// UserData comes back with each result: the transition key.
	UserData string
	// Every reports every result of a recurring operation, not only changes.
	Every bool
}

// A Result is the end of one run of an operation.
type Result struct {
	Op         Op
	CallID     int // grows by one for each Op accepted, from 1
	ExitCode   ExitCode
	Status     OpStatus
	ExitReason string
	Output     string // last bytes of standard output and error, bounded
	Started    time.Time
	Ended      time.Time
	Queued     time.Duration // waited before it ran
	Ran        time.Duration
	// Lost marks a result that the executor makes up after its own
	// restart, for an operation that was in flight.
	Lost bool
}

// An Executor runs agents on this node. It knows no cluster. It is safe for
// concurrent use; operations of one resource run one at a time in the order
// given, those of different resources side by side (bounded).
type Executor interface {
	// Execute queues an operation and returns its call id at once. The result
	// comes through Watch. A recurring operation takes the place of one of the
	// same resource, action and interval, which is reported as cancelled.
	//
	// Execute may be repeated when its answer was lost: an operation with the same
	// UserData, resource, action and interval as one accepted before runs nothing
	// and returns the call id of the first. If that has ended, its result comes
	// through Watch again, unless other operations of the resource followed it. Of operations that have ended the last few thousand are
	// remembered; those without UserData are all different.
	Execute(ctx context.Context, op Op) (callID int, err error)
	// Cancel ends a recurring operation, or a one-shot operation that has not
	// started; a run under way is killed and awaited. Either way it is reported
	// as cancelled, also before its first result. known is false where there is no
	// such operation, so also where Cancel is repeated after its end.
	Cancel(ctx context.Context, resource, action string, interval time.Duration) (known bool, err error)
	// Forget ends all recurring operations of a resource, which are reported as
	// cancelled, and drops its history; "" is all resources. To repeat it does no
	// harm.
	Forget(ctx context.Context, resource string) error
	// Watch returns what is known (last result of each operation per resource,
	// operations in flight), then each result. Boot tells a restarted executor
	// from the one before: one that follows a death knows what that one knew, one
	// that follows an orderly stop or a boot of the machine knows nothing.
	Watch(ctx context.Context) (Watch, error)
	// Metadata returns the agent's metadata, XML text.
	Metadata(ctx context.Context, a Agent) (string, error)
	// Agents lists the types of a class and provider; Providers the OCF
	// providers (of a type, or all); Classes the classes available.
	Agents(ctx context.Context, class, provider string) ([]string, error)
	Providers(ctx context.Context, typ string) ([]string, error)
	Classes(ctx context.Context) ([]string, error)
	Close() error
}

// A Watch is a running watch of results.
type Watch interface {
	Snapshot() Snapshot
	Next(ctx context.Context) (Result, error)
	Close() error
}

// A Snapshot is what the executor knew when the watch began.
type Snapshot struct {
	Boot      string   // differs after each start of the daemon
	Results   []Result // last of each resource, action and interval
	Recurring []Op
	InFlight  []Op
	// Strays are the resources that may have been running when a former executor was stopped
	// in this boot of the machine, and of which there is no result since.
	Strays []string
}
