// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/pacemaker/cibsecret"
	"github.com/quorate/quorate/cli/pacemaker/cibtool"
	"github.com/quorate/quorate/cli/pacemaker/crmresource"
	"github.com/quorate/quorate/cli/pacemaker/simulate"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/status"
)

// valueUsage is the syntax for showing, setting or deleting one attribute or parameter. In a command's usage line, it
// follows the name of the resource or node.
const valueUsage = "{show NAME|set NAME VALUE|delete NAME}"

func resourceLevel() *level {
	return &level{
		name:     "resource",
		short:    "resources: start, stop, move, clean up",
		commands: append(resourceControlCommands(), resourceDetailCommands()...),
	}
}

// resourceControlCommands returns the commands that list, start, stop, move and clean up resources.
func resourceControlCommands() []command {
	return []command{
		{
			name:    "status",
			aliases: []string{"list"},
			usage:   "[RESOURCE…]",
			short:   "list all resources, or show where the named ones run",
			run:     resourceStatus,
		},
		{name: "show", usage: "[RESOURCE…]", short: "list all resources, or show the XML of the named ones", run: resourceShow},
		{name: "start", usage: "RESOURCE…", short: "start resources", run: modeHandler(resource.Started)},
		{name: "stop", usage: "RESOURCE…", short: "stop resources", run: modeHandler(resource.Stopped)},
		{name: "restart", usage: "RESOURCE…", short: "stop resources and start them again", run: eachResource(crmresource.Restart)},
		{
			name:  "promote",
			usage: "RESOURCE",
			short: "allow instances of a promotable clone to be promoted",
			run:   modeHandler(resource.Promoted),
		},
		{
			name:  "demote",
			usage: "RESOURCE",
			short: "demote all instances of a promotable clone",
			run:   modeHandler(resource.Unpromoted),
		},
		{name: "manage", usage: "RESOURCE…", short: "let the cluster manage resources again", run: modeHandler(resource.Managed)},
		{
			name:  "unmanage",
			usage: "RESOURCE…",
			short: "make resources unmanaged, so that the cluster neither starts nor stops them",
			run:   modeHandler(resource.Unmanaged),
		},
		{
			name:  "maintenance",
			usage: "RESOURCE [on|off|BOOLEAN]",
			short: "turn a resource's maintenance mode on or off; in that mode it is neither managed nor monitored",
			run:   resourceMaintenance,
		},
		{
			name:    "move",
			aliases: []string{"migrate"},
			usage:   "RESOURCE [NODE] [LIFETIME] [force|--once]…",
			short:   "move a resource to a node, or away from its current node",
			run:     moveResource(false),
		},
		{
			name:  "ban",
			usage: "RESOURCE [NODE] [LIFETIME] [force]",
			short: "prevent a resource from running on a node",
			run:   moveResource(true),
		},
		{
			name:    "clear",
			aliases: []string{"unmigrate", "unmove", "unban"},
			usage:   "RESOURCE [NODE]",
			short:   "remove the constraints that the commands 'move' and 'ban' created",
			run:     clearResource,
		},
		{
			name:  "cleanup",
			usage: "[RESOURCE] [NODE] [force]",
			short: "clear the failures of resources, and probe the resources again",
			run:   cleanResource(resource.CleanupOptions{}),
		},
		{
			name:    "refresh",
			aliases: []string{"reprobe"},
			usage:   "[RESOURCE] [NODE] [force]",
			short:   "clear the operation history of resources, and probe the resources again",
			run:     cleanResource(resource.CleanupOptions{Refresh: true}),
		},
	}
}

