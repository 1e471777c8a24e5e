// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package show

import (
	"strings"

	"github.com/quorate/quorate/pengine/status"
)

// Options select what is shown.
type Options struct {
	Inactive bool // include inactive resources
	Pending  bool // show operations that are in progress
	Detail   bool // show individual clone instances, node IDs and feature sets
	Implicit bool // include implicit resources
	Brief    bool // show counts of primitives instead of their names
	ByNode   bool // group resources by node
	// The Descriptions option adds each resource's description to the output. The Alone option adds the description
	// too, but leaves out the node on which the resource runs.
	Alone, Descriptions bool
	// Nodes and Resources limit the output to the selected nodes and resources.
	Nodes, Resources Choice
	// The Attributes option adds node attributes to the output. The FailCounts option adds fail
	// counts and failed operations.
	Attributes, FailCounts bool
}

// Status writes the nodes, the resources and the other sections that the options select.
func Status(t *Text, c *status.Cluster, o Options) {
	if Nodes(t, c, o) {
		t.Space()
	}
	Resources(t, c, o)
	if o.Attributes {
		AttributeList(&spacedList{Text: t}, c, o)
	}
	if o.FailCounts {
		MigrationSummary(t, c)
		FailedActions(t, c)
	}
}

// NodeState returns the text that describes a node's state.
func NodeState(n *status.Node) string {
	switch {
	case n.Unclean && n.Online:
		return "UNCLEAN (online)"
	case n.Unclean && n.Pending:
		return "UNCLEAN (pending)"
	case n.Unclean:
		return "UNCLEAN (offline)"
	case n.Pending:
		return "pending"
	case n.StandbyOnFail && n.Online:
		return "standby (on-fail)"
	case n.Standby && !n.Online:
		return "OFFLINE (standby)"
	case n.Standby && len(n.Running) == 0:
		return "standby"
	case n.Standby:
		return "standby (with active resources)"
	case n.Maintenance && n.Online:
		return "maintenance"
	case n.Maintenance:
		return "OFFLINE (maintenance)"
	case n.Online:
		return "online"
	}
	return "OFFLINE"
}

// NodeName returns a node's name. If the argument "detail" is true, the result also includes the node's ID and,
// for a guest node, the name of its host.
func NodeName(n *status.Node, detail bool) string {
	name := n.Name
	if detail && n.IsGuest() {
		name += "@"
		if h := n.Connection.Launcher.CurrentNode(); h != nil {
			name += h.Name
		}
	}
	if detail && !strings.EqualFold(n.Name, string(n.ID)) {
		name += " (" + string(n.ID) + ")"
	}
	return name
}

// Nodes writes the list of nodes and reports whether there was any node to show.
func Nodes(t List, c *status.Cluster, o Options) bool {
	l := lazyList{List: t, header: "Node List"}
	lists := map[string][]string{}
	for _, n := range c.Nodes {
		if !o.Nodes.Has(n.Name) {
			continue
		}
		l.start()
		name := NodeName(n, o.Detail)
		health := c.Health(n)
		special := n.Unclean || n.Pending || n.StandbyOnFail && n.Online || n.Standby || n.Maintenance || health <= 0
		switch {
		case special || o.ByNode || o.Detail:
			writeNode(&l, n, nodeLine(n, name, health, o), o)
		case n.Online && n.IsGuest():
			lists["GuestOnline"] = append(lists["GuestOnline"], name)
		case n.Online && n.Remote:
			lists["RemoteOnline"] = append(lists["RemoteOnline"], name)
		case n.Online:
			lists["Online"] = append(lists["Online"], name)
		case n.IsGuest(): // an offline guest node is shown only through its resource
		case n.Remote:
			lists["RemoteOFFLINE"] = append(lists["RemoteOFFLINE"], name)
		default:
			lists["OFFLINE"] = append(lists["OFFLINE"], name)
		}
	}
	for _, head := range []string{"Online", "OFFLINE", "RemoteOnline", "RemoteOFFLINE", "GuestOnline"} {
		if names := lists[head]; len(names) > 0 {
			l.Item(head + ": [ " + strings.Join(names, " ") + " ]")
		}
	}
	return l.finish()
}

// writeNode writes a node and, if the output is grouped by node, its resources.
func writeNode(t List, n *status.Node, line string, o Options) {
	if !o.ByNode {
		t.Item(line)
		return
	}
	running := o.selectForBrief(n.Running)
	if o.Brief && len(running) == 0 {
		return
	}
	t.Begin(line)
	t.Begin("Resources")
	o.Alone = true
	if o.Brief {
		writeBrief(t, running, false, false)
	} else {
		for _, r := range n.Running {
			Resource(t, r, o)
		}
	}
	t.End()
	t.End()
}

func nodeLine(n *status.Node, name string, health int, o Options) string {
	kind := "Node "
	switch {
	case n.IsGuest():
		kind = "GuestNode "
	case n.Remote:
		kind = "RemoteNode "
	}
	line := kind + name + ": " + NodeState(n)
	switch {
	case health < 0:
		line += " (health is RED)"
	case health == 0:
		line += " (health is YELLOW)"
	}
	if set := featureSet(n); o.Detail && set != nil {
		line += ", feature set " + *set
	}
	return line
}
