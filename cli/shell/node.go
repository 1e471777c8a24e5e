// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/node"
	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/admin/setup"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/pacemaker/cibtool"
	"github.com/quorate/quorate/cli/pacemaker/crmnode"
	"github.com/quorate/quorate/cli/pacemaker/crmresource"
	"github.com/quorate/quorate/cli/pacemaker/stonith"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/internal/sensitive"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/status"
)

func nodeLevel() *level {
	return &level{name: "node", short: "nodes: standby, maintenance, attributes, fencing", commands: []command{
		{name: "show", aliases: []string{"list"}, usage: "[NODE…]", short: "show nodes with their attributes", run: showNodes},
		{
			name:  "status",
			usage: "[NODE]",
			short: "show nodes and the resources running on them",
			run:   showNodeStatus,
		},
		{
			name:  "standby",
			usage: "[NODE…|--all] [reboot|forever]",
			short: "put nodes into standby, so that no resources run on them",
			run:   nodeModeHandler("standby", node.Standby, true),
		},
		{
			name:  "online",
			usage: "[NODE…|--all] [reboot|forever]",
			short: "take nodes out of standby",
			run:   nodeModeHandler("online", node.Standby, false),
		},
		{
			name:  "maintenance",
			usage: "[NODE…|--all]",
			short: "stop managing the resources on nodes",
			run:   nodeModeHandler("maintenance", node.Maintenance, true),
		},
		{
			name:  "ready",
			usage: "[NODE…|--all]",
			short: "take nodes out of maintenance mode",
			run:   nodeModeHandler("ready", node.Maintenance, false),
		},
		{name: "fence", usage: "NODE", short: "fence a node", run: fenceNode},
		{name: "clearstate", usage: "[NODE]", short: "confirm that a lost node is down, or clear the failures on " +
			"an online node", run: clearState},
		{
			name:    "delete",
			aliases: []string{"remove"},
			usage:   "NODE",
			short:   "delete a node that has left the cluster",
			run:     deleteNode,
		},
		{
			name:  "attribute",
			usage: "NODE " + valueUsage,
			short: "show, set or delete a permanent node attribute",
			run:   nodeAttributeHandler(attrs.ScopeNodes),
		},
		{
			name:  "status-attr",
			usage: "NODE " + valueUsage,
			short: "show, set or delete a node attribute that lasts until the node leaves",
			run:   nodeAttributeHandler(attrs.ScopeStatus),
		},
		{
			name:  "utilization",
			usage: "NODE " + valueUsage,
			short: "show, set or delete a node's capacity",
			run:   nodeAttributeHandler(attrs.ScopeUtilization),
		},
		{name: "server", usage: "[NODE…]", short: "show the host names of nodes", run: nodeServers},
	}}
}

// loadCluster reads and unpacks the CIB. It unpacks the operation history only if withHistory is
// true.
func (sh *shell) loadCluster(ctx context.Context, withHistory bool) (*status.Cluster, error) {
	root, err := sh.loadCIB(ctx)
	if err != nil {
		return nil, err
	}
	return unpackCluster(root, withHistory)
}

func unpackCluster(root *etree.Element, withHistory bool) (*status.Cluster, error) {
	return status.Unpack(root, status.Settings{Now: time.Now(), LocationOnly: !withHistory, Sanitized: true})
}

// localNode returns the name of the node that the shell runs on.
func (sh *shell) localNode(ctx context.Context) (string, error) {
	c, err := cibsource.Controller(sh.io)
	if err != nil {
		return "", err
	}
	defer func() { _ = c.Close() }()
	st, err := c.Status(ctx)
	return st.Node, err
}

func namesOfNodes(c *status.Cluster) []string {
	var out []string
	for _, n := range c.Nodes {
		out = append(out, n.Name)
	}
	return out
}

func findNode(c *status.Cluster, name string) (*status.Node, error) {
	if n := c.FindNode(name); n != nil {
		return n, nil
	}
	return nil, wordErrorf(name, "node %s is not known to the cluster%s", name,
		cmp.Or(switchHint(name), nearest.Hint(name, namesOfNodes(c))))
}

