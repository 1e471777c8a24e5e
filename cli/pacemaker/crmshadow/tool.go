// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmshadow

import (
	"context"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/argv"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/output"
)

// Tools returns the crm_shadow tool.
func Tools() []cli.Tool {
	return []cli.Tool{{Name: "crm_shadow", Short: "try changes on a copy of the configuration", Run: Run}}
}

// An invocation is one run of crm_shadow.
type invocation struct {
	masksSecrets bool // whether a difference hides the values of secrets

	io, real *cli.IO // "real" is the same environment without CIB_shadow, for accessing the cluster
	out      *output.Report
	verb     string
	name     string // the name of the copy to operate on
	active   string // the copy that other tools work on now, or ""

	force, batch, all bool
	schema            string
}

func newInvocation(io *cli.IO, args []string) *invocation {
	return &invocation{io: io, real: cibsource.Real(io), active: io.Env("CIB_shadow"), out: output.NewReport("crm_shadow", args)}
}

// Run is the entry point of crm_shadow.
func Run(ctx context.Context, io *cli.IO, args []string) int {
	c := newInvocation(io, args)
	cmd := &cobra.Command{
		Use: "crm_shadow", Short: "perform Pacemaker configuration changes in a sandbox",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return c.out.Run(io, func() error { return c.run(cmd.Context()) })
		},
	}
	c.flags(cmd.Flags())
	c.out.Declare(cmd, io)
	argv.AllowAbbreviations(cmd.Flags(), "output-as", "output-to", "xml-legacy", "xml-simple-list", "xml-substitute", "text-fancy")
	return cli.Execute(ctx, io, cmd, args)
}

func (c *invocation) flags(fs *pflag.FlagSet) {
	do := func(name, short, usage string) { cli.AddVerb(fs, &c.verb, &c.name, name, short, false, usage) }
	with := func(name, short, usage string) { cli.AddVerb(fs, &c.verb, &c.name, name, short, true, usage) }
	do("which", "w", "Show the name of the active copy")
	do("display", "p", "Show the contents of the active copy")
	do("diff", "d", "Show how the active copy differs from the cluster")
	do("file", "F", "Show the path of the active copy")
	with("create", "c", "Copy the cluster's configuration to a new shadow copy with this `name`")
	with("create-empty", "e", "Create an empty shadow copy with this `name`")
	with("commit", "C", "Commit the copy with this `name` to the cluster (needs --force)")
	with("delete", "D", "Delete the copy with this `name` (needs --force)")
	do("edit", "E", "Open the active copy with $EDITOR")
	with("reset", "r", "Overwrite the copy with this `name` with the cluster's configuration (needs --force)")
	with("switch", "s", "Switch to the copy with this `name`")
	fs.BoolVarP(&c.force, "force", "f", false, "Allow commands that overwrite or delete data")
	fs.BoolVarP(&c.batch, "batch", "b", false, "Do not start a shell that works on the copy")
	fs.BoolVarP(&c.all, "all", "a", false, "With --commit, commit the whole CIB. A running cluster keeps its own status section")
	fs.StringVarP(&c.schema, "validate-with", "v", "", "With --create-empty, the `schema` of the configuration")
}

func (c *invocation) run(ctx context.Context) error {
	switch c.verb {
	case "":
		return exit.Errorf(exit.Usage, "Must specify a query or command option")
	case "which", "display", "diff", "file", "edit":
		if c.active == "" {
			return exit.Errorf(exit.NoSuch, "No active shadow configuration defined")
		}
		c.name = c.active
	default:
		if c.name == "" || strings.ContainsAny(c.name, "/\x00") {
			return exit.Errorf(exit.Usage, "%q is not a valid name for a shadow copy", c.name)
		}
	}
	switch c.verb {
	case "which", "file", "display":
		return c.show()
	case "diff":
		return c.diff(ctx)
	case "edit":
		return c.edit()
	case "commit":
		return c.commit(ctx)
	case "delete":
		return c.delete()
	case "switch":
		if err := c.checkExists(); err != nil {
			return err
		}
		return c.enterShell("To switch to the named shadow instance")
	}
	return c.create(ctx)
}

// file returns the path of the shadow copy.
func (c *invocation) file() string { return cibsource.Shadow(c.io, c.name) }

// forceRequiredError returns the error for a command that requires --force.
func (c *invocation) forceRequiredError(code exit.Code, reason, victim string) error {
	return exit.Errorf(code,
		"%s.\nTo prevent accidental destruction of the %s, the --force flag is required in order to proceed.", reason, victim)
}

// withMismatchNote adds a note to an error message if the shadow copy on the command line differs from the active
// shadow copy. The note names both copies.
func (c *invocation) withMismatchNote(reason string) string {
	if c.active == "" || c.active == c.name {
		return reason
	}
	return reason + ".\nAdditionally, the supplied shadow instance (" + c.name + ") is not the same as the active one (" + c.active + ")"
}
