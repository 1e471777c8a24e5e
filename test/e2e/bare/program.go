// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package bare

import (
	"context"
	"os/exec"
)

// Program returns a command that runs any program with the user and the environment of the node's tools.
func (n *Node) Program(ctx context.Context, path string) *exec.Cmd {
	cmd := n.command(ctx)
	cmd.Path, cmd.Args = path, []string{path}
	return cmd
}