// resourceDetailCommands returns the commands that inspect a resource or change its attributes.
func resourceDetailCommands() []command {
	return []command{
		{name: "locate", usage: "RESOURCE…", short: "show where resources run", run: reportOnEach(crmresource.Location)},
		{
			name:  "why",
			usage: "[RESOURCE [NODE]]",
			short: "explain a resource's placement, and what would change it",
			run:   whyResource,
		},
		{name: "constraints", usage: "RESOURCE", short: "show what a resource depends on", run: reportOnEach(crmresource.Constraints)},
		{name: "operations", usage: "[RESOURCE] [NODE]", short: "show operations and their results", run: resourceOperations},
		{name: "scores", short: "show the scores of all resources", run: func(ctx context.Context, sh *shell, _ []string) error {
			return sh.showScores(ctx, simulate.ScoreOptions{Utilization: true})
		}},
		{
			name:  "failcount",
			usage: "RESOURCE {show NODE|delete NODE|set NODE COUNT [OPERATION [INTERVAL]]}",
			short: "show and change fail counts",
			run:   failCount,
		},
		{
			name:  "param",
			usage: "RESOURCE " + valueUsage,
			short: "show, set or delete a parameter of a resource",
			run:   resourceValueHandler(resource.Parameter),
		},
		{
			name:  "meta",
			usage: "RESOURCE " + valueUsage,
			short: "show, set or delete a meta attribute of a resource",
			run:   resourceValueHandler(resource.Meta),
		},
		{
			name:  "utilization",
			usage: "RESOURCE " + valueUsage,
			short: "show, set or delete the capacity that a resource needs",
			run:   resourceValueHandler(resource.Utilization),
		},
		{
			name:  "trace",
			usage: "RESOURCE [OPERATION] [INTERVAL] [DIR]",
			short: "trace a resource's agent, logging each line that it executes",
			run:   traceResource,
		},
		{name: "untrace", usage: "RESOURCE [OPERATION [INTERVAL]]", short: "stop tracing an agent", run: untraceResource},
		{
			name:  "secret",
			usage: "RESOURCE {set|stash|unstash|delete|show|check} NAME [VALUE]",
			short: "manage parameters that are stored outside the configuration",
			run:   resourceSecret,
		},
	}
}

func resourceStatus(ctx context.Context, sh *shell, args []string) error {
	if len(args) == 0 {
		return sh.showReport(ctx, crmresource.List, crmresource.Selection{})
	}
	return reportOnEach(crmresource.Location)(ctx, sh, args)
}

func resourceShow(ctx context.Context, sh *shell, args []string) error {
	if len(args) == 0 {
		return sh.showReport(ctx, crmresource.List, crmresource.Selection{})
	}
	return reportOnEach(crmresource.Definition)(ctx, sh, args)
}

func (sh *shell) showReport(ctx context.Context, r crmresource.Report, s crmresource.Selection) error {
	return sh.call("crm_resource", func(io *cli.IO) error { return crmresource.Show(ctx, io, r, s) })
}

// reportOnEach returns a handler that prints a report for each resource that the user names.
func reportOnEach(r crmresource.Report) handler {
	return eachResource(func(ctx context.Context, io *cli.IO, s crmresource.Selection) error {
		return crmresource.Show(ctx, io, r, s)
	})
}

// eachResource returns a handler that calls a function of crm_resource for each resource that the user names.
func eachResource(f func(context.Context, *cli.IO, crmresource.Selection) error) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		ids, err := sh.expandTags(ctx, args)
		if err != nil {
			return err
		}
		for _, id := range ids {
			if err := sh.call("crm_resource", func(io *cli.IO) error { return f(ctx, io, crmresource.Selection{Resource: id}) }); err != nil {
				return err
			}
		}
		return nil
	}
}

// expandTags replaces each tag in a list of IDs with the IDs of the tagged resources. Other IDs,
// including instance names such as db:0, are unchanged.
func (sh *shell) expandTags(ctx context.Context, ids []string) ([]string, error) {
	c, err := sh.loadCluster(ctx, true)
	if err != nil {
		return nil, err
	}
	var out []string
	for _, id := range ids {
		if c.FindResource(id, status.MatchHistory) != nil {
			out = append(out, id)
			continue
		}
		found, err := config.View(c.Root).Resources([]string{id})
		if err != nil {
			return nil, err
		}
		for _, e := range found {
			out = append(out, document.ID(e))
		}
	}
	return out, nil
}

