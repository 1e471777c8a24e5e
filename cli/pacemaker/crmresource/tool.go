// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/argv"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/output"
	"github.com/quorate/quorate/cli/internal/statusview"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/status"
)

// Tools returns the crm_resource tool.
func Tools() []cli.Tool {
	return []cli.Tool{{Name: "crm_resource", Short: "query and manage resources", Run: Run}}
}

// A verb is one of crm_resource's commands, such as --move. The CIB is loaded before the command runs,
// unless needsNoCIB is set.
type verb struct {
	run             func(*invocation) error
	needRsc         bool // --resource is required
	needsNoCIB      bool // works without a CIB
	rejectsInstance bool // cannot be applied to a single clone instance
	agent           bool // accepts name=value arguments that override the configured parameters
	// anyInstance is true if it does not matter which clone instance the command acts on. The user
	// may then write "db" instead of "db:0", even for a globally unique clone.
	anyInstance bool
	// The field edits is true if the command reads the configuration and then uses the result to decide on a
	// change. Such a command needs an up-to-date copy of the CIB.
	edits bool
}

// An invocation is one run of crm_resource.
type invocation struct {
	o     *options
	io    *cli.IO
	ctx   context.Context //nolint:containedctx // a call lives only as long as its context
	store cib.Store
	root  *etree.Element
	c     *status.Cluster
	r     *status.Resource // the resource named by --resource, or nil
	n     *status.Node     // the node named by --node, or nil
	body  []*etree.Element // the body of the XML result
	// errors collects nonfatal problems, which are reported in the XML output.
	errors  []string
	written bool // this command has written to the CIB, and the write was acknowledged
}

// options holds the parsed command line.
type options struct {
	// ifValue is the argument of --if-value, or "" if the option is not given. With this option, -p replaces a
	// parameter only if the parameter still has this value. The option is intended for cibsecret.
	ifValue string

	verb                              string
	arg                               string // the verb's argument, if it takes one
	resource, node, typ, value        string
	as                                string
	kind                              string // the last of the options --meta, --utilization and --element
	attributeKind                     resource.Kind
	element                           bool
	file                              string
	quiet, force, recursive, promoted bool
	expired, all                      bool
	verbose                           int
	lifetime, operation, interval     string
	class, provider, agent            string
	set, id                           string
	timeout                           string
	option                            []string          // the values of --option
	overrides                         map[string]string // parameters to use instead of the configured ones
	args                              []string
	request                           []string
}

var verbs = map[string]verb{
	"list":                  {run: (*invocation).list},
	"list-raw":              {run: (*invocation).listRaw},
	"list-cts":              {run: (*invocation).listForCTS},
	"list-operations":       {run: (*invocation).listOperations, anyInstance: true},
	"list-all-operations":   {run: (*invocation).listOperations, anyInstance: true},
	"list-standards":        {run: (*invocation).listStandards, needsNoCIB: true},
	"list-ocf-providers":    {run: (*invocation).listProviders, needsNoCIB: true},
	"list-ocf-alternatives": {run: (*invocation).listProviders, needsNoCIB: true},
	"list-agents":           {run: (*invocation).listAgents, needsNoCIB: true},
	"list-options":          {run: (*invocation).listOptions, needsNoCIB: true},
	"show-metadata":         {run: (*invocation).showMetadata, needsNoCIB: true},
	"query-xml":             {run: (*invocation).queryXML, needRsc: true, anyInstance: true},
	"query-xml-raw":         {run: (*invocation).queryXML, needRsc: true, anyInstance: true},
	"get-parameter":         {run: (*invocation).getParameter, needRsc: true, anyInstance: true},
	"set-parameter":         {run: (*invocation).setParameter, needRsc: true, edits: true, anyInstance: true},
	"delete-parameter":      {run: (*invocation).deleteParameter, needRsc: true, edits: true, anyInstance: true},
	"get-property":          {run: (*invocation).getProperty, needRsc: true},
	"set-property":          {run: (*invocation).setProperty, needRsc: true, edits: true},
	"locate":                {run: (*invocation).locate, needRsc: true},
	"constraints":           {run: (*invocation).showConstraints, needRsc: true},
	"digests":               {run: (*invocation).showDigests, needRsc: true, agent: true},
	"stack":                 {run: (*invocation).showConstraints, needRsc: true},
	"why":                   {run: (*invocation).showWhy},
	"explain":               {run: (*invocation).explain, needRsc: true},
	"cleanup":               {run: (*invocation).cleanup},
	"refresh":               {run: (*invocation).cleanup},
	"move":                  {run: (*invocation).move, needRsc: true, edits: true, rejectsInstance: true},
	"ban":                   {run: (*invocation).ban, needRsc: true, edits: true, rejectsInstance: true},
	"clear":                 {run: (*invocation).clear, needRsc: true, edits: true, rejectsInstance: true},
	"delete":                {run: (*invocation).deleteResource, needRsc: true, edits: true, rejectsInstance: true},
	"fail":                  {run: (*invocation).injectFailure, needRsc: true},
	"restart":               {run: (*invocation).restart, needRsc: true, edits: true, rejectsInstance: true},
	"wait":                  {run: (*invocation).wait},
	"validate":              {run: (*invocation).runAgentAction, needRsc: true, agent: true},
	"force-check":           {run: (*invocation).runAgentAction, needRsc: true, agent: true},
	"force-start":           {run: (*invocation).runAgentAction, needRsc: true, agent: true},
	"force-stop":            {run: (*invocation).runAgentAction, needRsc: true, agent: true},
	"force-promote":         {run: (*invocation).runAgentAction, needRsc: true, agent: true},
	"force-demote":          {run: (*invocation).runAgentAction, needRsc: true, agent: true},
}

