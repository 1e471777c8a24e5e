// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package agents

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/outcome"
)

// An ExitCode is an agent's OCF exit code.
type ExitCode = outcome.ExitCode

// The exit codes that an agent can return.
const (
	OK               = outcome.OK
	GenericError     = outcome.GenericError
	InvalidParam     = outcome.InvalidParam
	Unimplemented    = outcome.Unimplemented
	InsufficientPriv = outcome.InsufficientPriv
	NotInstalled     = outcome.NotInstalled
	NotConfigured    = outcome.NotConfigured
	NotRunning       = outcome.NotRunning
	RunningPromoted  = outcome.RunningPromoted
	FailedPromoted   = outcome.FailedPromoted
	Degraded         = outcome.Degraded
	DegradedPromoted = outcome.DegradedPromoted
	ExitUnknown      = outcome.NoExitCode
)

// A Status describes how an action ended. The values are Pacemaker's.
type Status = outcome.Status

// The execution statuses that an agent class, such as ocf or systemd, can return.
const (
	StatusDone         = outcome.Done
	StatusCancelled    = outcome.Cancelled
	StatusTimeout      = outcome.TimedOut
	StatusNotSupported = outcome.NotSupported
	StatusError        = outcome.Error
	StatusNotInstalled = outcome.NoAgent
	StatusInvalid      = outcome.Invalid
	StatusNoSecrets    = outcome.NoSecrets
)

// A Request describes one action to be run by one agent.
type Request struct {
	Provider string // OCF only
	Type     string
	Instance string // resource name as the agent sees it, such as web or clone:0
	Action   string // start, stop, monitor, …
	Interval time.Duration
	Timeout  time.Duration // 0 means no timeout
	// Params holds the instance attributes and the CRM_meta_* attributes, without the
	// OCF_RESKEY_ prefix.
	Params map[string]string
	// Env holds KEY=value entries that are added unchanged to the agent's environment.
	Env []string
	// Started is called for each process that is launched for this request. It is called
	// right after the launch, before the agent class waits for the process.
	Started func(Process)
	// If the Subreaper field is set, the agent runs as the child of a subreaper process. The subreaper tracks the
	// processes that the agent leaves behind. Some agent classes ignore this field, because their agents never
	// start a resource's processes directly.
	Subreaper *Subreaper
	// Neighbors is an optional function that returns a description of the executor's other
	// resources. The description can change while an action runs.
	Neighbors func() Neighbors
}

// Neighbors describes the resources that an executor knows about. The systemd class uses the
// description to distinguish two kinds of unit: a unit that is only a part of another unit,
// and a unit that is a cluster resource with its own stop action.
type Neighbors struct {
	// MountPoints lists the directories of the Filesystem resources that may be active.
	MountPoints []string
	// Units lists the agent types, such as "nginx", of all systemd, service and lsb resources
	// that are configured or may be active.
	Units []string
	// IsComplete is set once the controller has sent the executor the list of configured
	// resources. Until then, the Units field covers only the active resources.
	IsComplete bool
	// DisownedUnits lists the agent types of the systemd, service and lsb resources that were
	// deleted from the cluster without being stopped.
	DisownedUnits []string
}

// A Subreaper describes a subreaper: a process that runs an agent and adopts the agent's orphaned descendants. If
// the agent does not succeed, the subreaper keeps running until all of those descendants have exited.
type Subreaper struct {
	// The Mark field is a KEY=value entry that is added to the subreaper's environment. A restarted executor finds
	// the subreaper by searching for that entry.
	Mark string
	// Resource and Action name the operation that the subreaper runs. Both values are passed in the subreaper's
	// environment.
	Resource, Action string
	// The Lingers callback is called with the subreaper's process if the subreaper is still running after the
	// agent has ended.
	Lingers func(Process)
	// The Handover field is optional. It is the path of a file in which the subreaper saves the agent's outcome. If
	// Handover is set, the agent keeps running even after the subreaper's parent process has exited. A later request
	// for the same command gets the saved outcome instead of running the agent a second time.
	Handover string
}

// Probe reports whether the request is a probe, that is, a non-recurring monitor.
func (r Request) Probe() bool { return r.Action == "monitor" && r.Interval == 0 }

// Expects reports whether an exit code is the one that the cluster expects for a monitor of the requested role.
func (r Request) Expects(exit ExitCode) bool {
	switch exit {
	case Degraded:
		exit = OK
	case DegradedPromoted:
		exit = RunningPromoted
	default:
	}
	want, _ := strconv.Atoi(r.Params["CRM_meta_op_target_rc"]) // The default is OK.
	return int(exit) == want
}

// A Process identifies a running process. The start time distinguishes it from a later
// process with the same PID.
type Process struct {
	PID int `json:"pid"` // the PID is also the process group ID and the session ID
	// Start is the process's start time, in clock ticks since boot.
	Start uint64 `json:"start"`
}

// A Result is the outcome of an action.
type Result struct {
	Exit   ExitCode
	Status Status
	// Reason is a short explanation for humans: either the agent's exit reason or why the
	// agent did not run.
	Reason string
	// Stdout and Stderr hold the end of the agent's output.
	Stdout, Stderr []byte
	Started, Ended time.Time
	// Stuck is set if the agent's process could not be killed and is still running.
	Stuck bool
	// If the Stuck field is set, the Survivors field lists the process groups that could not be killed. The list
	// can include groups that the agent's child processes created. The Start field of each entry is not set.
	Survivors []Process
}

// Failed returns the Result of an action that failed outside the agent, for example because the
// agent could not be started.
func Failed(exit ExitCode, status Status, format string, args ...any) Result {
	return Result{Exit: exit, Status: status, Reason: fmt.Sprintf(format, args...)}
}

// NoSuchName returns the Result for a request that has an invalid agent name. A stop succeeds,
// because such an agent cannot have started anything. Every other action fails with "not
// installed".
func NoSuchName(action, format string, args ...any) Result {
	if action == "stop" {
		return Result{}
	}
	return Failed(NotInstalled, StatusNotInstalled, format, args...)
}

// Readable formats a duration in the style of cluster status output, for example 20s,
// 1m40s, 500ms or 1.500s.
func Readable(d time.Duration) string {
	ms := d.Milliseconds()
	if ms <= 0 {
		return "0s"
	}
	var out strings.Builder
	for _, u := range []struct {
		ms   int64
		name string
	}{{86400_000, "d"}, {3600_000, "h"}, {60_000, "m"}} {
		if n := ms / u.ms; n > 0 {
			out.WriteString(strconv.FormatInt(n, 10) + u.name)
			ms -= n * u.ms
		}
	}
	switch s := ms / 1000; {
	case s > 0 && ms%1000 > 0:
		fmt.Fprintf(&out, "%d.%03ds", s, ms%1000)
	case s > 0:
		fmt.Fprintf(&out, "%ds", s)
	case ms > 0:
		fmt.Fprintf(&out, "%dms", ms)
	}
	return out.String()
}