// resolveNodes validates the named nodes and returns their names. If no node is named,
// it returns the local node.
func (sh *shell) resolveNodes(ctx context.Context, c *status.Cluster, args []string) ([]string, error) {
	if others, all := takeWord(args, "--all"); all {
		if len(others) > 0 {
			return nil, errAllWithNames(others[0])
		}
		return namesOfNodes(c), nil
	}
	if len(args) == 0 {
		name, err := sh.localNode(ctx)
		if err != nil {
			return nil, fmt.Errorf("specify a node, because the name of the local node cannot be determined: %w", err)
		}
		args = []string{name}
	}
	out := make([]string, len(args))
	for i, a := range args {
		n, err := findNode(c, a)
		if err != nil {
			return nil, err
		}
		out[i] = n.Name
	}
	return out, nil
}

// nodeModeHandler returns a handler that turns a mode, such as standby, on or off for one or more nodes.
func nodeModeHandler(verb string, mode node.Mode, on bool) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		s := node.Switch{Mode: mode, On: on}
		args, reboot := takeWord(args, "reboot")
		args, forever := takeWord(args, "forever")
		switch {
		case reboot && forever:
			return wordErrorf("forever", "node.%s: expected either reboot or forever", verb)
		case reboot:
			s.Lifetime = node.Reboot
		case forever:
			s.Lifetime = node.Forever
		}
		nodes, transient, err := sh.configureNodes(ctx, s, args)
		if err != nil {
			return err
		}
		for _, n := range nodes {
			if i := slices.IndexFunc(transient, func(e explain.Edit) bool { return e.Node == n }); i >= 0 {
				e := transient[i]
				if err := sh.setTransient(ctx, cib.AttrUpdate{Node: n, Name: e.Name, Value: s.Value(), Delete: e.Value == ""}); err != nil {
					return cibsource.Failed(verb+" "+n, err)
				}
			}
			sh.info("%s node %s", verb, n)
		}
		return sh.waitIfRequested(ctx)
	}
}

// configureNodes previews a switch and commits its permanent part. It returns the nodes that args names, and the edits
// of their transient attributes. It looks up the nodes in the same copy of the CIB that it changes, because an earlier
// copy might still list a node that has since been removed.
func (sh *shell) configureNodes(ctx context.Context, s node.Switch, args []string) (nodes []string, transient []explain.Edit, err error) {
	guard := &outageGuard{sh: sh, warns: s.On && s.Mode == node.Standby}
	prepare := func(conf *config.Config) error {
		c, err := unpackCluster(conf.Root(), false)
		if err != nil {
			return err
		}
		if nodes, err = sh.resolveNodes(ctx, c, args); err != nil {
			return err
		}
		s.Configure(conf, nodes...)
		transient = s.Transient(conf.Root(), nodes...)
		after := document.Clone(conf.Root())
		for _, e := range transient {
			e.Apply(after)
		}
		return guard.check(conf.Base(), after)
	}
	if s.Lifetime != node.Reboot {
		err = sh.updateWithOwnPreview(ctx, prepare)
		return nodes, transient, err
	}
	root, err := sh.loadCIB(ctx)
	if err == nil {
		err = prepare(config.New(root, nil))
	}
	return nodes, transient, err
}

func (sh *shell) setTransient(ctx context.Context, up cib.AttrUpdate) error {
	store, err := cibsource.Open(ioForTool(sh.io, "crm"))
	if err != nil {
		return err
	}
	defer func() { _ = store.Close() }()
	return store.SetAttr(ctx, up)
}

func showNodes(ctx context.Context, sh *shell, args []string) error {
	c, err := sh.loadCluster(ctx, true)
	if err != nil {
		return err
	}
	if len(args) > 0 {
		if args, err = sh.resolveNodes(ctx, c, args); err != nil {
			return err
		}
	}
	for _, n := range c.Nodes {
		if len(args) > 0 && !slices.Contains(args, n.Name) {
			continue
		}
		kind := "member"
		if n.Remote {
			kind = "remote"
		}
		if !n.Online {
			kind += "(offline)"
		}
		sh.io.Printf("%s(%s): %s\n", quote.Line(n.Name), quote.Line(string(n.ID)), kind)
		e := document.ChildWith(document.Section(c.Root, "nodes"), "node", "uname", n.Name)
		if e == nil {
			continue
		}
		for set := range document.Children(e, "instance_attributes") {
			for nv := range document.Children(set, "nvpair") {
				name, value := document.Get(nv, "name"), document.Get(nv, "value")
				if sh.isHidden(name) {
					value = sensitive.Masked(value)
				}
				sh.io.Printf("\t%s=%s\n", quote.Line(name), quote.Line(value))
			}
		}
	}
	return nil
}

