// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"errors"
	"io/fs"
	"os"
)

// This file handles an executor that finds new SBD settings while its node is in service, which happens when SBD is set
// up on a running cluster. An executor normally refuses to work until it watches its disks. That keeps resources off a
// starting node, but a node in service already has resources. Its controller would give up on the executor, and the
// node would be fenced or its resources started a second time. Such an executor therefore starts anyway, and reports
// that SBD cannot fence the node until it has armed the watchdog for the disks.

// isAddingSBD reports whether the node is in service and the cluster does not rely on its SBD watcher yet.
func (g *Guard) isAddingSBD() bool {
	_, err := os.Stat(g.Paths.Abs(stateFile))
	return errors.Is(err, fs.ErrNotExist) && g.InService != nil && g.InService()
}
