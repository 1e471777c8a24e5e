// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/admin/node"
	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/argv"
	"github.com/quorate/quorate/internal/value"
)

// nodeFlags holds the options of crm_standby, crm_master and crm_failcount.
type nodeFlags struct {
	verb                          string // "query", "update", "delete" or ""; the last one on the command line wins
	quiet                         bool
	update, node, lifetime, id    string
	resource, operation, interval string
	verbose                       int
}

func (f *nodeFlags) command(use, short string) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: short}
	fs := cmd.Flags()
	cli.AddVerb(fs, &f.verb, nil, "query", "G", false, "Query the current value")
	cli.AddVerb(fs, &f.verb, nil, "delete", "D", false, "Delete the value")
	fs.BoolVarP(&f.quiet, "quiet", "q", false, "Print only the value (if querying)")
	fs.StringVarP(&f.node, "node", "N", "", "Operate on the named node instead of the current one")
	// Agents that are still in use, such as those of DRBD and PAF, pass the deprecated spellings.
	argv.Alias(fs, "node", "uname", "U")
	argv.Alias(fs, "node", "node-uname", "")
	argv.Alias(fs, "quiet", "old-quiet", "Q")
	argv.Alias(fs, "query", "get-value", "")
	argv.Alias(fs, "delete", "delete-attr", "")
	fs.CountVarP(&f.verbose, "verbose", "V", "Increase debug output")
	return cmd
}

// executeWrapper declares the remaining deprecated spellings of a wrapper's options, and runs the wrapper.
func executeWrapper(ctx context.Context, io *cli.IO, cmd *cobra.Command, args []string) int {
	fs := cmd.Flags()
	argv.Alias(fs, "update", "attr-value", "")
	argv.Alias(fs, "id", "attr-id", "")
	exceptions := []string{"node-uname", "old-quiet"}
	if fs.Lookup("resource") != nil {
		argv.Alias(fs, "resource", "resource-id", "")
		exceptions = append(exceptions, "resource-id")
	}
	argv.AllowAbbreviations(fs, exceptions...)
	return cli.Execute(ctx, io, cmd, args)
}

func crmStandby(ctx context.Context, io *cli.IO, args []string) int {
	var f nodeFlags
	cmd := f.command("crm_standby", "query, enable, or disable standby mode for a node")
	argv.ExitLikeScript(cmd)
	fs := cmd.Flags()
	cli.AddVerb(fs, &f.verb, &f.update, "update", "v", true, "Update the value of standby mode (on/off)")
	fs.StringVarP(&f.lifetime, "lifetime", "l", "", "How long the setting lasts: reboot, forever")
	fs.StringVarP(&f.id, "id", "i", "", "(Advanced) XML ID used to identify the standby attribute")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return f.standby(cmd.Context(), io) }
	return executeWrapper(ctx, io, cmd, args)
}

// attribute returns the crm_attribute command that corresponds to a wrapper's options.
func (f *nodeFlags) attribute(ctx context.Context, io *cli.IO) attrFlags {
	a := newAttrFlags(cmp.Or(f.verb, "query"))
	a.node, a.id, a.update, a.quiet = f.target(ctx, io), f.id, f.update, f.quiet
	return a
}

func (f *nodeFlags) standby(ctx context.Context, io *cli.IO) error {
	a := f.attribute(ctx, io)
	a.name = string(node.Standby)
	run := func(lifetime node.Lifetime) error {
		a.scope = string(lifetime)
		return a.run(ctx, io)
	}
	switch {
	case f.lifetime != "":
		return run(node.Lifetime(f.lifetime))
	case f.verb == "update":
		return run(node.Forever)
	case f.verb == "delete":
		if err := run(node.Forever); err != nil {
			return err
		}
		// Delete the transient value too, or the node would stay in standby.
		return run(node.Reboot)
	}
	// Report the permanent value if there is one, and the transient value otherwise.
	if err := run(node.Forever); exit.Of(err) != exit.NoSuch {
		return withoutMessage(err)
	}
	a.fallback, a.hasFallback = "off", true
	return run(node.Reboot)
}

