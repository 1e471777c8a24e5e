// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package records

import (
	"context"
	"time"

	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/crmd/machine"
)

// Records provides access to the cluster's records with one user's permissions. Its methods return the errors defined
// in package crmd.
type Records interface {
	// Access returns the user's restrictions.
	Access(ctx context.Context) (Access, error)
	// Changes lists the recent configuration changes that this node has stored, newest first.
	Changes(ctx context.Context) ([]Change, error)
	// Reverse finds the write that produced the given epoch, and returns a change that
	// undoes it.
	Reverse(ctx context.Context, epoch uint64) (merge.Change, error)
	// Inputs returns the saved scheduler inputs of all nodes, oldest first. It also returns the names of the nodes
	// that answered the query.
	Inputs(ctx context.Context) (inputs []Input, nodes []string, err error)
	// Read returns a saved input in a form that document.Parse accepts.
	Read(ctx context.Context, node, name string) ([]byte, error)
	// CheckDevice tests a fence device from every node that is allowed to use it. It does not fence any node.
	CheckDevice(ctx context.Context, device string) ([]Check, error)
	Inspector
}

// An Inspector reports on the machines of the cluster.
type Inspector interface {
	// Machines returns a report from each node whose controller is running and reachable, sorted by node.
	Machines(ctx context.Context) ([]machine.Report, error)
}

// An Input identifies a saved scheduler input.
type Input struct {
	Node, Name string
	Saved      time.Time
}

// String returns NODE/NAME.
func (i Input) String() string { return i.Node + "/" + i.Name }

// A Check is one node's attempt to contact a fence device.
type Check struct {
	Node    string
	Failure string // the error message, or "" if the device responded
	Took    time.Duration
}