// modeHandler returns a handler that puts several resources into a mode in one change.
func modeHandler(m resource.Mode) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		if err := sh.setMode(ctx, args, m); err != nil {
			return err
		}
		if m == resource.Started {
			return sh.awaitAndExplain(ctx, args)
		}
		return sh.waitIfRequested(ctx)
	}
}

func (sh *shell) setMode(ctx context.Context, ids []string, m resource.Mode) error {
	o := resource.ModeOptions{Overrule: func(member, name, value string) bool {
		how := sh.prefs.Get("manage-children")
		return how == "always" || how == "ask" &&
			(!sh.interactive || sh.confirm("%s has its own setting %s=%s. Remove it", member, name, value))
	}}
	change := func(conf *config.Config) error { return markRefusedWord(resource.SetMode(conf, ids, m, o)) }
	if m != resource.Stopped {
		return sh.updateConfiguration(ctx, change)
	}
	guard := &outageGuard{sh: sh}
	return sh.updateWithOwnPreview(ctx, func(conf *config.Config) error {
		if err := change(conf); err != nil {
			return err
		}
		if err := guard.accept(conf, ids); err != nil {
			return err
		}
		return guard.check(conf.Base(), conf.Root())
	})
}

// markRefusedWord converts the refusal of an operation into an error that points at the offending word of the command.
func markRefusedWord(err error) error {
	if refusal, ok := errors.AsType[*resource.Error](err); ok {
		return wordErrorf(refusal.Object, "%s", refusal)
	}
	return err
}

func resourceMaintenance(ctx context.Context, sh *shell, args []string) error {
	on, ok := value.Bool(cmp.Or(argument(args, 1), "on"))
	if !ok {
		return wordErrorf(args[1], "resource.maintenance: expected on or off, not %s", args[1])
	}
	mode := resource.OutOfMaintenance
	if on {
		mode = resource.InMaintenance
	}
	return modeHandler(mode)(ctx, sh, args[:1])
}

func cleanResource(base resource.CleanupOptions) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		o := base
		args, o.Exact = takeWord(args, "force")
		return sh.cleanup(ctx, selectionOf(args), o)
	}
}

// selectionOf parses an optional resource that is followed by an optional node.
func selectionOf(args []string) crmresource.Selection {
	return crmresource.Selection{Resource: argument(args, 0), Node: argument(args, 1)}
}

func (sh *shell) cleanup(ctx context.Context, s crmresource.Selection, o resource.CleanupOptions) error {
	return sh.callAndWait(ctx, "crm_resource", func(io *cli.IO) error { return crmresource.Cleanup(ctx, io, s, o) })
}

func whyResource(ctx context.Context, sh *shell, args []string) error {
	if len(args) == 0 {
		return sh.showReport(ctx, crmresource.Reasons, crmresource.Selection{})
	}
	return sh.showReport(ctx, crmresource.Explanation, crmresource.Selection{Resource: args[0], Node: argument(args, 1)})
}

func resourceOperations(ctx context.Context, sh *shell, args []string) error {
	return sh.showReport(ctx, crmresource.Operations, selectionOf(args))
}

func failCount(ctx context.Context, sh *shell, args []string) error {
	f := resource.FailCount{Resource: args[0], Node: args[2]}
	if args[1] == "show" {
		return sh.call("crm_failcount", func(io *cli.IO) error { return cibtool.ShowFailCount(ctx, io, f) })
	}
	count, ok := value.Score(cmp.Or(argument(args, 3), "0"))
	if !ok || count < 0 {
		return wordErrorf(args[3], "resource.failcount: expected a number or INFINITY, not %s", args[3])
	}
	if count == 0 {
		f.Operation = argument(args, 4)
		if f.Interval, ok = value.Duration(cmp.Or(argument(args, 5), "0")); !ok {
			return wordErrorf(args[5], "resource.failcount: expected an interval such as 10s, not %s", args[5])
		}
		return sh.callAndWait(ctx, "crm_failcount", func(io *cli.IO) error { return cibtool.ClearFailCount(ctx, io, f) })
	}
	c, err := sh.loadCluster(ctx, false)
	if err != nil {
		return err
	}
	r, err := findPrimitive(c, args[0])
	if err != nil {
		return err
	}
	op, err := operationKey(r, cmp.Or(argument(args, 4), "monitor")+":"+argument(args, 5))
	if err != nil {
		return err
	}
	return sh.setAttribute(ctx, cibtool.Attribute{Scope: attrs.ScopeStatus, Node: f.Node, Name: f.Attribute() + "#" + op}, args[3])
}