func (f *nodeFlags) target(ctx context.Context, io *cli.IO) string {
	if f.node != "" {
		return f.node
	}
	return localNode(ctx, io)
}

func crmMaster(ctx context.Context, io *cli.IO, args []string) int {
	var f nodeFlags
	cmd := f.command("crm_master", "query, update, or delete a resource's promotion score (deprecated; use crm_attribute --promotion)")
	argv.ExitLikeScript(cmd)
	fs := cmd.Flags()
	cli.AddVerb(fs, &f.verb, &f.update, "update", "v", true, "Update the value of the promotion score")
	fs.StringVarP(&f.lifetime, "lifetime", "l", "forever", "How long the setting lasts: reboot, forever")
	fs.StringVarP(&f.id, "id", "i", "", "(Advanced) XML ID used to identify the attribute")
	fs.StringVarP(&f.resource, "resource", "r", "", "Resource whose promotion score to use (default: "+
		"$OCF_RESOURCE_INSTANCE)")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		rsc := f.resource
		if rsc == "" {
			rsc = io.Env("OCF_RESOURCE_INSTANCE")
		}
		if rsc == "" {
			return exit.Errorf(exit.Error, "This program should normally only be invoked from inside an OCF resource agent.\n"+
				"To do so here, use --resource or set OCF_RESOURCE_INSTANCE.")
		}
		a := f.attribute(cmd.Context(), io)
		a.promotion, a.scope = rsc, f.lifetime
		return a.run(cmd.Context(), io)
	}
	return executeWrapper(ctx, io, cmd, args)
}

func crmFailcount(ctx context.Context, io *cli.IO, args []string) int {
	var f nodeFlags
	cmd := f.command("crm_failcount", "query or delete resource fail counts")
	fs := cmd.Flags()
	fs.StringVarP(&f.resource, "resource", "r", "", "Name of the resource to use (required)")
	fs.StringVarP(&f.operation, "operation", "n", "", "Name of operation to use (instead of all operations)")
	fs.StringVarP(&f.interval, "interval", "I", "", "Interval of the operation given with --operation (default: 0)")
	f.declareDeprecatedFailcountOptions(fs, io)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if f.resource == "" {
			return exit.Errorf(exit.Usage, "error: resource name required")
		}
		interval, ok := value.Duration(f.interval)
		if !ok && f.interval != "" {
			return exit.Errorf(exit.Usage, "error: interval %q is not a duration such as 10s", f.interval)
		}
		count := resource.FailCount{Resource: f.resource, Node: f.target(cmd.Context(), io), Operation: f.operation, Interval: interval}
		if f.verb == "delete" {
			return ClearFailCount(cmd.Context(), io, count)
		}
		return showFailCount(cmd.Context(), io, count, f.quiet)
	}
	return executeWrapper(ctx, io, cmd, args)
}

// declareDeprecatedFailcountOptions adds the options from the time when a fail count was an ordinary attribute. Only
// setting the count to 0 still has a meaning.
func (f *nodeFlags) declareDeprecatedFailcountOptions(fs *pflag.FlagSet, io *cli.IO) {
	fs.FuncP("update", "v", "", func(count string) error {
		if count == "0" {
			f.verb = "delete"
		} else {
			io.Errorf("warning: ignoring deprecated option '-v' with nonzero value\n")
		}
		return nil
	})
	for name, short := range map[string]string{"id": "i", "lifetime": "l"} {
		fs.FuncP(name, short, "", func(string) error {
			io.Errorf("warning: ignoring deprecated option '-%s'\n", short)
			return nil
		})
	}
	for _, name := range []string{"update", "id", "lifetime"} {
		_ = fs.MarkHidden(name)
	}
}
