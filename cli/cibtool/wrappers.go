// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"bytes"
	"context"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/cibsource"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/argv"
	"github.com/quorate/quorate/crmd"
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
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		base := []string{"--name", "standby", "--node", f.target(cmd.Context(), io)}
		if f.id != "" {
			base = append(base, "--id", f.id)
		}
		return f.standby(cmd.Context(), io, base)
	}
	return executeWrapper(ctx, io, cmd, args)
}

func (f *nodeFlags) standby(ctx context.Context, io *cli.IO, base []string) error {
	run := func(sys *cli.IO, more ...string) error {
		args := append(append([]string{}, base...), more...)
		if code := crmAttribute(ctx, sys, args); code != 0 {
			return exit.Errorf(exit.Code(code), "")
		}
		return nil
	}
	lifetime := f.lifetime
	if lifetime == "" {
		lifetime = "forever"
	}
	switch f.verb {
	case "update":
		return run(io, "--update", f.update, "--lifetime", lifetime)
	case "delete":
		if err := run(io, "--delete", "--lifetime", lifetime); err != nil || f.lifetime != "" {
			return err
		}
		// Delete the transient value too, or the node would stay in standby.
		return run(io, "--delete", "--lifetime", "reboot")
	}
	quiet := []string{"--query"}
	if f.quiet {
		quiet = append(quiet, "--quiet")
	}
	if f.lifetime != "" {
		return run(io, append(quiet, "--lifetime", f.lifetime)...)
	}
	// Report the permanent value if there is one, and the transient value otherwise.
	mute := *io
	mute.Stderr = &bytes.Buffer{}
	if err := run(&mute, append(quiet, "--lifetime", "forever")...); exit.Of(err) != exit.NoSuch {
		return err
	}
	return run(io, append(quiet, "--lifetime", "reboot", "--default", "off")...)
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
		more := []string{"--promotion=" + rsc, "--node", f.target(cmd.Context(), io), "--lifetime", f.lifetime}
		if f.id != "" {
			more = append(more, "--id", f.id)
		}
		switch f.verb {
		case "update":
			more = append(more, "--update", f.update)
		case "delete":
			more = append(more, "--delete")
		default:
			more = append(more, "--query")
			if f.quiet {
				more = append(more, "--quiet")
			}
		}
		if code := crmAttribute(cmd.Context(), io, more); code != 0 {
			return exit.Errorf(exit.Code(code), "")
		}
		return nil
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
		if _, ok := value.Duration(f.interval); !ok && f.interval != "" {
			return exit.Errorf(exit.Usage, "error: interval %q is not a duration such as 10s", f.interval)
		}
		if f.verb == "delete" {
			return f.clearFailures(cmd.Context(), io)
		}
		return f.count(cmd.Context(), io)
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

// matches reports whether the named fail count attribute belongs to the requested resource and
// operation.
func (f *nodeFlags) matches(name string) bool {
	rest, ok := strings.CutPrefix(name, "fail-count-"+f.resource)
	if !ok || (rest != "" && rest[0] != '#') {
		return false
	}
	return f.operation == "" || rest == f.operationSuffix()
}

// operationSuffix returns the end of the names of the attributes that belong to the requested operation. The interval
// is 0 unless --interval is given.
func (f *nodeFlags) operationSuffix() string {
	return "#" + f.operation + "_" + strconv.FormatInt(f.parsedInterval().Milliseconds(), 10)
}

// parsedInterval returns the --interval option as a duration. The option has already been
// validated.
func (f *nodeFlags) parsedInterval() time.Duration {
	d, _ := value.Duration(f.interval)
	return d
}

func (f *nodeFlags) count(ctx context.Context, io *cli.IO) error {
	store, err := cibsource.Open(io)
	if err != nil {
		return operationError("crm_failcount", err)
	}
	defer func() { _ = store.Close() }()
	root, err := cibsource.Read(ctx, store)
	if err != nil {
		return operationError("crm_failcount", err)
	}
	node := f.target(ctx, io)
	id := attrs.NodeID(root, node)
	if id == "" {
		return exit.Errorf(exit.NoSuch, "crm_failcount: Could not map name=%s to a UUID", node)
	}
	total := 0
	for _, nv := range attrs.Find(root, attrs.Place{Scope: attrs.ScopeStatus, NodeID: id}) {
		if n, err := operation.Number(document.Get(nv, "value")); err == nil && f.matches(document.Get(nv, "name")) {
			total = operation.Sum(total, n)
		}
	}
	if f.quiet {
		io.Printf("%s\n", operation.ScoreText(total))
		return nil
	}
	name := f.resource
	if f.operation != "" {
		name += f.operationSuffix()
	}
	io.Printf("scope=status  name=fail-count-%s value=%s\n", name, operation.ScoreText(total))
	return nil
}

func (f *nodeFlags) clearFailures(ctx context.Context, io *cli.IO) error {
	node := f.target(ctx, io)
	if cibsource.File(io) != "" {
		store, err := cibsource.Open(io)
		if err != nil {
			return operationError("crm_failcount", err)
		}
		defer func() { _ = store.Close() }()
		of := "(#.*)?"
		if f.operation != "" {
			of = regexp.QuoteMeta(f.operationSuffix())
		}
		pattern := "^(fail-count|last-failure)-" + regexp.QuoteMeta(f.resource) + of + "$"
		if err := store.SetAttr(ctx, cib.AttrUpdate{Node: node, Name: pattern, Pattern: true, Delete: true}); err != nil {
			return operationError("crm_failcount", err)
		}
		io.Printf("Cleaned up %s on %s\n", f.resource, node)
		return nil
	}
	ctl, err := cibsource.Controller(io)
	if err != nil {
		return exit.Errorf(exit.Disconnect, "error: Could not connect to controller: Connection refused")
	}
	defer func() { _ = ctl.Close() }()
	req := crmd.CleanupRequest{Resource: f.resource, Node: node, Operation: f.operation, Interval: f.parsedInterval(), FailuresOnly: true}
	if err := ctl.Cleanup(ctx, req); err != nil {
		if cibsource.Code(err) == exit.Disconnect {
			return exit.Errorf(exit.Disconnect, "error: Could not connect to controller: Connection refused")
		}
		return operationError("crm_failcount", err)
	}
	io.Printf("Cleaned up %s on %s\n", f.resource, node)
	return nil
}
