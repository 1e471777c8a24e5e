// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stonith

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/admin/fence"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/output"
	"github.com/quorate/quorate/cli/internal/statusview"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/plural"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/classes"
)

// Tools returns the stonith_admin tool.
func Tools() []cli.Tool {
	return []cli.Tool{{Name: "stonith_admin", Short: "fence nodes and manage fence devices", Run: Run}}
}

// askTimeout is the timeout for queries. Fencing requests use --timeout instead.
const askTimeout = 30 * time.Second

// options holds the parsed command line. If several commands are given, the last one wins.
type options struct {
	verb, arg, agent, as, tag string
	timeout, delay            int
	tolerance                 time.Duration
	quiet, cleanup, byID      bool
	force                     bool
	params                    []string // --option values, as name=value
	fromEnv                   []string // --env-option names
	members                   []string // --device values
	index                     int
	verbose                   int
	request                   []string
	body                      []*etree.Element
}

// Run implements stonith_admin.
func Run(ctx context.Context, io *cli.IO, args []string) int {
	o := &options{request: io.CommandLine("stonith_admin", args)}
	cmd := &cobra.Command{
		Use: "stonith_admin", Short: "fence nodes and manage fence devices", Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd.Context(), io) },
	}
	o.flags(cmd.Flags())
	style := output.Add(cmd, io, args, &o.as)
	style.AddHTML(cmd)
	style.List = func() (heading, prefix string) { return listHeadings[o.verb], "  * " }
	return cli.Execute(ctx, io, cmd, args)
}

// listHeadings maps the commands that print a list to its heading, for --text-fancy.
var listHeadings = map[string]string{
	"history":         "Fencing history",
	"list":            "Registered fence devices",
	"list-installed":  "Installed fence devices",
	"list-registered": "Registered fence devices",
	"list-targets":    "Fence Targets",
}

func (o *options) flags(fs *pflag.FlagSet) {
	with := func(name, short, usage string) { cli.AddVerb(fs, &o.verb, &o.arg, name, short, true, usage) }
	do := func(name, short, usage string) { cli.AddVerb(fs, &o.verb, &o.arg, name, short, false, usage) }
	with("fence", "F", "turn a `node` off")
	with("reboot", "B", "reboot a `node`")
	with("unfence", "U", "unfence a `node`")
	with("confirm", "C", "tell the cluster that a `node` is safely down")
	with("history", "H", "show the fencing history of a `node` (use * for all nodes)")
	with("last", "h", "show when a `node` was last fenced")
	do("list-registered", "L", "list the registered fence devices")
	with("list", "l", "list the devices that can fence a `node`")
	do("readiness", "", "show when the cluster last verified that it can fence each node")
	do("list-installed", "I", "list the installed fence agents")
	with("list-targets", "s", "list the nodes that a `device` can fence")
	with("query", "Q", "check whether a `device` responds when this node contacts it")
	do("metadata", "M", "show the metadata of the fence agent given with --agent")
	do("validate", "K", "ask the fence agent given with --agent to validate the parameters given with --option")
	with("register", "R", "add a `device` to the configuration; specify its agent with --agent and its parameters with --option")
	with("deregister", "D", "remove a `device` that was added with --register")
	with("register-level", "r", "add a fencing level for a `target` (a node name, @pattern or attribute=value); "+
		"specify the level with --index and its devices with --device")
	with("deregister-level", "d", "remove a fencing level from a `target`; specify the level with --index, "+
		"or omit --index to remove all levels")
	fs.StringVarP(&o.agent, "agent", "a", "", "name of the fence `agent` to use")
	fs.IntVarP(&o.timeout, "timeout", "t", defaultTimeoutSeconds, "how many `seconds` a fence device may take to complete an action")
	fs.IntVarP(&o.delay, "delay", "y", 0, "`seconds` to wait before fencing")
	fs.Func("tolerance", "do nothing if the node was fenced within this `time`, such as 5 or 5s", o.setTolerance)
	fs.StringArrayVarP(&o.params, "option", "o", nil, "parameter for the agent, given as `name=value`; may be repeated")
	fs.StringArrayVarP(&o.fromEnv, "env-option", "e", nil,
		"set the agent's parameter with this `name` from the environment variable OCF_RESKEY_name")
	fs.StringVarP(&o.tag, "tag", "T", "", "`name` that identifies the caller in the fencing history")
	fs.StringArrayVarP(&o.members, "device", "v", nil, "`device` to add to a fencing level; may be repeated")
	fs.IntVarP(&o.index, "index", "i", 0, "`number` of the fencing level")
	fs.BoolVarP(&o.byID, "as-node-id", "n", false, "with --last, identify the node by its ID instead of its name")
	fs.BoolVarP(&o.cleanup, "cleanup", "c", false, "with --history, clear the history on all nodes")
	fs.BoolVar(&o.force, "force", false, "with --fence or --reboot, act even if this node has no quorum")
	fs.BoolP("broadcast", "b", false, "accepted for compatibility; every node has the whole history")
	fs.CountVarP(&o.verbose, "verbose", "V", "show more output")
	fs.BoolVarP(&o.quiet, "quiet", "q", false, "show less output")
}

