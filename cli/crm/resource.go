// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/crm/forecast"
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
		commands: withArgumentChecks(append(resourceControlCommands(), resourceDetailCommands()...)),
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
		{name: "start", usage: "RESOURCE…", short: "start resources", run: setMeta("target-role", "Started")},
		{name: "stop", usage: "RESOURCE…", short: "stop resources", run: setMeta("target-role", "Stopped")},
		{name: "restart", usage: "RESOURCE…", short: "stop resources and start them again", run: eachResource("--restart")},
		{
			name:  "promote",
			usage: "RESOURCE",
			short: "allow instances of a promotable clone to be promoted",
			run:   setMeta("target-role", "Promoted"),
		},
		{
			name:  "demote",
			usage: "RESOURCE",
			short: "demote all instances of a promotable clone",
			run:   setMeta("target-role", "Unpromoted"),
		},
		{name: "manage", usage: "RESOURCE…", short: "let the cluster manage resources again", run: setMeta("is-managed", "true")},
		{
			name:  "unmanage",
			usage: "RESOURCE…",
			short: "make resources unmanaged, so that the cluster neither starts nor stops them",
			run:   setMeta("is-managed", "false"),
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
			run:     moveResource("move"),
		},
		{
			name:  "ban",
			usage: "RESOURCE [NODE] [LIFETIME] [force]",
			short: "prevent a resource from running on a node",
			run:   moveResource("ban"),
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
			run:   cleanResource("--cleanup"),
		},
		{
			name:    "refresh",
			aliases: []string{"reprobe"},
			usage:   "[RESOURCE] [NODE] [force]",
			short:   "clear the operation history of resources, and probe the resources again",
			run:     cleanResource("--refresh"),
		},
	}
}

// resourceDetailCommands returns the commands that inspect a resource or change its attributes.
func resourceDetailCommands() []command {
	return []command{
		{name: "locate", usage: "RESOURCE…", short: "show where resources run", run: eachResource("--locate")},
		{
			name:  "why",
			usage: "[RESOURCE [NODE]]",
			short: "explain a resource's placement, and what would change it",
			run:   whyResource,
		},
		{name: "constraints", usage: "RESOURCE", short: "show what a resource depends on", run: eachResource("-a")},
		{name: "operations", usage: "[RESOURCE] [NODE]", short: "show operations and their results", run: resourceOperations},
		{name: "scores", short: "show the scores of all resources", run: func(ctx context.Context, sh *shell, _ []string) error {
			return sh.runTool(ctx, "crm_simulate", "-sUL")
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
			run:   resourceValueHandler(),
		},
		{
			name:  "meta",
			usage: "RESOURCE " + valueUsage,
			short: "show, set or delete a meta attribute of a resource",
			run:   resourceValueHandler("--meta"),
		},
		{
			name:  "utilization",
			usage: "RESOURCE " + valueUsage,
			short: "show, set or delete the capacity that a resource needs",
			run:   resourceValueHandler("--utilization"),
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
		return sh.runTool(ctx, "crm_resource", "--list")
	}
	return eachResource("--locate")(ctx, sh, args)
}

func resourceShow(ctx context.Context, sh *shell, args []string) error {
	if len(args) == 0 {
		return sh.runTool(ctx, "crm_resource", "--list")
	}
	return eachResource("--query-xml")(ctx, sh, args)
}

// eachResource returns a handler that runs crm_resource once for each resource that the user names. The arguments
// of eachResource are appended to every crm_resource command line.
func eachResource(tail ...string) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		ids, err := sh.expandTags(ctx, args)
		if err != nil {
			return err
		}
		for _, id := range ids {
			if err := sh.runTool(ctx, "crm_resource", append([]string{"-r", id}, tail...)...); err != nil {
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

// setMeta returns a handler that sets a meta attribute on several resources in one change.
func setMeta(name, val string) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		if err := sh.writeMeta(ctx, args, name, val); err != nil {
			return err
		}
		if val == "Started" {
			return sh.awaitAndExplain(ctx, args)
		}
		return sh.waitIfRequested(ctx)
	}
}

func (sh *shell) writeMeta(ctx context.Context, ids []string, name, val string) error {
	overrule := func(id, has string) bool {
		how := sh.prefs.Get("manage-children")
		return how == "always" || how == "ask" &&
			(!sh.interactive || sh.confirm("%s has its own setting %s=%s. Remove it", id, name, has))
	}
	return sh.updateConfiguration(ctx, func(conf *config.Config) error {
		found, err := conf.Resources(ids)
		for _, e := range found {
			if above := e.Parent(); above.Tag == "clone" || above.Tag == "master" {
				// The resource is the child of a clone. Set the attribute on the clone instead, because users
				// think of a clone and its child as one resource.
				e = above
			}
			if (val == "Promoted" || val == "Unpromoted") && !promotable(conf.Base(), document.ID(e)) {
				return wordErrorf(document.ID(e), "%s is not a promotable resource", document.ID(e))
			}
			conf.SetMeta(e, name, val, overrule)
		}
		return err
	})
}

func promotable(root *etree.Element, id string) bool {
	c, err := status.Unpack(root, status.Settings{Now: time.Now(), LocationOnly: true})
	if err != nil {
		return false
	}
	r := c.FindResource(id, status.MatchBasename)
	return r != nil && (r.Bundle != nil || r.Top(false).Is(status.Promotable))
}

func resourceMaintenance(ctx context.Context, sh *shell, args []string) error {
	on, ok := value.Bool(cmp.Or(argument(args, 1), "on"))
	if !ok {
		return wordErrorf(args[1], "resource.maintenance: expected on or off, not %s", args[1])
	}
	return setMeta("maintenance", strconv.FormatBool(on))(ctx, sh, args[:1])
}

func cleanResource(verb string) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		call := []string{verb}
		for _, a := range args {
			switch {
			case a == "force":
				call = append(call, "--force")
			case !slices.Contains(call, "-r"):
				call = append(call, "-r", a)
			default:
				call = append(call, "-N", a)
			}
		}
		return sh.runToolAndWait(ctx, "crm_resource", call...)
	}
}

