// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibhistory

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/cibsource"
	"github.com/quorate/quorate/cli/exit"
)

// runDiscardedCommand runs the subcommands that list, restore and dismiss discarded configurations. When cluster
// partitions merge, a node might have to replace its own configuration with that of another partition. The node
// then saves a copy of its own configuration, which is called a discarded configuration.
func (c *invocation) runDiscardedCommand(ctx context.Context, command string, args []string) error {
	list, err := disk.ListDiscarded(c.io.Paths.CIBDir())
	if err != nil {
		return withExitCode(err)
	}
	if len(args) == 0 {
		if command != "discarded" {
			return exit.Errorf(exit.Usage,
				"quorate cib: %s needs a number; run 'quorate cib discarded' to list the saved configurations", command)
		}
		for _, d := range list {
			state := "open"
			if d.Closed {
				state = "closed"
			}
			c.io.Printf("%d  version %d.%d  %s  %s\n", d.Number, d.AdminEpoch, d.Epoch, d.Saved.Format(time.DateTime), state)
		}
		return nil
	}
	i := slices.IndexFunc(list, func(d disk.Discarded) bool { return strconv.Itoa(d.Number) == args[0] })
	if i < 0 {
		return exit.Errorf(exit.NoSuch,
			"quorate cib: this node has no discarded configuration %q; run 'quorate cib discarded' to list the saved ones",
			args[0])
	}
	if command != "dismiss" {
		root, err := disk.Read(list[i].Path)
		if err != nil {
			return withExitCode(err)
		}
		if command == "discarded" || c.dry {
			c.io.Printf("%s", document.Format(root))
			return nil
		}
		if err := c.restore(ctx, document.Compact(root)); err != nil {
			return err
		}
	}
	if c.dry {
		return nil
	}
	if err := list[i].Close(); err != nil {
		return withExitCode(err)
	}
	return nil
}

// restore replaces the cluster's configuration with that of a saved document.
func (c *invocation) restore(ctx context.Context, saved []byte) error {
	store, err := cibsource.Open(c.io)
	if err != nil {
		return cibsource.Failed("quorate cib", err)
	}
	defer func() { _ = store.Close() }()
	res, err := store.Do(ctx, cib.Request{Op: cib.OpReplace, Section: "configuration", Data: saved, Client: "quorate"})
	if err != nil {
		return cibsource.Failed("quorate cib: restore", err)
	}
	c.io.Printf("The configuration is restored as version %d.%d\n", res.Version.AdminEpoch, res.Version.Epoch)
	return nil
}