// setTolerance parses the value of --tolerance. A negative number means that there is no tolerance.
func (o *options) setTolerance(text string) error {
	d, ok := value.Duration(text)
	if _, err := strconv.Atoi(text); !ok && err != nil {
		return errors.New("expected a duration such as 5s")
	}
	o.tolerance = d
	return nil
}

func (o *options) run(ctx context.Context, io *cli.IO) error {
	err := o.do(ctx, io)
	if o.as != "xml" || o.verb == "" {
		return err
	}
	res := output.Result{Request: o.request, Body: o.body, Code: exit.Of(err)}
	if err != nil {
		res.Errors = strings.Split(err.Error(), "\n")
		return errors.Join(res.Write(io.Stdout), exit.Silent(exit.Of(err)))
	}
	return res.Write(io.Stdout)
}

func (o *options) do(ctx context.Context, io *cli.IO) error {
	switch o.verb {
	case "":
		return exit.Errorf(exit.Usage,
			"stonith_admin: specify a command, such as --history or --reboot; run stonith_admin --help for a list")
	case "readiness":
		return o.showReadiness(ctx, io)
	case "list-installed":
		return o.listInstalled(ctx, io)
	case "metadata":
		return o.showMetadata(ctx, io)
	case "validate":
		return o.validate(ctx, io)
	case "query":
		return o.query(ctx, io)
	case "list-targets":
		return o.listTargets(ctx, io)
	case "register":
		return o.editCIB(ctx, io, func(root *etree.Element) error { return o.register(io, root) })
	case "deregister":
		return o.editCIB(ctx, io, fence.Device{ID: o.arg}.Deregister)
	case "register-level":
		return o.editCIB(ctx, io, fence.Level{Target: o.arg, Index: o.index, Devices: o.members}.Register)
	case "deregister-level":
		return o.editCIB(ctx, io, fence.Level{Target: o.arg, Index: o.index}.Deregister)
	case "fence", "reboot", "unfence", "confirm":
		if err := cibsource.RequireCluster(io); err != nil {
			return err
		}
	}
	c, err := cibsource.Controller(io)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	err = o.askController(ctx, io, c)
	switch {
	case errors.Is(err, ipc.ErrUnavailable):
		return &exit.ErrorCode{
			Code: exit.Disconnect,
			Err:  err,
			Msg:  "Could not connect to fencer: Transport endpoint is not connected",
		}
	case errors.Is(err, ipc.ErrDenied):
		return &exit.ErrorCode{Code: exit.InsufficientPriv, Err: err, Msg: "Could not connect to fencer: Permission denied"}
	case errors.Is(err, crmd.ErrDenied):
		return exit.Errorf(exit.InsufficientPriv, "stonith_admin: %w", err)
	}
	return err
}

