// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package backup

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/admin/backup"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/internal/quote"
)

const (
	backupShort  = "save the cluster's configuration, keys and settings in one archive"
	restoreShort = "restore the cluster's configuration, keys and settings from a backup"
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
			saved, err := backup.Create(cmd.Context(), nodeOf(io, io.Force), cli.Release, append(args, "")[0])
			if err != nil {
				return toolError("quorate backup", "quorate backup: cannot read the CIB", err)
			}
			io.Printf("Saved %s in %s\nThe file contains keys and passwords. Protect it like root's password.\n", saved.Contents, saved.Path)
			return nil
		},
	}
	return cli.Execute(ctx, io, cmd, args)
}

// A restore is one run of "quorate restore".
type restore struct {
	backup.Options

	io          *cli.IO
	dryRun, yes bool
}

func runRestore(ctx context.Context, io *cli.IO, args []string) int {
	r := &restore{io: io}
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: restoreShort,
		Args:  cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			// With CIB_file, the configuration can be restored into that file, but nothing may change on the node.
			intoFile := nodeOf(io, r.Force).UsesFile && r.OnlyCIB()
			if err := cibsource.RequireCluster(io); err != nil && !r.dryRun && !intoFile {
				return err
			}
			return toolError("quorate restore", "quorate restore", r.run(cmd.Context(), args[0]))
		},
	}
	flags := cmd.Flags()
	flags.BoolVarP(&r.dryRun, "dry-run", "n", false, "Check the backup and show what would change, without changing anything")
	flags.BoolVarP(&r.yes, "yes", "y", false, "Do not ask before replacing files or the configuration")
	flags.BoolVarP(&r.Force, "force", "f", false, "Restore the backup even if it comes from another cluster or lacks some nodes, or without quorum")
	flags.BoolVar(&r.Modes, "modes", false, "Also restore the saved standby and maintenance settings, moves and bans, instead of keeping the current ones")
	flags.StringSliceVar(&r.Only, "only", nil, "Restore only these `parts`, separated by commas: ring, settings, secrets, cib")
	return cli.Execute(ctx, io, cmd, args)
}

func (r *restore) run(ctx context.Context, source string) error {
	plan, err := backup.Prepare(ctx, nodeOf(r.io, r.Force), source, r.Options)
	if err != nil {
		return err
	}
	for _, line := range plan.Describe() {
		r.io.Printf("%s\n", quote.Line(line))
	}
	if err := plan.Refusal(); err != nil {
		return err
	}
	switch {
	case plan.IsEmpty():
		r.io.Printf("Nothing needs to be restored.\n")
		if r.dryRun {
			return nil
		}
		return plan.Apply(ctx) // confirms the configuration
	case r.dryRun:
		r.io.Printf("This was a dry run, so nothing was changed.\n")
		return nil
	case !r.yes && plan.Replaces() && !r.isApproved(ctx), ctx.Err() != nil:
		return exit.Errorf(exit.Unsafe, "quorate restore: nothing was changed; answer yes or add --yes to make these changes")
	}
	if err := plan.Apply(ctx); err != nil {
		return err
	}
	r.io.Printf("The backup is restored.\n")
	return nil
}

// isApproved asks the user for approval.
func (r *restore) isApproved(ctx context.Context) bool {
	r.io.Printf("Restore? (y/N) ")
	answer := make(chan string, 1)
	go func() { // a read from the terminal cannot be canceled, so it may last until the process exits
		line, _ := bufio.NewReader(r.io.Stdin).ReadString('\n')
		answer <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case <-ctx.Done():
		return false
	case a := <-answer:
		return a == "y" || a == "yes"
	}
}

// nodeOf returns the local node. Its CIB is neither a shadow copy nor limited by the access rights of another user,
// because either would make a backup incomplete.
func nodeOf(io *cli.IO, force bool) backup.Node {
	whole := cibsource.Real(io)
	whole.Force = force
	env := whole.Env
	whole.Env = func(name string) string {
		if name == "CIB_user" {
			return ""
		}
		return env(name)
	}
	return backup.Node{
		Paths:    io.Paths,
		OpenCIB:  func() (cib.Store, error) { return cibsource.Open(whole) },
		UsesFile: cibsource.File(whole) != "",
		Warn:     func(text string) { io.Errorf("WARNING: %s\n", text) },
	}
}

var exitCodes = map[backup.Reason]exit.Code{
	backup.BadOption:  exit.Usage,
	backup.NoInput:    exit.NoInput,
	backup.NoCIB:      exit.NoSuch,
	backup.BadArchive: exit.DataErr,
	backup.BadConfig:  exit.Config,
	backup.Denied:     exit.InsufficientPriv,
	backup.Unreadable: exit.IOErr,
	backup.Unwritable: exit.CantCreat,
	backup.Refused:    exit.Unsafe,
}

// toolError converts an error into the tool's message and exit code. If the CIB cannot be used, the message begins with
// cibPrefix instead of the tool's name.
func toolError(tool, cibPrefix string, err error) error {
	e, ok := errors.AsType[*backup.Error](err)
	switch {
	case !ok:
		return err
	case e.Reason == backup.CIBUnusable:
		return cibsource.Failed(cibPrefix, e.Err)
	}
	return exit.Errorf(cmp.Or(exitCodes[e.Reason], cibsource.Code(e.Err)), "%s: %w", tool, err)
}
