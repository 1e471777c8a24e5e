// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/cibsource"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/output"
	"github.com/quorate/quorate/internal/value"
)

// attrdFlags holds the parsed command line of attrd_updater.
type attrdFlags struct {
	name, update, both, delay, set, node, lifetime, section, as, wait, pattern string
	delayOnly, query, remove, refresh, all, private, quiet, utilization        bool
	verbose                                                                    int
	changed                                                                    func(string) bool
	args                                                                       []string
}

func attrdUpdater(ctx context.Context, io *cli.IO, args []string) int {
	f := attrdFlags{args: append([]string{"attrd_updater"}, args...)}
	cmd := &cobra.Command{Use: "attrd_updater", Short: "query and update Pacemaker node attributes"}
	fs := cmd.Flags()
	f.changed = fs.Changed
	fs.StringVarP(&f.name, "name", "n", "", "The attribute's name")
	fs.StringVarP(&f.update, "update", "U", "", "Update the attribute's value")
	fs.StringVarP(&f.both, "update-both", "B", "", "Update the attribute's value and the time to wait (dampening); needs --delay")
	fs.BoolVarP(&f.delayOnly, "update-delay", "Y", false, "Update the attribute's dampening; needs --delay")
	fs.BoolVarP(&f.query, "query", "Q", false, "Query the attribute's value")
	fs.BoolVarP(&f.remove, "delete", "D", false, "Unset the attribute: its value becomes the empty string")
	fs.BoolVarP(&f.refresh, "refresh", "R", false,
		"(Advanced) Write all delayed values to the CIB now, without waiting for their delay to expire")
	fs.StringVarP(&f.delay, "delay", "d", "", "The time to wait (dampening) for further changes before writing to "+
		"the CIB. With --update, the delay applies only to this update, unless the update creates the attribute")
	fs.StringVarP(&f.set, "set", "s", "", "(Advanced) The attribute set in which to place the value")
	fs.StringVarP(&f.node, "node", "N", "", "Set or query the attribute of the named node (instead of the local one)")
	fs.BoolVarP(&f.all, "all", "A", false, "Show values of the attribute for all nodes (query only)")
	fs.StringVarP(&f.lifetime, "lifetime", "l", "", "Accepted but ignored, because values always last until the node leaves the cluster")
	fs.BoolVarP(&f.private, "private", "p", false, "If the update creates a new attribute, never write that attribute to the CIB")
	fs.BoolVarP(&f.quiet, "quiet", "q", false, "Accepted for compatibility")
	fs.CountVarP(&f.verbose, "verbose", "V", "Increase debug output")
	fs.StringVar(&f.as, "output-as", "text", "Output format: text, xml")
	fs.StringVarP(&f.wait, "wait", "W", "no", waitUsage)
	fs.StringVarP(&f.pattern, "pattern", "P", "", "Operate on all attributes matching this pattern")
	fs.BoolVarP(&f.utilization, "utilization", "z", false, "If the update creates a new attribute, make it a utilization attribute")
	fs.StringVarP(&f.update, "attr-value", "v", "", "")
	fs.StringVarP(&f.section, "section", "S", "", "")
	for _, hidden := range []string{"attr-value", "section", "quiet"} {
		_ = fs.MarkHidden(hidden)
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return f.run(cmd.Context(), io) }
	output.ToFile(cmd, io)
	return cli.Execute(ctx, io, cmd, args)
}

func (f *attrdFlags) run(ctx context.Context, io *cli.IO) error {
	as, err := output.ParseFormat(f.as, output.Text, output.XML)
	if err != nil {
		return exit.Errorf(exit.Usage, "attrd_updater: %w", err)
	}
	found, err := f.execute(ctx, io)
	if as != output.XML {
		for _, a := range found {
			io.Printf("name=%s host=%s value=%s\n", shellQuote(a.Name), shellQuote(a.Node), shellQuote(a.Value))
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

// shellQuote encloses text in double quotes. Agents pass the output to a shell, so every character
// that the shell would interpret is escaped.
func shellQuote(s string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "$", `\$`, "`", "\\`").Replace(s) + `"`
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
		Node: attributeNode(io, f.node), Name: f.name, Set: f.set, Private: f.private, Utilization: f.utilization, Delete: f.remove,
	}
	if f.pattern != "" {
		up.Name, up.Pattern = f.pattern, true
	}
	refresh := f.refresh && !f.query && !f.changed("update")
	if up.Name == "" && !f.refresh {
		return nil, exit.Errorf(exit.Usage, "attrd_updater: Command requires --name argument")
	}
	var err error
	if up.Everywhere, err = parseWait("attrd_updater", f.wait); err != nil {
		return nil, err
	}
	up.NoWait = skipsWait(io, f.wait)
	if up.Dampen, err = parseDampening(f.delay); err != nil {
		return nil, err
	}
	if !refresh && (f.changed("update-both") || f.delayOnly) && f.delay == "" {
		return nil, exit.Errorf(exit.Usage, "attrd_updater: --delay is required to update the dampening")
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
	switch {
	case refresh && inFile:
		return nil, nil // a file has no delayed updates to flush
	case refresh:
		up = cib.AttrUpdate{Flush: true, NoWait: up.NoWait}
	case f.query:
		return f.queryAttribute(ctx, io, store)
	case f.changed("update-both"):
		up.Value, up.SetDampen = f.both, true
	case f.delayOnly && inFile:
		return nil, nil
	case f.delayOnly:
		up.DampenOnly = true
	case f.changed("update") || f.changed("attr-value"):
		up.Value = f.update
		up.SetDampen = up.Dampen > 0 && !up.Pattern && isNew(ctx, store, up.Name)
	case f.remove:
	default:
		return f.queryAttribute(ctx, io, store)
	}
	return nil, attrdFailed(store.SetAttr(ctx, up))
}

// isNew reports whether an attribute is not yet set on any node.
func isNew(ctx context.Context, store cib.Store, name string) bool {
	have, err := store.Attrs(ctx, name, "")
	return err == nil && len(have) == 0
}

// queryAttribute returns the attribute's values for the node that the command line names. If no node is named, it
// normally returns the values for all nodes. However, if the caller is a resource agent, the default is the node
// on which the agent's resource runs.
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
	node := attributeNode(io, f.node)
	if node == "" && f.node != "" {
		node = localNode(ctx, io)
	}
	if node == "" || f.all {
		return list, nil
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

// parseDampening parses a delay, given in seconds or as a number with a unit.
func parseDampening(s string) (time.Duration, error) {
	if s == "" {
		return 0, nil
	}
	d, ok := value.Duration(s)
	if !ok {
		return 0, exit.Errorf(exit.Usage, "attrd_updater: Invalid delay %q: expected a number with a unit, such as 5s", s)
	}
	return d, nil
}