// Run is the entry point of crm_resource.
func Run(ctx context.Context, io *cli.IO, args []string) int {
	o := &options{verb: "list", request: io.CommandLine(io.Tool, args)}
	cmd := &cobra.Command{
		Use: "crm_resource [NAME=VALUE…]", Short: "perform tasks related to cluster resources", Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			o.args = args
			return o.run(cmd.Context(), io)
		},
	}
	o.flags(cmd.Flags())
	output.Add(cmd, io, args, &o.as).List = o.listHeading
	return cli.Execute(ctx, io, cmd, args)
}

func (o *options) flags(fs *pflag.FlagSet) {
	do := func(name, short, usage string) { cli.AddVerb(fs, &o.verb, &o.arg, name, short, false, usage) }
	with := func(name, short, usage string) { cli.AddVerb(fs, &o.verb, &o.arg, name, short, true, usage) }
	maybe := func(name, usage string) {
		argv.OptionalValue(cli.AddVerb(fs, &o.verb, &o.arg, name, "", true, usage), "0")
	}
	do("list", "L", "list all resources with their state")
	do("list-raw", "l", "list the IDs of all resource instances")
	do("list-cts", "c", "")
	do("list-operations", "O", "list current operations, optionally only those that match --resource or --node")
	do("list-all-operations", "o", "list all operations")
	do("list-standards", "", "list the supported standards")
	do("list-ocf-providers", "", "list the OCF providers")
	with("list-agents", "", "list the agents of a standard or provider, given as `standard:provider`")
	with("list-ocf-alternatives", "", "list the providers of an OCF `agent`")
	with("list-options", "", "list the options of this `kind`: primitive, fencing")
	fs.BoolVar(&o.all, "all", false, "with --list-options, list advanced options too (XML output always includes them)")
	with("show-metadata", "", "show the metadata of an agent, given as `class:provider:agent`")
	do("query-xml", "q", "show the XML of a resource, with its template expanded")
	do("query-xml-raw", "w", "show the XML of a resource as it is configured")
	with("get-parameter", "g", "show the value of a resource's `parameter`")
	do("locate", "W", "show where a resource runs")
	do("constraints", "a", "show the constraints of a resource")
	do("stack", "A", "show the constraints of a resource, and recursively those of colocated resources")
	do("digests", "", "show the digests that are used to detect parameter changes (needs -N)")
	do("why", "Y", "show why resources are not running")
	do("explain", "", "explain a resource's placement and what would change it; with -N, "+
		"explain why the resource is not on that node")
	do("cleanup", "C", "clear the failures of a resource and probe it again")
	do("refresh", "R", "clear the operation history of a resource and probe it again")
	with("set-parameter", "p", "set a resource's `parameter` to the value given with -v")
	with("delete-parameter", "d", "delete a resource's `parameter`")
	do("move", "M", "move a resource to the node given with --node, or else away from its current node")
	do("ban", "B", "prevent a resource from running on the node given with --node, or else on its current node")
	do("clear", "U", "remove the constraints that --move and --ban created")
	do("delete", "D", "delete a resource from the configuration (needs -t)")
	do("fail", "F", "tell the cluster that a resource has failed")
	do("restart", "", "restart a resource and the resources that depend on it")
	do("wait", "", "wait until the cluster is idle")
	for _, v := range []string{"stop", "start", "promote", "demote"} {
		do("force-"+v, "", v+" a resource on this node, bypassing the cluster")
	}
	maybe("validate", "ask an agent to validate parameters, optionally at this check `level`; select a resource with --resource, "+
		"or an agent and its parameters with --class, --agent and --option")
	maybe("force-check", "check a resource on this node, bypassing the cluster")
	with("set-property", "S", "")
	with("get-property", "G", "")
	o.defineModifierFlags(fs)
}