func (o *options) askController(ctx context.Context, io *cli.IO, c crmd.Controller) error {
	switch o.verb {
	case "fence":
		return o.fence(ctx, io, c, "off")
	case "reboot":
		return o.fence(ctx, io, c, "reboot")
	case "unfence":
		return o.fence(ctx, io, c, "on")
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	switch o.verb {
	case "confirm":
		if err := c.ConfirmFenced(ctx, o.arg); err != nil {
			return err
		}
		o.warnIfUnknownNode(ctx, io)
		return nil
	case "list-registered":
		return o.listDevices(ctx, io, c, "")
	case "list":
		return o.listDevices(ctx, io, c, o.arg)
	case "last":
		return o.showLastFenced(ctx, io, c)
	}
	return o.showHistory(ctx, io, c)
}

// requireQuorum refuses to fence without quorum, unless --force is given.
func (o *options) requireQuorum(ctx context.Context, io *cli.IO, c crmd.Controller) error {
	if o.force {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	st, err := c.Status(ctx)
	if err != nil || st.Quorate {
		return err
	}
	if root, err := cibsource.Load(ctx, io); err == nil && !fence.NeedsQuorum(root, time.Now()) {
		return nil
	}
	return exit.Errorf(exit.Quorum, "stonith_admin: not fencing %s, because this node has no quorum and its fence devices "+
		"may be outdated. Use a node with quorum, or run \"stonith_admin --%s %[1]s --force\" and check that %[1]s is really down",
		quote.Line(o.arg), o.verb)
}

// warnIfUnknownNode prints a warning if the user has run --confirm with a name that matches no
// node in the CIB. The confirmation still succeeds, because a node that has never joined may
// have no entry in the CIB. Nothing is printed if the CIB cannot be read promptly.
func (o *options) warnIfUnknownNode(ctx context.Context, io *cli.IO) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	root, err := cibsource.Load(ctx, io)
	if err != nil || o.quiet || o.as == "xml" {
		return
	}
	if text := fencing.UnknownNode(root, o.arg); text != "" {
		_, _ = fmt.Fprintf(io.Stderr, "stonith_admin: warning: --confirm may have had no effect, because %s\n", quote.Line(text))
	}
}

// fence asks the cluster to fence a node, and converts a failure to a message and an exit code.
func (o *options) fence(ctx context.Context, io *cli.IO, c crmd.Controller, action string) error {
	if o.tolerance > 0 {
		events, err := c.FenceHistory(ctx, o.arg)
		if err != nil || fence.IsRecent(events, action, time.Now(), o.tolerance) {
			return err
		}
	}
	if action != "on" {
		if err := o.requireQuorum(ctx, io, c); err != nil {
			return err
		}
	}
	timeout, delay := time.Duration(o.timeout)*time.Second, time.Duration(o.delay)*time.Second
	err := c.Fence(crmd.WithTag(ctx, o.tag), o.arg, action, timeout, delay)
	if err == nil || errors.Is(err, ipc.ErrUnavailable) || errors.Is(err, ipc.ErrDenied) || errors.Is(err, crmd.ErrDenied) {
		return err
	}
	verb, why, code := "fence", err.Error(), cibsource.Code(err)
	if action == "on" {
		verb = "unfence"
	}
	switch failed, ok := errors.AsType[*crmd.FenceError](err); {
	case errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, ipc.ErrSilent):
		why, code = "Timer expired", exit.Timeout
	case ok && failed.Cause != "":
		code = codeOf(fencing.Cause(failed.Cause))
	}
	return &exit.ErrorCode{Code: code, Err: err, Msg: "stonith_admin: Couldn't " + verb + " " + o.arg + ": " + why}
}

func codeOf(cause fencing.Cause) exit.Code {
	switch cause {
	case fencing.TimedOut:
		return exit.Timeout
	case fencing.NoDevice:
		return exit.NoSuch
	}
	return exit.Error
}

// listDevices lists the registered fence devices. If node is not "", it lists only
// the devices that can fence that node.
func (o *options) listDevices(ctx context.Context, io *cli.IO, c crmd.Controller, node string) error {
	names, err := c.FenceDevices(ctx, node)
	if err == nil && node != "" {
		names, err = o.confirmTargets(ctx, io, names, node)
	}
	if err != nil {
		return err
	}
	o.printList(io, "Registered fencing devices", names, "fence device")
	return nil
}

// printList prints a list of names followed by their count.
func (o *options) printList(io *cli.IO, header string, names []string, what string) {
	if o.as == "xml" {
		e := document.New("list", "name", header, "count", strconv.Itoa(len(names)))
		for _, n := range names {
			document.Add(e, "item", "name", strings.TrimPrefix(what, "fence ")).SetText(n)
		}
		o.body = []*etree.Element{e}
		return
	}
	for _, n := range names {
		io.Printf("%s\n", n)
	}
	if !o.quiet {
		io.Printf("%s found\n", plural.Count(len(names), what))
	}
}

// nodeName returns the name of the node on the command line, resolving an ID if --as-node-id is set.
func (o *options) nodeName(ctx context.Context, c crmd.Controller) (string, error) {
	if !o.byID {
		return o.arg, nil
	}
	peers, err := c.Peers(ctx)
	for _, p := range peers {
		if strconv.FormatUint(uint64(p.ID), 10) == o.arg {
			return p.Name, nil
		}
	}
	return o.arg, err
}

