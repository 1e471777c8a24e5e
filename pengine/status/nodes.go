// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
)

// unpackNodes parses the nodes section of the CIB.
func (c *Cluster) unpackNodes(nodes *etree.Element) {
	for e := range document.Children(nodes, "node") {
		id, ok := document.Lookup(e, "id")
		if !ok {
			c.errorf("ignoring <node> entry in configuration without id")
			continue
		}
		score, _ := ParseScore(document.Get(e, "score"), 0)
		n := c.createNode(id, document.Get(e, "uname"), document.Get(e, "type"), score)
		if n == nil {
			continue
		}
		c.applyStartupFencing(n)
		c.unpackNodeAttrs(e, n, false)
	}
}

// applyStartupFencing marks a node as unclean if startup-fencing is enabled. The node stays
// unclean until its state is known.
func (c *Cluster) applyStartupFencing(n *Node) {
	if n.Remote && n.Connection == nil {
		return
	}
	n.Unclean = c.Options.StartupFencing
}

// unpackNodeAttrs adds the attributes and utilization values in an element to a node.
func (c *Cluster) unpackNodeAttrs(e *etree.Element, n *Node, overwrite bool) {
	if c.DC == nil && strings.EqualFold(string(n.ID), document.Get(c.Root, "dc-uuid")) {
		c.DC = n
		n.IsDC = true
		n.Attrs["#is_dc"] = "true"
	} else if n != c.DC {
		n.Attrs["#is_dc"] = "false"
	}
	cluster, named := c.Options.Text("cluster-name"), c.Options.Set("cluster-name")
	if named {
		n.Attrs["#cluster-name"] = cluster
	}
	in := c.ruleInput()
	if overwrite {
		fresh := map[string]string{}
		rule.Blocks(e, "instance_attributes", "", in, fresh)
		maps.Copy(n.Attrs, fresh)
	} else {
		rule.Blocks(e, "instance_attributes", "", in, n.Attrs)
	}
	rule.Blocks(e, "utilization", "", in, n.Utilization)
	if _, has := n.Attrs["#site-name"]; !has {
		if site, ok := n.Attrs["site-name"]; ok {
			n.Attrs["#site-name"] = site
		} else if named {
			n.Attrs["#site-name"] = cluster
		}
	}
}

// completeNodeAttrs adds the built-in attributes to the remote and guest nodes that have no entry in the CIB yet.
// Without these attributes, the first transition would ignore any rule that depends on them. An example is a rule that
// bans a resource from a whole site.
func (c *Cluster) completeNodeAttrs() {
	for _, n := range c.Nodes {
		if _, isUnpacked := n.Attrs["#is_dc"]; !isUnpacked {
			c.unpackNodeAttrs(nil, n, false)
		}
	}
}

// unpackRemoteNodes creates the remote and guest nodes that are defined in the resources section. It also creates the
// remote nodes that are still in use although they are no longer configured. Finally, it adds a connection resource for
// each guest node, unless the nodesOnly argument is true.
func (c *Cluster) unpackRemoteNodes(nodesOnly bool) {
	c.unpackRecordedRemotes()
	connected := sync.OnceValue(c.connectedGuests)
	for _, e := range childList(c.resourcesXML) {
		switch {
		case e.Tag == "primitive" && isConnection(document.AgentOf(c.resourcesXML, e)):
			c.createRemoteNode(document.ID(e))
		case e.Tag == "primitive":
			c.createGuestNode(e, nodesOnly, connected)
		case e.Tag == "group":
			for _, k := range childList(e) {
				c.createGuestNode(k, nodesOnly, connected)
			}
		}
	}
}

func childList(e *etree.Element) []*etree.Element {
	if e == nil {
		return nil
	}
	return e.ChildElements()
}

func (c *Cluster) createRemoteNode(name string) {
	if name != "" && c.FindNode(name) == nil {
		c.createNode(name, name, "remote", 0)
	}
}

// createGuestNode creates a guest node and its connection resource if the resource e has a remote-node
// meta-attribute. The connected argument is a function that returns the result of [Cluster.connectedGuests].
func (c *Cluster) createGuestNode(e *etree.Element, nodeOnly bool, connected func() map[string][]string) {
	meta := map[string]string{"remote-connect-timeout": "60s"}
	for set := range document.Children(e, "meta_attributes") {
		for p := range document.Children(set, "nvpair") {
			if name := document.Get(p, "name"); name != "" {
				meta[name] = document.Get(p, "value")
			}
		}
	}
	name := meta["remote-node"]
	if name == "" || c.FindResource(name, MatchHistory) != nil ||
		document.ChildWith(c.resourcesXML, "", "id", name) != nil {
		return
	}
	if !nodeOnly && c.isFormerMachineInUse(name, document.ID(e)) {
		c.warnf("%s becomes the guest node of %s only after the node's previous machine has stopped its resources "+
			"or has been fenced", name, document.ID(e))
		c.Postponed = append(c.Postponed, document.ID(e))
		return
	}
	if !nodeOnly {
		if names := connected()[document.ID(e)]; len(names) > 0 && !slices.Contains(names, name) {
			c.warnf("%s becomes the guest node of %s only after %s has stopped its resources and has been disconnected",
				name, document.ID(e), names[0])
			c.Postponed = append(c.Postponed, document.ID(e))
			return
		}
	}
	c.createRemoteNode(name)
	if nodeOnly {
		return
	}
	conn := c.connectionXML(c.resourcesXML, name, "60s")
	m := document.Child(conn, "meta_attributes")
	addPair(m, "container", document.ID(e))
	for _, p := range [][2]string{{"remote-allow-migrate", "allow-migrate"}, {"is-managed", "is-managed"}} {
		if v, ok := meta[p[0]]; ok {
			addPair(m, p[1], v)
		}
	}
	if start := document.ByID(conn, "op", name+"-start-0"); start != nil {
		document.Set(start, "timeout", meta["remote-connect-timeout"])
	}
	var params *etree.Element
	for _, p := range [][2]string{{"remote-addr", "addr"}, {"remote-port", "port"}} {
		if v, ok := meta[p[0]]; ok {
			if params == nil {
				params = document.Add(conn, "instance_attributes", "id", name+"-instance_attributes")
			}
			addPair(params, p[1], v)
		}
	}
}

// connectionXML creates the XML element of an implicit remote connection.
func (c *Cluster) connectionXML(parent *etree.Element, name, timeout string) *etree.Element {
	e := document.Add(parent, "primitive", "id", name, "class", "ocf", "provider", "pacemaker", "type", "remote")
	m := document.Add(e, "meta_attributes", "id", name+"-meta_attributes")
	addPair(m, "internal_rsc", "true")
	ops := document.Add(e, "operations")
	document.Add(ops, "op", "id", name+"-monitor-30s", "interval", "30s", "name", "monitor", "timeout", "30s")
	document.Add(ops, "op", "id", name+"-start-0", "interval", "0", "name", "start", "timeout", timeout)
	return e
}

func addPair(set *etree.Element, name, value string) {
	document.Add(set, "nvpair", "id", document.ID(set)+"-"+name, "name", name, "value", value)
}
