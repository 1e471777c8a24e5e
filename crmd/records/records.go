// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package records

import (
	"context"
	"time"

	"github.com/quorate/quorate/cib/merge"
)

// Records are the cluster's records as one user may see them. Errors are those of package crmd.
type Records interface {
	// Access describes the user's rights.
	Access(ctx context.Context) (Access, error)
	// Changes lists the latest changes of the configuration that this node stored, newest first.
	Changes(ctx context.Context) ([]Change, error)
	// Reverse returns what undoes the change that led to an epoch.
	Reverse(ctx context.Context, epoch uint64) (merge.Change, error)
	// Inputs lists the saved inputs, oldest first, and the nodes that answered.
	Inputs(ctx context.Context) (inputs []Input, nodes []string, err error)
	// Read returns a saved input, for document.Parse.
	Read(ctx context.Context, node, name string) ([]byte, error)
	// CheckDevice has every node that may use a fence device contact it. It fences nothing.
	CheckDevice(ctx context.Context, device string) ([]Check, error)
}

// An Input names a saved input of the policy engine.
type Input struct {
	Node, Name string
	Saved      time.Time
}

// String returns NODE/NAME.
func (i Input) String() string { return i.Node + "/" + i.Name }

// A Check is one node's attempt to contact a fence device.
type Check struct {
	Node    string
	Failure string // "" where the device answered
	Took    time.Duration
}
