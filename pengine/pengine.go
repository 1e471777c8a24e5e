// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine

import (
	"context"
	"time"
)

// An Engine computes transitions. Package pengine/engine implements it in process, and package
// pengine/client implements it over the daemon's socket. The computation itself is the pure
// function Schedule in package pengine/sched.
type Engine interface {
	// Compute runs the scheduler on a CIB and archives the input so that it can be replayed. If ctx
	// is canceled, Compute soon stops and returns the context's error.
	Compute(ctx context.Context, req Request) (Reply, error)
	Close() error
}

// A Request is a cluster state to compute a transition for.
type Request struct {
	// CIB is the XML text of the CIB, including the status section and the have-quorum and dc-uuid
	// attributes. The caller must not modify it afterward.
	CIB []byte
	// The Now field is the time at which rules are evaluated. The caller must set it. With the zero time, the
	// scheduler would treat all nodes as being outside the cluster.
	Now time.Time
	// Reference identifies the request in log messages.
	Reference string
	// The Trial field is true for a what-if request. The input of such a request is not archived.
	Trial bool
}

// A Reply is the result of a scheduler run.
type Reply struct {
	Graph []byte // XML text of the <transition_graph> element
	// InputFile is the path of the archived input, such as .../pengine/pe-input-N.bz2. It is empty
	// if the input was not archived.
	InputFile string
	// Actions is the number of actions in the graph.
	Actions  int
	Warnings []string // problems with the configuration or the cluster state
	Errors   []string
	// RecheckBy is the time at which the scheduler must run again even if the CIB has not changed. At that time, a
	// failure-timeout or a time-based rule might change the result. RecheckBy is zero if no such run is needed.
	RecheckBy time.Time
	// FenceNodes are the names of the nodes that the graph fences.
	FenceNodes []string
	Elapsed    time.Duration
}
