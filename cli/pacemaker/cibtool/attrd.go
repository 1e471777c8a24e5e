// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/argv"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/output"
	"github.com/quorate/quorate/internal/value"
)

// attrdFlags holds the parsed command line of attrd_updater.
type attrdFlags struct {
	verb                                              string // the name of the last command on the command line, such as "query"
	name, update, delay, set, node, as, wait, pattern string
	all, private, quiet, utilization                  bool
	verbose                                           int
	args                                              []string
}

func attrdUpdater(ctx context.Context, io *cli.IO, args []string) int {
	f := attrdFlags{verb: "query", args: io.CommandLine("attrd_updater", args)}
	cmd := &cobra.Command{Use: "attrd_updater", Short: "query and update Pacemaker node attributes"}
	fs := cmd.Flags()
	fs.StringVarP(&f.name, "name", "n", "", "The attribute's name")
	cli.AddVerb(fs, &f.verb, &f.update, "update", "U", true, "Update the attribute's value")
	cli.AddVerb(fs, &f.verb, &f.update, "update-both", "B", true, "Update the attribute's value, and set its dampening to --delay")
	cli.AddVerb(fs, &f.verb, nil, "update-delay", "Y", false, "Set the attribute's dampening to --delay")
	cli.AddVerb(fs, &f.verb, nil, "query", "Q", false, "Query the attribute's value")
	cli.AddVerb(fs, &f.verb, nil, "delete", "D", false, "Unset the attribute: its value becomes the empty string")
	cli.AddVerb(fs, &f.verb, nil, "refresh", "R", false,
		"(Advanced) Write all delayed values to the CIB now, without waiting for their delay to expire")
	fs.StringVarP(&f.delay, "delay", "d", "", "The time to wait (dampening) for further changes before writing to "+
		"the CIB. With --update, the delay applies only to this update, unless the update creates the attribute")
	fs.StringVarP(&f.set, "set", "s", "", "(Advanced) The attribute set in which to place the value")
	fs.StringVarP(&f.node, "node", "N", "", "Set or query the attribute of the named node (instead of the local one)")
	fs.BoolVarP(&f.all, "all", "A", false, "Show values of the attribute for all nodes (query only)")
	fs.FuncP("lifetime", "l", "Accepted but ignored, because values always last until the node leaves the cluster", checkLifetime)
	fs.BoolVarP(&f.private, "private", "p", false, "If the update creates a new attribute, never write that attribute to the CIB")
	fs.BoolVarP(&f.quiet, "quiet", "q", false, "Accepted for compatibility")
	fs.CountVarP(&f.verbose, "verbose", "V", "Increase debug output")
	fs.StringVarP(&f.wait, "wait", "W", "no", waitUsage)
	fs.StringVarP(&f.pattern, "pattern", "P", "", "Operate on all attributes matching this pattern")
	fs.BoolVarP(&f.utilization, "utilization", "z", false, "If the update creates a new attribute, make it a utilization attribute")
	argv.Alias(fs, "update", "attr-value", "v")
	argv.Alias(fs, "lifetime", "section", "S")
	_ = fs.MarkHidden("quiet")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return f.run(cmd.Context(), io) }
	output.Add(cmd, io, args, &f.as)
	return cli.Execute(ctx, io, cmd, args)
}

func (f *attrdFlags) run(ctx context.Context, io *cli.IO) error {
	as := output.Format(f.as)
	if err := cli.RefuseMask("attrd_updater", f.update); err != nil {
		return err
	}
	found, err := f.execute(ctx, io)
	if as != output.XML {
		for _, a := range found {
			io.Printf("name=\"%s\" host=\"%s\" value=\"%s\"\n", a.Name, a.Node, a.Value) // Agents do not undo any escaping.
		}
		return err
	}
	res := output.Result{Request: f.args, Code: exit.Of(err)}
	for _, a := range found {
		res.Body = append(res.Body, document.New("attribute", "name", a.Name, "value", a.Value, "host", a.Node))
	}
	if err != nil {
		res.Errors = []string{err.Error()}
	}
	if werr := res.Write(io.Stdout); werr != nil {
		return werr
	}
	return withoutMessage(err)
}

// checkLifetime validates the value of --lifetime, which has no other effect.
func checkLifetime(lifetime string) error {
	if !slices.Contains([]string{"reboot", "status", "forever", "nodes"}, lifetime) {
		return errors.New("expected reboot or forever")
	}
	return nil
}

// waitUsage is the help text of --wait. By default, a tool waits until a majority of the nodes have the change. The
// change then survives even if the nodes outside that majority crash.
const waitUsage = "With 'no' or 'local', wait until this node and a majority of the nodes have the change; " +
	"with 'cluster', wait until all nodes have it. With 'no', a resource agent waits for at most a second"

// skipsWait reports whether an update with the given value of --wait should set [cib.AttrUpdate.NoWait].
func skipsWait(io *cli.IO, wait string) bool {
	return (wait == "" || wait == "no") && cibsource.IsCalledByAgent(io)
}

