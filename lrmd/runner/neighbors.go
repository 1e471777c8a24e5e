// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd"
)

func mayBeUnit(a lrmd.Agent) bool {
	return a.Class == "systemd" || a.Class == "service" || a.Class == "lsb"
}

// neighborsFor describes the node's resources to the class that runs an operation. It must be called on the event loop.
func (e *Executor) neighborsFor(op lrmd.Op) (n agents.Neighbors) {
	if !mayBeUnit(op.Agent) {
		return n
	}
	for i := range e.core.Instances() {
		switch {
		case mayBeUnit(i.Agent) && i.Disowned:
			n.DisownedUnits = append(n.DisownedUnits, i.Agent.Type)
		case mayBeUnit(i.Agent):
			n.Units = append(n.Units, i.Agent.Type)
		case i.Agent.Type == "Filesystem" && !i.Disowned:
			n.MountPoints = append(n.MountPoints, i.Params["directory"])
		}
	}
	return n
}