func (o *options) defineModifierFlags(fs *pflag.FlagSet) {
	fs.StringVarP(&o.resource, "resource", "r", "", "`id` of the resource to operate on")
	fs.StringVarP(&o.node, "node", "N", "", "`name` of the node to operate on")
	fs.StringVarP(&o.node, "host-uname", "H", "", "")
	fs.StringVarP(&o.typ, "resource-type", "t", "", "with -D, the name of the resource's XML `element`, such as primitive")
	fs.StringVarP(&o.value, "parameter-value", "v", "", "`value` to set with -p")
	fs.StringVar(&o.value, "property-value", "", "")
	fs.StringVar(&o.ifValue, "if-value", "", "")
	cli.AddVerb(fs, &o.kind, nil, "meta", "m", false, "operate on meta attributes instead of parameters")
	cli.AddVerb(fs, &o.kind, nil, "utilization", "z", false, "operate on utilization attributes instead of parameters")
	cli.AddVerb(fs, &o.kind, nil, "element", "", false, "operate on attributes of the resource's XML element instead of parameters")
	fs.StringVarP(&o.set, "set-name", "s", "", "`id` of the attribute set")
	fs.StringVarP(&o.id, "nvpair", "i", "", "`id` of the attribute")
	fs.BoolVar(&o.recursive, "recursive", false, "also include colocated resources when showing constraints or setting a meta attribute")
	fs.BoolVar(&o.promoted, "promoted", false, "limit the command to the promoted role")
	fs.BoolVar(&o.promoted, "master", false, "")
	fs.BoolVarP(&o.expired, "expired", "e", false, "with --clear, remove only expired constraints")
	fs.StringVarP(&o.lifetime, "lifetime", "u", "", "how long the constraint of a move or ban lasts, as an ISO 8601 `duration`")
	fs.StringVarP(&o.operation, "operation", "n", "", "clear only the failures of this `operation`")
	fs.StringVarP(&o.interval, "interval", "I", "", "`interval` of the operation given with --operation")
	fs.StringVar(&o.class, "class", "", "standard of the agent to validate or run, such as ocf")
	fs.StringVar(&o.provider, "provider", "", "provider of the agent to validate or run, such as heartbeat")
	fs.StringVar(&o.agent, "agent", "", "name of the agent to validate or run, such as IPaddr2")
	fs.StringArrayVar(&o.option, "option", nil, "parameter for the agent to validate or run, given as `name=value`; may be repeated")
	fs.StringVarP(&o.timeout, "timeout", "T", "", "maximum time to wait")
	fs.BoolVarP(&o.force, "force", "f", false, "override safety checks")
	fs.BoolVarP(&o.quiet, "quiet", "Q", false, "print less output")
	fs.CountVarP(&o.verbose, "verbose", "V", "show the agent's output")
	fs.StringVarP(&o.file, "xml-file", "x", "", "")
	for _, name := range []string{"list-cts", "set-property", "get-property", "host-uname", "property-value", "master", "xml-file", "if-value"} {
		_ = fs.MarkHidden(name)
	}
}