// showLastFenced shows when a node was most recently fenced.
func (o *options) showLastFenced(ctx context.Context, io *cli.IO, c crmd.Controller) error {
	node, err := o.nodeName(ctx, c)
	if err != nil {
		return err
	}
	events, err := c.FenceHistory(ctx, node)
	if err != nil {
		return err
	}
	var when time.Time
	for _, e := range events {
		if e.State == "success" && e.Action != "on" && e.Completed.After(when) {
			when = e.Completed
		}
	}
	switch {
	case o.as == "xml" && when.IsZero(): // Callers expect no element for a node that has never been fenced.
	case o.as == "xml":
		o.body = []*etree.Element{document.New("last-fenced", "target", o.arg, "when", withZone(when))}
	case o.quiet && !when.IsZero():
		io.Printf("%d\n", when.Unix())
	case o.quiet:
		io.Printf("0\n")
	case when.IsZero():
		io.Printf("Node %s has never been fenced\n", o.arg)
	default:
		io.Printf("Node %s last fenced at: %s\n", o.arg, when.Format(time.ANSIC))
	}
	return nil
}

// withZone formats a time as Pacemaker does in XML output, in local time with the offset from UTC.
func withZone(t time.Time) string {
	t = t.Local() //nolint:gosmopolitan // Pacemaker's tool shows local time
	if _, offset := t.Zone(); offset == 0 {
		return t.Format("2006-01-02 15:04:05Z")
	}
	return t.Format("2006-01-02 15:04:05 -07:00")
}

// showHistory prints the target's latest successful fencing event, or all its events if --verbose is
// given. If --cleanup is given, it clears the history instead.
func (o *options) showHistory(ctx context.Context, io *cli.IO, c crmd.Controller) error {
	if o.cleanup {
		if !o.quiet && o.as != "xml" {
			io.Printf("cleaning up fencing-history for node %s\n", o.arg)
		}
		return c.ClearFenceHistory(ctx, o.arg)
	}
	events, err := c.FenceHistory(ctx, o.arg)
	if err != nil {
		return err
	}
	events = o.eventsToShow(events)
	if o.as == "xml" {
		e := document.New("list", "name", "fencing history", "count", strconv.Itoa(len(events)))
		for _, ev := range events {
			e.AddChild(statusview.FenceXML(ev))
		}
		o.body = []*etree.Element{e}
		return nil
	}
	for _, ev := range events {
		if o.quiet {
			io.Printf("%d\n", ev.Completed.Unix())
			continue
		}
		io.Printf("%s\n", quote.Line(statusview.FenceText(ev)))
	}
	if !o.quiet {
		io.Printf("%s found\n", plural.Count(len(events), "event"))
	}
	return nil
}

// eventsToShow returns the latest successful event, or all events with --verbose. The given
// events must be sorted newest first.
func (o *options) eventsToShow(events []crmd.FenceEvent) []crmd.FenceEvent {
	if o.verbose > 0 {
		return events
	}
	for _, e := range events {
		if e.State == "success" {
			return []crmd.FenceEvent{e}
		}
	}
	return nil
}

// listInstalled lists the fence agents that are installed on this node.
func (o *options) listInstalled(ctx context.Context, io *cli.IO) error {
	names, err := classes.Local(io.Paths).Agents(ctx, "stonith", "")
	if err != nil {
		return exit.Errorf(exit.Error, "stonith_admin: %w", err)
	}
	o.printList(io, "Installed fence devices", names, "fence device")
	return nil
}

// showMetadata prints the metadata of a fence agent.
func (o *options) showMetadata(ctx context.Context, io *cli.IO) error {
	if o.agent == "" {
		return exit.Errorf(exit.Usage, "stonith_admin: Please specify an agent to query using -a,--agent [value]")
	}
	text, err := classes.Local(io.Paths).Metadata(ctx, lrmd.Agent{Class: "stonith", Type: o.agent})
	if err != nil {
		return &exit.ErrorCode{Code: exit.NoSuch, Err: err, Msg: "Can't get fence agent meta-data: No such device"}
	}
	if o.as == "xml" {
		e := document.New("metadata", "type", o.agent)
		e.SetCData(text)
		o.body = []*etree.Element{e}
		return nil
	}
	io.Printf("%s\n", strings.TrimRight(text, "\n"))
	return nil
}