func whyResource(ctx context.Context, sh *shell, args []string) error {
	if len(args) == 0 {
		return sh.runTool(ctx, "crm_resource", "--why")
	}
	c, err := sh.loadCluster(ctx, true)
	if err != nil {
		return err
	}
	call := []string{"-r", firstStoppedMember(c, args[0]), "--explain"}
	if len(args) > 1 {
		call = append(call, "-N", args[1])
	}
	if err := sh.runTool(ctx, "crm_resource", call...); err != nil {
		return err
	}
	sh.io.Printf("%s", forecast.ExitReasons(c, args[0]))
	return nil
}

// firstStoppedMember returns the ID of the first stopped member of a partly running group. That member is the one
// to investigate, because it keeps all later members from starting. If id is not a partly running group,
// firstStoppedMember returns id unchanged.
func firstStoppedMember(c *status.Cluster, id string) string {
	if r := c.FindResource(id, status.MatchExact); r != nil && r.Variant == status.Group {
		if i := slices.IndexFunc(r.Children, func(m *status.Resource) bool { return len(m.ActiveOn) == 0 }); i > 0 {
			return r.Children[i].ID
		}
	}
	return id
}

func resourceOperations(ctx context.Context, sh *shell, args []string) error {
	call := []string{"-O"}
	for i, a := range args {
		call = append(call, []string{"-r", "-N"}[min(i, 1)], a)
	}
	return sh.runTool(ctx, "crm_resource", call...)
}

func failCount(ctx context.Context, sh *shell, args []string) error {
	call := []string{"-r", args[0], "-N", args[2]}
	if args[1] == "show" {
		return sh.runTool(ctx, "crm_failcount", append(call, "--query")...)
	}
	count, ok := value.Score(cmp.Or(argument(args, 3), "0"))
	if !ok || count < 0 {
		return wordErrorf(args[3], "resource.failcount: expected a number or INFINITY, not %s", args[3])
	}
	if count == 0 {
		for i, a := range args[min(4, len(args)):] {
			call = append(call, []string{"-n", "-I"}[i], a)
		}
		return sh.runToolAndWait(ctx, "crm_failcount", append(call, "--delete")...)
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
	return sh.runToolAndWait(ctx, "crm_attribute", "-t", "status", "-N", args[2], "-n", "fail-count-"+args[0]+"#"+op, "-v", args[3])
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

// resourceValueHandler returns a handler that shows, sets or deletes one parameter or attribute of
// a resource. The flags, such as --meta, are passed to crm_resource.
func resourceValueHandler(flags ...string) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		call := append([]string{"-r", args[0]}, flags...)
		switch args[1] {
		case "show":
			return sh.runTool(ctx, "crm_resource", append(call, "--get-parameter", args[2])...)
		case "delete":
			return sh.runToolAndWait(ctx, "crm_resource", append(call, "--delete-parameter", args[2])...)
		}
		return sh.runToolAndWait(ctx, "crm_resource", append(call, "--set-parameter", args[2], "-v", args[3])...)
	}
}

func resourceSecret(ctx context.Context, sh *shell, args []string) error {
	verb := map[string]string{"show": "get"}[args[1]]
	if verb == "" {
		verb = args[1]
	}
	return sh.runTool(ctx, "cibsecret", append([]string{verb, args[0], args[2]}, args[3:]...)...)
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
	if err := sh.writeMeta(ctx, []string{id}, "target-role", "Stopped"); err != nil {
		return err
	}
	if err := sh.waitUntilIdle(ctx); err != nil {
		return err
	}
	return sh.rebaseSession(ctx)
}