// listHeading implements [output.Style.List].
func (o *options) listHeading() (heading, prefix string) {
	list := map[string][2]string{
		"list-raw":              {"Resource Names", "resource: "},
		"list-operations":       {"Resource Operations", ""},
		"list-all-operations":   {"Resource Operations", ""},
		"list-standards":        {"standards", ""},
		"list-ocf-providers":    {"OCF providers", ""},
		"list-ocf-alternatives": {"OCF providers", ""},
		"list-agents":           {"agents", ""},
		"locate":                {"Nodes", "node: "},
	}[o.verb]
	return list[0], "  * " + list[1]
}

func (o *options) run(ctx context.Context, io *cli.IO) error {
	o.attributeKind = map[string]resource.Kind{"meta": resource.Meta, "utilization": resource.Utilization}[o.kind]
	o.element = o.kind == "element"
	if o.expired && o.verb != "clear" {
		return exit.Errorf(exit.Usage, "crm_resource: --expired requires --clear or -U")
	}
	if o.file != "" && (verbs[o.verb].edits || slices.Contains([]string{"cleanup", "refresh", "fail", "wait"}, o.verb)) {
		return exit.Errorf(exit.Usage, "crm_resource: --%s cannot be used with --xml-file; set CIB_file to change a file", o.verb)
	}
	if err := o.checkAgent(); err != nil {
		return err
	}
	if verbs[o.verb].agent {
		if err := o.parseOverrides(); err != nil {
			return err
		}
	}
	if len(o.args) > 0 {
		lines := []string{"crm_resource: non-option ARGV-elements:"}
		for i, a := range o.args {
			lines = append(lines, fmt.Sprintf("[%d of %d] %s", i+1, len(o.args), a))
		}
		return exit.Errorf(exit.Usage, "%s", strings.Join(lines, "\n"))
	}
	if strings.HasPrefix(o.verb, "force-") && o.verb != "force-check" {
		if err := cibsource.RequireCluster(io); err != nil {
			return err
		}
	}
	k := &invocation{o: o, io: io, ctx: ctx}
	err := k.do(verbs[o.verb])
	if o.as != "xml" {
		return err
	}
	res := output.Result{Request: o.request, Body: k.body, Code: exit.Of(err), Errors: k.errors}
	if err != nil && err.Error() != "" {
		res.Errors = append(res.Errors, strings.Split(err.Error(), "\n")...)
	}
	return errors.Join(res.Write(io.Stdout), withoutMessage(err))
}

// parseOverrides parses the name=value arguments that follow the options.
func (o *options) parseOverrides() error {
	o.overrides = map[string]string{}
	for _, arg := range o.args {
		name, v, ok := strings.Cut(arg, "=")
		if !ok || name == "" {
			return exit.Errorf(exit.Usage, "crm_resource: Error parsing '%s' as a name=value pair", arg)
		}
		o.overrides[name] = v
	}
	o.args = nil
	return nil
}

// withoutMessage returns an error with the same exit code but no text, for use when the text has already
// been written.
func withoutMessage(err error) error {
	if err == nil {
		return nil
	}
	return exit.Silent(exit.Of(err))
}

func (k *invocation) do(v verb) error {
	if k.o.namesAgent() {
		return v.run(k)
	}
	if v.needRsc && k.o.resource == "" && !(k.o.verb == "clear" && k.o.expired) {
		return exit.Errorf(exit.Usage, "crm_resource: Must supply a resource id with -r")
	}
	if v.needsNoCIB {
		return v.run(k)
	}
	var err error
	k.io.Force = k.io.Force || k.o.force
	if k.store, err = cibsource.Open(k.source()); err != nil {
		return cibError(err)
	}
	defer func() { _ = k.store.Close() }()
	if err := k.loadFor(v); err != nil {
		return err
	}
	if k.o.resource != "" {
		if k.r = resource.Find(k.c, k.o.resource); k.r == nil && v.anyInstance {
			k.r = k.c.FindResource(k.o.resource, status.MatchBasename)
		}
		if k.r == nil {
			return notFound("Resource '%s' not found", k.o.resource)
		}
		if v.rejectsInstance && k.r.Parent != nil && k.r.Parent.Variant == status.Clone && strings.Contains(k.o.resource, ":") {
			return exit.Errorf(exit.InvalidParam, "crm_resource: Cannot operate on clone resource instance '%s'\n"+
				"Error performing operation: %s", k.o.resource, exit.InvalidParam)
		}
	}
	if k.o.node != "" {
		if k.n = k.c.FindNode(k.o.node); k.n == nil {
			return notFound("Node '%s' not found", k.o.node)
		}
	}
	return k.runAndConfirm(v)
}

