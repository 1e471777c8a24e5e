// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibhistory

import (
	"context"
	"errors"
	"io/fs"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/history"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/output"
)

const short = "list and undo configuration changes, and show earlier configurations"

// Tools returns the "quorate cib" command.
func Tools() []cli.Tool {
	return []cli.Tool{{Name: "cib", Short: short, Dir: cli.NoLink, Run: Run}}
}

// maxTries limits how often an undo is retried because of concurrent writes.
const maxTries = 20

// namesTimeout limits how long the log command waits for the CIB, which supplies the names of nodes.
const namesTimeout = 2 * time.Second

// These are the output formats.
const (
	asText = "text"
	asJSON = "json"
)

type invocation struct {
	io     *cli.IO
	number int
	as     string
	patch  bool
	dry    bool
	modes  bool
}

// Run implements "quorate cib".
func Run(ctx context.Context, io *cli.IO, args []string) int {
	c := invocation{io: io}
	cmd := &cobra.Command{
		Use:   "cib {log|show|undo} [VERSION] | {discarded|restore|dismiss} [NUMBER]",
		Short: short,
		Args:  cobra.RangeArgs(1, 2),
		RunE:  func(cmd *cobra.Command, args []string) error { return c.run(cmd.Context(), args) },
	}
	fs := cmd.Flags()
	fs.IntVarP(&c.number, "number", "n", 20, "Maximum number of changes that the log command shows; 0 shows all")
	fs.BoolVarP(&c.patch, "patch", "p", false, "Make the log command show the changes as patchsets for cibadmin --patch")
	c.as = asText
	output.FormatFlag(fs, &c.as, "", output.Text, "json (only for the log command)")
	fs.BoolVar(&c.dry, "dry-run", false, "Show what the undo or restore command would do, without changing anything")
	fs.BoolVarP(&io.Force, "force", "f", io.Force, "Undo or restore even without quorum, although a later merge could discard the change")
	fs.BoolVar(&c.modes, "modes", false, "Make the restore command also restore the saved standby and maintenance settings, moves and bans")
	return cli.Execute(ctx, io, cmd, args)
}

func (c *invocation) run(ctx context.Context, args []string) error {
	switch {
	case c.as != asText && c.as != asJSON:
		return exit.Errorf(exit.Usage, "quorate cib: unknown output format %q: use text or json", c.as)
	case c.as == asJSON && (args[0] != "log" || c.patch):
		return exit.Errorf(exit.Usage, "quorate cib: --output-as=json works only with the log command, and without --patch")
	}
	if args[0] == "discarded" || args[0] == "restore" || args[0] == "dismiss" {
		return c.runDiscardedCommand(ctx, args[0], args[1:])
	}
	var version cib.Version
	if len(args) == 2 {
		var err error
		if version, err = history.ParseVersion(args[1]); err != nil {
			return exit.Errorf(exit.Usage, "quorate cib: %w", err)
		}
	}
	switch {
	case args[0] == "log":
		return c.printLog(ctx, version)
	case args[0] != "show" && args[0] != "undo":
		return exit.Errorf(exit.Usage,
			"quorate cib: unknown command %q: use log, show, undo, discarded, restore or dismiss", args[0])
	case len(args) < 2:
		return exit.Errorf(exit.Usage,
			"quorate cib: %s needs a version; run 'quorate cib log' to list the versions", args[0])
	}
	store, err := cibsource.Open(c.io)
	if err != nil {
		return cibsource.Failed("quorate cib", err)
	}
	defer func() { _ = store.Close() }()
	if args[0] == "show" {
		return c.show(ctx, store, version)
	}
	return c.undo(ctx, store, version)
}

func (c *invocation) changes() history.Changes {
	return history.Edits(disk.Changes(c.io.Paths.CIBDir()))
}

func (c *invocation) show(ctx context.Context, store cib.Store, version cib.Version) error {
	now, err := cibio.Read(ctx, store)
	if err != nil {
		return cibsource.Failed("quorate cib", err)
	}
	root, err := history.At(now, c.changes(), version)
	if err != nil {
		return withExitCode(err)
	}
	c.io.Printf("%s", document.Format(root))
	return nil
}

func (c *invocation) undo(ctx context.Context, store cib.Store, version cib.Version) error {
	if !c.dry {
		if err := cibio.Sync(ctx, store, "quorate"); err != nil {
			return cibsource.Failed("quorate cib", err)
		}
	}
	for try := 1; ; try++ {
		now, err := cibio.Read(ctx, store)
		if err != nil {
			return cibsource.Failed("quorate cib", err)
		}
		diff, err := history.UndoPatchset(now, c.changes(), version)
		if err != nil {
			return withExitCode(err)
		}
		if diff == nil && !c.dry {
			if err := cibio.Confirm(ctx, store, "quorate"); err != nil {
				return cibsource.Failed("quorate cib: undo", err)
			}
		}
		if diff == nil {
			c.io.Printf("Nothing to undo: the change that produced version %d.%d is no longer in effect\n",
				version.AdminEpoch, version.Epoch)
			return nil
		}
		if c.dry {
			c.io.Printf("%s", patch.Text(diff))
			return nil
		}
		res, err := store.Do(ctx, cib.Request{Op: cib.OpApplyPatch, Data: document.Compact(diff), Client: "quorate"})
		if ce, ok := errors.AsType[*cib.Error](err); ok && ce.Code == cib.CodeOld && try < maxTries {
			continue // another client changed the CIB first, so compute the undo again
		}
		if err != nil {
			return cibsource.Failed("quorate cib: undo", err)
		}
		c.io.Printf("Undid the change that produced version %d.%d; the configuration is now version %d.%d\n",
			version.AdminEpoch, version.Epoch, res.Version.AdminEpoch, res.Version.Epoch)
		return nil
	}
}

func withExitCode(err error) error {
	code := exit.Error
	switch {
	case errors.Is(err, history.ErrUnknown):
		code = exit.NoSuch
	case errors.Is(err, history.ErrConflict):
		code = exit.Old
	case errors.Is(err, fs.ErrPermission):
		code = exit.InsufficientPriv
	}
	return exit.Errorf(code, "quorate cib: %w", err)
}
