// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"context"
	"slices"

	"github.com/quorate/quorate/agents"
)

// SetUnits implements [lrmd.Executor].
func (e *Executor) SetUnits(ctx context.Context, types []string) error {
	types = slices.Clone(types)
	return e.runInLoop(ctx, func() {
		e.units = &types
		e.updateNeighbors()
	})
}

// updateNeighbors rebuilds the summary of the node's resources that agent classes read through
// currentNeighbors. It must be called on the event loop.
func (e *Executor) updateNeighbors() {
	var n agents.Neighbors
	if e.units != nil {
		n.Units, n.IsComplete = slices.Clone(*e.units), true
	}
	for i := range e.core.Instances() {
		switch {
		case i.Agent.MayBeUnit() && i.Disowned:
			n.DisownedUnits = append(n.DisownedUnits, i.Agent.Type)
		case i.Agent.MayBeUnit():
			n.Units = append(n.Units, i.Agent.Type)
		case i.Agent.Type == "Filesystem" && !i.Disowned:
			n.MountPoints = append(n.MountPoints, i.Params["directory"])
		}
	}
	e.neighbors.Store(&n)
}

// currentNeighbors returns the latest summary of the node's resources, as built by
// updateNeighbors. It may be called from any goroutine.
func (e *Executor) currentNeighbors() agents.Neighbors {
	if n := e.neighbors.Load(); n != nil {
		return *n
	}
	return agents.Neighbors{}
}