func fenceNode(ctx context.Context, sh *shell, args []string) error {
	const question = "Fencing %s will shut down the node and migrate any resources that are running on it! " +
		"Do you want to fence it"
	if (sh.ask != nil || sh.deny) && !sh.confirm(question, args[0]) {
		return fmt.Errorf("node.fence: %s was not fenced", args[0])
	}
	return sh.fence(ctx, sh.fencingAction(ctx), args[0])
}

// fencingAction returns the action that the cluster is configured to use. It returns the default if the CIB cannot be
// read, because fencing must work even then.
func (sh *shell) fencingAction(ctx context.Context) stonith.Action {
	if c, err := sh.loadCluster(ctx, false); err == nil && !strings.EqualFold(c.Options.FencingAction, "reboot") {
		return stonith.Off
	}
	return stonith.Reboot
}

func (sh *shell) fence(ctx context.Context, a stonith.Action, name string) error {
	return sh.callAndWait(ctx, "stonith_admin", func(io *cli.IO) error { return stonith.Fence(ctx, io, a, name) })
}

func clearState(ctx context.Context, sh *shell, args []string) error {
	c, err := sh.loadCluster(ctx, true)
	if err != nil {
		return err
	}
	if args, err = sh.resolveNodes(ctx, c, args); err != nil {
		return err
	}
	if len(args) != 1 {
		return errors.New("node.clearstate: expected one node")
	}
	n := c.FindNode(args[0])
	question := "This tells the cluster that %s is down. If it is not, data may be lost. Is it down"
	isUp := n.Online && !n.Unclean
	if isUp {
		question = "%s is online. Do you want to clear the failures of its resources"
	}
	if !sh.confirm(question, n.Name) {
		return errors.New("node.clearstate: nothing was done; use 'crm -F' to skip the confirmation")
	}
	if isUp {
		return sh.cleanup(ctx, crmresource.Selection{Node: n.Name}, resource.CleanupOptions{})
	}
	return sh.fence(ctx, stonith.Confirm, n.Name)
}

func deleteNode(ctx context.Context, sh *shell, args []string) error {
	c, err := sh.loadCluster(ctx, true)
	if err != nil {
		return err
	}
	switch n := c.FindNode(args[0]); {
	case n == nil:
	case n.Online:
		return fmt.Errorf("node %s is active; stop the cluster there first", args[0])
	case setup.RemovalSkipsFencing(c, n) &&
		!sh.confirm("%s has not been fenced. If it still runs resources, data may be lost. Is it down", n.Name):
		return fmt.Errorf("node %s has not been fenced and may still run resources; make sure that it is off, then use 'crm -F'", n.Name)
	}
	return sh.call("crm_node", func(io *cli.IO) error { return crmnode.Remove(ctx, io, args[0]) })
}

// nodeAttributeHandler returns a handler that shows, sets or deletes one attribute of a node.
func nodeAttributeHandler(scope attrs.Scope) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		a := cibtool.Attribute{Scope: scope, Node: args[0], Name: args[2]}
		switch args[1] {
		case "show":
			return sh.call("crm_attribute", func(io *cli.IO) error { return cibtool.ShowAttribute(ctx, io, a) })
		case "delete":
			return sh.callAndWait(ctx, "crm_attribute", func(io *cli.IO) error { return cibtool.DeleteAttribute(ctx, io, a) })
		}
		return sh.setAttribute(ctx, a, args[3])
	}
}

func (sh *shell) setAttribute(ctx context.Context, a cibtool.Attribute, value string) error {
	return sh.callAndWait(ctx, "crm_attribute", func(io *cli.IO) error { return cibtool.SetAttribute(ctx, io, a, value) })
}

func nodeServers(ctx context.Context, sh *shell, args []string) error {
	c, err := sh.loadCluster(ctx, true)
	if err != nil {
		return err
	}
	if len(args) == 0 {
		args = namesOfNodes(c)
	}
	for _, name := range args {
		n, err := findNode(c, name)
		if err != nil {
			return err
		}
		if n.Connection != nil {
			params := c.Params(n.Connection, nil)
			name = cmp.Or(params["server"], params["addr"], name)
		}
		sh.io.Printf("%s\n", name)
	}
	return nil
}
