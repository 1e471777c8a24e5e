// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmticket

import (
	"context"
	"os"

	"github.com/beevik/etree"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/output"
)

// Tools returns the crm_ticket tool.
func Tools() []cli.Tool {
	return []cli.Tool{{Name: "crm_ticket", Short: "show, grant and revoke tickets", Run: Run}}
}

// An invocation is one run of crm_ticket.
type invocation struct {
	verb, arg   string
	ticket      string
	fallback    string
	hasFallback bool
	force       bool
	file        string
	state       ticketChanges
	out         *output.Report
	store       cib.Store
	root        *etree.Element
}

// Run is the entry point of crm_ticket.
func Run(ctx context.Context, io *cli.IO, args []string) int {
	c := &invocation{out: output.NewReport("crm_ticket", args)}
	cmd := &cobra.Command{
		Use: "crm_ticket", Short: "perform tasks related to cluster tickets",
		RunE: func(cmd *cobra.Command, _ []string) error {
			c.hasFallback = cmd.Flags().Changed("default")
			return c.out.Run(io, func() error { return c.run(cmd.Context(), io) })
		},
	}
	c.flags(cmd.Flags())
	c.out.Declare(cmd, io)
	return cli.Execute(ctx, io, cmd, args)
}

func (c *invocation) flags(fs *pflag.FlagSet) {
	do := func(name, short, usage string) { cli.AddVerb(fs, &c.verb, &c.arg, name, short, false, usage) }
	do("info", "l", "Show tickets and whether they are granted")
	do("details", "L", "Show tickets with all their attributes")
	do("raw", "w", "Show the ids of tickets")
	do("query-xml", "q", "Show the state of tickets as XML")
	do("constraints", "c", "Show the constraints that depend on tickets")
	cli.AddVerb(fs, &c.verb, &c.arg, "get-attr", "G", true, "Show this `attribute` of a ticket")
	do("cleanup", "C", "Delete all state of a ticket at this site")
	c.state.flags(fs)
	fs.StringVarP(&c.ticket, "ticket", "t", "", "The `id` of the ticket")
	fs.StringVarP(&c.fallback, "default", "d", "", "With --get-attr, the `value` to show if the attribute is not set")
	fs.BoolVarP(&c.force, "force", "f", false, "Grant or revoke a ticket without checking the other sites")
	fs.StringVarP(&c.file, "xml-file", "x", "", "Read the tickets from this `file` instead of the cluster's CIB")
	// These options are obsolete. They are accepted and ignored.
	fs.StringP("set-name", "n", "", "")
	fs.StringP("nvpair", "i", "", "")
	fs.BoolP("quiet", "Q", false, "")
	for _, hidden := range []string{"set-name", "nvpair", "quiet"} {
		_ = fs.MarkHidden(hidden)
	}
}

// verbs maps each command to its implementation. The entry with the empty key is the default command,
// which changes a ticket's attributes.
var verbs = map[string]struct {
	run      func(*invocation, context.Context) error
	noTicket exit.Code // the exit code if --ticket is required but missing
}{
	"info":        {run: (*invocation).list},
	"details":     {run: (*invocation).list},
	"raw":         {run: (*invocation).list},
	"query-xml":   {run: (*invocation).query},
	"constraints": {run: (*invocation).showConstraints},
	"get-attr":    {run: (*invocation).showAttribute, noTicket: exit.NoSuch},
	"cleanup":     {run: (*invocation).cleanup, noTicket: exit.Usage},
	"":            {run: (*invocation).modifyTicket, noTicket: exit.Usage},
}

func (c *invocation) run(ctx context.Context, io *cli.IO) error {
	v := verbs[c.verb]
	if c.file != "" && (c.verb == "" || c.verb == "cleanup") {
		return exit.Errorf(exit.Usage, "crm_ticket: --xml-file works only with queries; set CIB_file to change a file")
	}
	if c.verb == "" {
		if err := c.state.check(); err != nil {
			return err
		}
	}
	if v.noTicket != exit.OK && c.ticket == "" {
		return exit.Errorf(v.noTicket, "Must supply ticket ID with -t")
	}
	var err error
	if c.store, err = cibsource.Open(io); err != nil {
		return cibsource.Failed("Could not connect to the CIB", err)
	}
	defer func() { _ = c.store.Close() }()
	if c.verb == "cleanup" && !c.force { // --cleanup refuses to delete a granted ticket, so it needs an up-to-date CIB
		if err := cibio.Sync(ctx, c.store, "crm_ticket"); err != nil {
			return cibsource.Failed("Could not clean up ticket", err)
		}
	}
	if c.root, err = c.document(ctx); err != nil {
		return err
	}
	return v.run(c, ctx)
}

func (c *invocation) document(ctx context.Context) (*etree.Element, error) {
	if c.file == "" {
		root, err := cibio.Read(ctx, c.store)
		if err != nil {
			return nil, cibsource.Failed("Could not get local CIB", err)
		}
		return root, nil
	}
	f, err := os.Open(c.file)
	if err != nil {
		return nil, exit.Errorf(exit.NoInput, "%w", err)
	}
	defer f.Close()
	root, err := cibsource.Parse(f)
	if err != nil {
		return nil, exit.Errorf(exit.DataErr, "%s: %w", c.file, err)
	}
	return root, nil
}

// notFoundError returns Pacemaker's error for a query that finds nothing.
func notFoundError(what string) error {
	return exit.Errorf(exit.NoSuch, "Could not %s: No such device or address", what)
}
