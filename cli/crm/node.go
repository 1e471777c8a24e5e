// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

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
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/cibsource"
	"github.com/quorate/quorate/cli/crm/setup"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/pengine/status"
)

func nodeLevel() *level {
	return &level{name: "node", short: "nodes: standby, maintenance, attributes, fencing", commands: withArgumentChecks([]command{
		{name: "show", aliases: []string{"list"}, usage: "[NODE…]", short: "show nodes with their attributes", run: showNodes},
		{
			name:  "status",
			usage: "[NODE]",
			short: "show nodes and the resources running on them",
			run: func(ctx context.Context, sh *shell, args []string) error {
				if len(args) > 0 {
					return showStatus(ctx, sh, []string{"bynode", "--node", args[0]})
				}
				return showStatus(ctx, sh, []string{"bynode"})
			},
		},
		{
			name:  "standby",
			usage: "[NODE…|--all] [reboot|forever]",
			short: "put nodes into standby, so that no resources run on them",
			run:   nodeModeHandler("standby", "standby", "on"),
		},
		{
			name:  "online",
			usage: "[NODE…|--all] [reboot|forever]",
			short: "take nodes out of standby",
			run:   nodeModeHandler("online", "standby", "off"),
		},
		{
			name:  "maintenance",
			usage: "[NODE…|--all]",
			short: "stop managing the resources on nodes",
			run:   nodeModeHandler("maintenance", "maintenance", "true"),
		},
		{
			name:  "ready",
			usage: "[NODE…|--all]",
			short: "take nodes out of maintenance mode",
			run:   nodeModeHandler("ready", "maintenance", "off"),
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
			run:   nodeAttributeHandler("-t", "nodes"),
		},
		{
			name:  "status-attr",
			usage: "NODE " + valueUsage,
			short: "show, set or delete a node attribute that lasts until the node leaves",
			run:   nodeAttributeHandler("-t", "status"),
		},
		{
			name:  "utilization",
			usage: "NODE " + valueUsage,
			short: "show, set or delete a node's capacity",
			run:   nodeAttributeHandler("-z"),
		},
		{name: "server", usage: "[NODE…]", short: "show the host names of nodes", run: nodeServers},
	})}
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
	return nil, wordErrorf(name, "node %s is not known to the cluster%s", name, didYouMean(name, namesOfNodes(c)))
}

// resolveNodes validates the named nodes and returns their names. If no node is named,
// it returns the local node.
func (sh *shell) resolveNodes(ctx context.Context, c *status.Cluster, args []string) ([]string, error) {
	if slices.Contains(args, "--all") {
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

// didYouMean returns a suggestion to append to an error message, or "" if no known name is similar.
func didYouMean(name string, known []string) string {
	if w := nearest.Word(name, known); w != "" {
		return "; did you mean " + w + "?"
	}
	return ""
}

// nodeModeHandler returns a handler that sets a node attribute, such as standby, on one or more nodes. The handler
// writes the permanent values of all the nodes in a single CIB change. With separate changes, putting node1 and
// node2 in standby could move a resource from node1 to node2 just before node2 enters standby.
//
// If the user turns the attribute off and gives no lifetime, the handler clears both the permanent and
// the transient value.
func nodeModeHandler(verb, name, val string) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		args, reboot := takeWord(args, "reboot")
		args, forever := takeWord(args, "forever")
		var c *status.Cluster
		var nodes []string
		var err error
		if !reboot {
			c, nodes, err = sh.setPermanent(ctx, args, name, val)
		} else if c, err = sh.loadCluster(ctx, false); err == nil {
			nodes, err = sh.resolveNodes(ctx, c, args)
		}
		if err != nil {
			return err
		}
		for _, n := range nodes {
			// Update the node's transient value of the attribute. If the user gave the lifetime "reboot", set the
			// transient value. Otherwise delete it, because it would override the new permanent value. There is one
			// exception: a command that turns the attribute off with the lifetime "forever" leaves the transient value
			// alone.
			transient := attrs.Find(c.Root, attrs.Place{Scope: attrs.ScopeStatus, NodeID: string(c.FindNode(n).ID), Name: name})
			if reboot || len(transient) > 0 && (!forever || val != "off") {
				if err := sh.setTransient(ctx, cib.AttrUpdate{Node: n, Name: name, Value: val, Delete: !reboot}); err != nil {
					return cibsource.Failed(verb+" "+n, err)
				}
			}
			sh.info("%s node %s", verb, n)
		}
		return sh.waitIfRequested(ctx)
	}
}

// setPermanent sets a permanent attribute on the nodes that the user named in args. It returns the unpacked cluster and
// the node names. It looks up the nodes in the same copy of the CIB that it changes. An earlier copy might still list a
// node that has since been removed.
func (sh *shell) setPermanent(ctx context.Context, args []string, name, val string) (c *status.Cluster, nodes []string, err error) {
	err = sh.updateConfiguration(ctx, func(conf *config.Config) (err error) {
		if c, err = unpackCluster(conf.Root(), false); err != nil {
			return err
		}
		nodes, err = sh.resolveNodes(ctx, c, args)
		for _, n := range nodes {
			conf.SetNodeAttribute(n, name, val)
		}
		return err
	})
	return c, nodes, err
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
		sh.io.Printf("%s(%s): %s\n", n.Name, n.ID, kind)
		e := document.ChildWith(document.Section(c.Root, "nodes"), "node", "uname", n.Name)
		if e == nil {
			continue
		}
		for set := range document.Children(e, "instance_attributes") {
			for nv := range document.Children(set, "nvpair") {
				sh.io.Printf("\t%s=%s\n", document.Get(nv, "name"), document.Get(nv, "value"))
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
	action := "--reboot" // the default; fencing must work even if the CIB cannot be read
	if c, err := sh.loadCluster(ctx, false); err == nil && !strings.EqualFold(c.Options.FencingAction, "reboot") {
		action = "--fence"
	}
	return sh.runToolAndWait(ctx, "stonith_admin", action, args[0])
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
	call := []string{"stonith_admin", "--confirm", n.Name}
	if n.Online && !n.Unclean {
		question = "%s is online. Do you want to clear the failures of its resources"
		call = []string{"crm_resource", "--cleanup", "-N", n.Name}
	}
	if !sh.confirm(question, n.Name) {
		return errors.New("node.clearstate: nothing was done; use 'crm -F' to skip the confirmation")
	}
	return sh.runToolAndWait(ctx, call[0], call[1:]...)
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
	return sh.runTool(ctx, "crm_node", "--force", "-R", args[0])
}

// nodeAttributeHandler returns a handler that shows, sets or deletes one attribute of a node.
func nodeAttributeHandler(flags ...string) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		call := append(slices.Clone(flags), "-N", args[0], "-n", args[2])
		switch args[1] {
		case "show":
			return sh.runTool(ctx, "crm_attribute", append(call, "-G")...)
		case "delete":
			call = append(call, "-D")
		default:
			call = append(call, "-v", args[3])
		}
		return sh.runToolAndWait(ctx, "crm_attribute", call...)
	}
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