// findPrimitive finds a primitive, or the first of its instances.
func findPrimitive(c *status.Cluster, id string) (*status.Resource, error) {
	if r := c.FindResource(id, status.MatchBasename); r != nil && r.Variant == status.Primitive {
		return r, nil
	}
	if _, err := config.View(c.Root).Resources([]string{id}); err != nil {
		return nil, err
	}
	return nil, wordErrorf(id, "%s is not a primitive; specify one of its primitives", id)
}

// resourceValueHandler returns a handler that shows, sets or deletes one attribute of a resource.
func resourceValueHandler(kind resource.Kind) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		id, a := args[0], resource.Attribute{Kind: kind, Name: args[2]}
		switch args[1] {
		case "show":
			return sh.call("crm_resource", func(io *cli.IO) error { return crmresource.ShowAttribute(ctx, io, id, a) })
		case "delete":
			return sh.callAndWait(ctx, "crm_resource", func(io *cli.IO) error { return crmresource.DeleteAttribute(ctx, io, id, a) })
		}
		return sh.callAndWait(ctx, "crm_resource", func(io *cli.IO) error { return crmresource.SetAttribute(ctx, io, id, a, args[3]) })
	}
}

func resourceSecret(ctx context.Context, sh *shell, args []string) error {
	r := cibsecret.Request{Action: cibsecret.Action(args[1]), Resource: args[0], Parameter: args[2]}
	if args[1] == "show" {
		r.Action = cibsecret.Get
	}
	if len(args) > 3 {
		r.Value = &args[3]
	}
	return sh.call("cibsecret", func(io *cli.IO) error { return cibsecret.Do(ctx, io, cibsecret.Options{Resource: crmresource.Run}, r) })
}

// filterActive filters a list of resource IDs, keeping those that the CIB shows as active. A group
// or clone is active if any of its primitives is active.
func filterActive(root *etree.Element, conf *config.Config, ids []string) []string {
	c, err := status.Unpack(root, status.Settings{Now: time.Now(), Sanitized: true})
	if err != nil {
		return nil
	}
	// Collect the IDs of all active resources. Remove the instance number from the ID of a clone instance, so that
	// the ID matches the configuration. Bundles are included, because a bundle runs a container even if it has no
	// primitive.
	active := map[string]bool{}
	var visit func([]*status.Resource)
	visit = func(list []*status.Resource) {
		for _, r := range list {
			if len(r.Nodes(false)) > 0 {
				active[status.StripInstance(r.ID)] = true
				visit(r.Children)
			}
		}
	}
	visit(c.Resources)
	var out []string
	for _, id := range ids {
		if o, ok := conf.Find(id); ok {
			for e := range document.All(o.Element, "") {
				if (e.Tag == "primitive" || e.Tag == "bundle") && active[document.ID(e)] {
					out = append(out, id)
					break
				}
			}
		}
	}
	return out
}

// activeOn lists the nodes where a primitive runs.
func activeOn(c *status.Cluster, id string) []string {
	var out []string
	for _, r := range c.Named(id) {
		for _, n := range r.ActiveOn {
			out = append(out, n.Name)
		}
	}
	return out
}

// stopBeforeDelete stops a resource that is to be deleted, and waits until it has stopped.
func (sh *shell) stopBeforeDelete(ctx context.Context, id string) error {
	if err := sh.setMode(ctx, []string{id}, resource.Stopped); err != nil {
		return err
	}
	if err := sh.waitUntilIdle(ctx); err != nil {
		return err
	}
	return sh.rebaseSession(ctx)
}
