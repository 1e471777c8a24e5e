// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibhistory

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/internal/quote"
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
		if err := c.restore(ctx, root); err != nil {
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

// restore replaces the cluster's configuration with that of a saved document, as [config.Config.Restore] does.
func (c *invocation) restore(ctx context.Context, saved *etree.Element) error {
	store, err := cibsource.Open(c.io)
	if err != nil {
		return cibsource.Failed("quorate cib", err)
	}
	defer func() { _ = store.Close() }()
	var notes []string
	err = cibio.Edit(ctx, store, "quorate", func(root *etree.Element) error {
		conf := config.New(root, nil)
		conf.Restore(trial.Without(saved), c.modes)
		notes = conf.Notes()
		root.RemoveChild(document.Child(root, "configuration"))
		root.InsertChildAt(0, document.Child(conf.Root(), "configuration"))
		return nil
	})
	if err != nil {
		return cibsource.Failed("quorate cib: restore", err)
	}
	for _, text := range notes {
		c.io.Printf("Note: %s.\n", quote.Line(text))
	}
	head, err := store.Do(ctx, cib.Request{Op: cib.OpQuery, NoChildren: true})
	if err != nil {
		return cibsource.Failed("quorate cib: the configuration is restored, but cannot be read", err)
	}
	c.io.Printf("The configuration is restored as version %d.%d\n", head.Version.AdminEpoch, head.Version.Epoch)
	return nil
}