// source returns the environment that selects the CIB, which --xml-file may replace.
func (k *invocation) source() *cli.IO {
	if k.o.file == "" {
		return k.io
	}
	sys := cibsource.Real(k.io)
	env := sys.Env
	sys.Env = func(name string) string {
		if name == "CIB_file" {
			return k.o.file
		}
		return env(name)
	}
	return sys
}

// runAndConfirm runs a command. If a command that edits the configuration succeeds without writing anything,
// runAndConfirm sends an empty write to the CIB. [cibio.Confirm] explains why that write is needed.
func (k *invocation) runAndConfirm(v verb) error {
	if err := v.run(k); err != nil || !v.edits || k.written {
		return err
	}
	if err := cibio.Confirm(k.ctx, k.store, "crm_resource"); err != nil {
		return cibError(err)
	}
	return nil
}

func notFound(format, what string) error {
	return exit.Errorf(exit.NoSuch, "crm_resource: "+format+"\nError performing operation: %s", what, exit.NoSuch)
}

// loadFor reads the CIB for a command.
func (k *invocation) loadFor(v verb) error {
	if v.edits {
		if err := cibio.Sync(k.ctx, k.store, "crm_resource"); err != nil {
			return cibError(err)
		}
	}
	return k.load()
}

// load reads the CIB and unpacks it.
func (k *invocation) load() error {
	if k.store == nil {
		store, err := cibsource.Open(k.io)
		if err != nil {
			return cibError(err)
		}
		k.store = store
	}
	var err error
	k.root, err = cibio.Read(k.ctx, k.store)
	if errors.Is(err, cib.ErrDenied) {
		return &exit.ErrorCode{Code: exit.InsufficientPriv, Err: err, Msg: "Could not obtain the current CIB: Permission denied\n" +
			"crm_resource: Error performing operation: " + exit.InsufficientPriv.String()}
	}
	if err != nil {
		return cibError(err)
	}
	k.c, err = status.Unpack(k.root, status.Settings{Now: time.Now()})
	if err != nil {
		return exit.Errorf(exit.DataErr, "crm_resource: %w", err)
	}
	return nil
}

// cibError converts a CIB error into the tool's message and exit code.
func cibError(err error) error {
	code := cibsource.Code(err)
	var refused *cib.Error
	switch {
	case errors.Is(err, ipc.ErrUnavailable):
		return &exit.ErrorCode{
			Code: code, Err: err,
			Msg: "crm_resource: Could not connect to the CIB: Transport endpoint is not connected\n" +
				"Error performing operation: " + code.String(),
		}
	case errors.As(err, &refused):
		return &exit.ErrorCode{Code: code, Err: err, Msg: "Error performing operation: " + refused.Msg}
	}
	return &exit.ErrorCode{Code: code, Err: err, Msg: "Error performing operation: " + err.Error()}
}

// view returns a status view of the cluster with the given options.
func (k *invocation) view(opts statusview.Options) *statusview.View {
	return &statusview.View{Cluster: k.c, Options: opts}
}

// write sends a change to the CIB.
func (k *invocation) write(req cib.Request) error {
	req.Client = "crm_resource"
	if k.o.ifValue != "" {
		req.Client = "cibsecret"
	}
	if _, err := k.store.Do(k.ctx, req); err != nil {
		return cibError(err)
	}
	k.written = true
	return nil
}

// parseDuration parses the value of an option as a duration.
func parseDuration(name, text string) (time.Duration, error) {
	if text == "" {
		return 0, nil
	}
	d, ok := value.Duration(text)
	if !ok {
		return 0, exit.Errorf(exit.Usage, "crm_resource: invalid value for %s: %s", name, text)
	}
	return d, nil
}