// parseWait parses the value of --wait and reports whether to wait for all nodes.
func parseWait(tool, wait string) (bool, error) {
	switch wait {
	case "", "no", "local":
		return false, nil
	case "cluster":
		return true, nil
	}
	return false, exit.Errorf(exit.Usage, "%s: --wait= must be one of 'no', 'local', 'cluster'", tool)
}

func (f *attrdFlags) execute(ctx context.Context, io *cli.IO) ([]cib.Attr, error) {
	up := cib.AttrUpdate{
		Node: attributeNode(io, f.node), Name: f.name, Set: f.set, Private: f.private, Utilization: f.utilization,
	}
	if f.pattern != "" {
		up.Name, up.Pattern = f.pattern, true
	}
	if up.Name == "" && f.verb != "refresh" {
		return nil, exit.Errorf(exit.Usage, "attrd_updater: Command requires --name argument")
	}
	var err error
	if up.Everywhere, err = parseWait("attrd_updater", f.wait); err != nil {
		return nil, err
	}
	up.NoWait = skipsWait(io, f.wait)
	hasDelay, err := f.parseDelay(io, &up)
	if err != nil {
		return nil, err
	}
	store, err := cibsource.Open(io)
	if err != nil {
		return nil, attrdFailed(err)
	}
	defer closeInBackground(store)
	inFile := cibsource.File(io) != ""
	if up.Node == "" && inFile {
		up.Node = localNode(ctx, io)
	}
	switch f.verb {
	case "query":
		return f.queryAttribute(ctx, io, store)
	case "refresh":
		up = cib.AttrUpdate{Flush: true, NoWait: up.NoWait}
	case "update-both":
		up.Value, up.SetDampen = f.update, hasDelay
	case "update-delay":
		up.DampenOnly = true
	case "update":
		up.Value = f.update
		up.SetDampen = up.Dampen > 0 && !up.Pattern && isNew(ctx, store, up.Name)
	case "delete":
		up.Delete = true
	}
	if inFile && (up.Flush || up.DampenOnly) || up.DampenOnly && !hasDelay {
		return nil, nil // A file has no delayed updates, and --update-delay without a delay has nothing to change.
	}
	return nil, attrdFailed(store.SetAttr(ctx, up))
}

// isNew reports whether an attribute is not yet set on any node.
func isNew(ctx context.Context, store cib.Store, name string) bool {
	have, err := store.Attrs(ctx, name, "")
	return err == nil && len(have) == 0
}

// queryAttribute returns the attribute's values for the node that the command line names. The default is the local
// node, or the node that the calling resource agent acts for.
func (f *attrdFlags) queryAttribute(ctx context.Context, io *cli.IO, store cib.Store) ([]cib.Attr, error) {
	list, err := store.Attrs(ctx, f.name, "")
	if err != nil {
		return nil, attrdFailed(err)
	}
	if f.pattern != "" {
		re, err := regexp.Compile(f.pattern)
		if err != nil {
			return nil, exit.Errorf(exit.Usage, "attrd_updater: pattern: %w", err)
		}
		list = slices.DeleteFunc(list, func(a cib.Attr) bool { return !re.MatchString(a.Name) })
	}
	if len(list) == 0 {
		return nil, exit.Errorf(exit.Config, "attrd_updater: Could not query value of %s: attribute does not exist",
			cmp.Or(f.name, f.pattern))
	}
	if f.all {
		return list, nil
	}
	node := attributeNode(io, f.node)
	if node == "" {
		node = localNode(ctx, io)
	}
	there := slices.DeleteFunc(list, func(a cib.Attr) bool { return !strings.EqualFold(a.Node, node) })
	if len(there) == 0 && f.pattern == "" {
		return []cib.Attr{{Node: node, Name: f.name}}, nil
	}
	return there, nil
}

func attrdFailed(err error) error {
	if err == nil {
		return nil
	}
	code := cibsource.Code(err)
	if code == exit.Disconnect {
		return exit.Errorf(code, "attrd_updater: Could not connect to attrd: Connection refused")
	}
	return exit.Errorf(code, "attrd_updater: %s", errorText(err))
}

// parseDelay stores the value of --delay in an update, and reports whether there is a valid delay. An invalid delay is
// an error only for the commands that set the dampening. The other commands ignore it with a warning.
func (f *attrdFlags) parseDelay(io *cli.IO, up *cib.AttrUpdate) (bool, error) {
	setsDampening := f.verb == "update-both" || f.verb == "update-delay"
	if f.delay == "" {
		if setsDampening {
			io.Errorf("attrd_updater: warning: --%s leaves the dampening unchanged, because --delay is missing\n", f.verb)
		}
		return false, nil
	}
	delay, ok := value.Duration(f.delay)
	switch {
	case ok:
		up.Dampen = delay
	case setsDampening:
		return false, exit.Errorf(exit.Usage, "attrd_updater: Invalid delay %q: expected a number with a unit, such as 5s", f.delay)
	default:
		io.Errorf("attrd_updater: warning: ignoring --delay %q, which is not a duration such as 5s\n", f.delay)
	}
	return ok, nil
}
