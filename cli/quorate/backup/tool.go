// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package backup

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/cibsource"
)

const (
	backupShort  = "save the cluster's configuration, keys and settings in one archive"
	restoreShort = "restore the cluster's configuration, keys and settings from a backup"

	// cibTimeout limits each exchange with the CIB daemon.
	cibTimeout = time.Minute
	// client is the name under which the change log records a restore.
	client = "quorate restore"
)

// Tools returns the commands "quorate backup" and "quorate restore".
func Tools() []cli.Tool {
	return []cli.Tool{
		{Name: "backup", Short: backupShort, Dir: cli.NoLink, Run: runBackup},
		{Name: "restore", Short: restoreShort, Dir: cli.NoLink, Run: runRestore},
	}
}

func runBackup(ctx context.Context, io *cli.IO, args []string) int {
	cmd := &cobra.Command{
		Use:   "backup [FILE]",
		Short: backupShort,
		Args:  cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return create(cmd.Context(), onWholeCluster(io), append(args, "")[0])
		},
	}
	return cli.Execute(ctx, io, cmd, args)
}

func runRestore(ctx context.Context, io *cli.IO, args []string) int {
	r := &restore{io: onWholeCluster(io)}
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: restoreShort,
		Args:  cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			// With CIB_file, the configuration can be restored into that file, but nothing may change on the node.
			intoFile := cibsource.File(r.io) != "" && slices.Equal(r.only, []string{string(partCIB)})
			if err := cibsource.RequireCluster(io); err != nil && !r.dryRun && !intoFile {
				return err
			}
			r.io.Force = r.force
			return r.run(cmd.Context(), args[0])
		},
	}
	flags := cmd.Flags()
	flags.BoolVarP(&r.dryRun, "dry-run", "n", false, "Check the backup and show what would change, without changing anything")
	flags.BoolVarP(&r.yes, "yes", "y", false, "Do not ask before replacing files or the configuration")
	flags.BoolVarP(&r.force, "force", "f", false, "Restore the backup even if it comes from another cluster or lacks some nodes, or without quorum")
	flags.BoolVar(&r.modes, "modes", false, "Also restore the saved standby and maintenance settings, moves and bans, instead of keeping the current ones")
	flags.StringSliceVar(&r.only, "only", nil, "Restore only these `parts`, separated by commas: ring, settings, secrets, cib")
	return cli.Execute(ctx, io, cmd, args)
}

// onWholeCluster returns a copy of io that works neither on a shadow copy nor with the access rights of another user.
// Either would make a backup incomplete.
func onWholeCluster(io *cli.IO) *cli.IO {
	whole := *cibsource.Real(io)
	env := whole.Env
	whole.Env = func(name string) string {
		if name == "CIB_user" {
			return ""
		}
		return env(name)
	}
	return &whole
}

// mayBeRunning reports whether one of the node's daemons may be running. It returns false only if that is certain.
func mayBeRunning(ctx context.Context, io *cli.IO, daemon string) bool {
	socket := io.Socket(daemon)
	if _, err := os.Lstat(socket); errors.Is(err, fs.ErrNotExist) {
		return false
	}
	conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "unix", socket)
	if err == nil {
		_ = conn.Close()
	}
	return !errors.Is(err, syscall.ECONNREFUSED)
}

// hasLiveCIB reports whether the CIB must be reached through [cibsource.Open] instead of the node's directory.
func hasLiveCIB(ctx context.Context, io *cli.IO) bool {
	return cibsource.File(io) != "" || mayBeRunning(ctx, io, "cibd")
}
