// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package corosync

import (
	"context"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
)

// This file holds the entry points for other front ends, such as the crm shell. Each function prints its result and
// any error as the corresponding tool does. The returned error carries only the tool's exit code.

// ShowLinks prints the status of this node's links as corosync-cfgtool does.
func ShowLinks(ctx context.Context, io *cli.IO) error {
	return asError(runCfgtoolAction(ctx, io, "s", "", "", false, false))
}

// Reload makes all nodes reload corosync.conf as corosync-cfgtool does.
func Reload(ctx context.Context, io *cli.IO, force bool) error {
	return asError(runCfgtoolAction(ctx, io, "R", "", "", false, force))
}

// ShowQuorum prints the quorum status as corosync-quorumtool does.
func ShowQuorum(ctx context.Context, io *cli.IO) error {
	return asError(newQuorumtool(io).connectAndRun(ctx))
}

// ShowDevice prints the status of the quorum device as corosync-qdevice-tool does.
func ShowDevice(ctx context.Context, io *cli.IO) error { return asError(printDevice(ctx, io, false)) }

// ShowKey prints one key of the configuration map as corosync-cmapctl does.
func ShowKey(ctx context.Context, io *cli.IO, key string) error {
	c := &cmapctl{io: io, action: "g"}
	return asError(c.connectAndRun(ctx, []string{key}))
}

func asError(code int) error {
	if code == exitOK {
		return nil
	}
	return exit.Silent(exit.Code(code))
}
