// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/messaging"
)

// addNode ensures that the CIB has exactly one entry for a joining node. A replacement machine with
// the same name but another ID takes over the old entry and its attributes. The writes are added to b.
func (j *joins) addNode(n *peer.Node, b *batch) {
	j.states.cancelRemoval(n.Name)
	nodes := document.Section(j.Root, "nodes")
	own := document.ChildWith(nodes, "node", "id", n.UUID())
	for _, former := range entriesWithSameName(nodes, "node", n) {
		xpath := fmt.Sprintf("//nodes/node[@id='%s']", xpathSafe(document.ID(former)))
		if own != nil {
			j.writer.removeEntries("removal of the old node entry for "+n.Name, xpath, b.add())
			continue
		}
		j.Log(step.Warn, "the ID of a node has changed", "node", n.Name, "was", document.ID(former), "is", n.UUID())
		own = document.Clone(former)
		document.Set(own, "id", n.UUID())
		document.Set(own, "uname", n.Name)
		j.writer.replaceIfUnchanged("id of "+n.Name, xpath, own, b.add())
	}
	for _, former := range entriesWithSameName(document.Section(j.Root, "status"), "node_state", n) {
		if j.Runs(document.ID(former)) {
			// The DC cannot fence the machine with the old ID, because fence devices identify a node by name, and
			// the name now refers to the new machine.
			j.Log(step.Error, "a node has joined with a new ID while resources were active under its old ID; "+
				"assuming that those resources are either stopped or running on the node that joined",
				"node", n.Name, "was", document.ID(former))
		}
		j.writer.deleteStatus(document.ID(former), fmt.Sprintf("/cib/status/node_state[@id='%s']", xpathSafe(document.ID(former))), nil)
	}
	if own == nil || document.Get(own, "uname") != n.Name {
		j.listNode(n, b.add())
	}
}

func (j *joins) listNode(n *peer.Node, then func(cib.Version, error)) {
	j.writer.writeThen("node "+n.Name, nodeEntry(n.UUID(), n.Name), then)
}

// nodeEntry returns a request that writes a node's entry in the nodes section.
func nodeEntry(uuid, name string) cib.Request {
	e := document.New("nodes")
	document.Add(e, "node", "id", uuid, "uname", name)
	return cib.Request{Op: cib.OpModify, Section: "nodes", CanCreate: true, Data: document.Compact(e)}
}

// restoreUnfencedNodes adds a cluster node back to the nodes section if its entry is missing and the node is not
// known to be down. An entry can go missing when an older configuration is loaded, for example. The scheduler
// ignores the state of a node that has no entry, so it would start the node's resources elsewhere without fencing
// the node.
func (s *nodeStates) restoreUnfencedNodes() {
	if !s.Options.Bool("stonith-enabled") {
		return
	}
	listed := document.Section(s.Root, "nodes")
	for state := range document.Children(document.Section(s.Root, "status"), "node_state") {
		uuid, name := document.ID(state), document.Get(state, "uname")
		isListed := document.ChildWith(listed, "node", "id", uuid) != nil || attrs.NodeID(s.Root, name) != uuid
		if isListed || s.removing[name] != "" || value.True(document.Get(state, "remote_node")) {
			continue
		}
		if s.MayRunAsMember(uuid) {
			s.Log(step.Warn, "adding a node back to the nodes section of the CIB because it may still run resources", "node", name)
			s.writer.write("node "+name, nodeEntry(uuid, name))
		}
	}
}

// restoreMembers rewrites each member's node entry, feature set and boot ID if the CIB has lost them.
func (j *joins) restoreMembers() {
	nodes := document.Section(j.Root, "nodes")
	for _, m := range j.round.In(join.Confirmed) {
		n := j.Peers.ByMember(m)
		if n == nil {
			continue
		}
		if document.ChildWith(nodes, "node", "id", n.UUID()) == nil {
			j.Log(step.Warn, "adding a cluster member back to the nodes section of the CIB because its entry is missing",
				"node", n.Name)
			j.listNode(n, nil)
		}
		j.syncMemberAttrs(m, n)
	}
}

// entriesWithSameName lists the entries that have a node's name but another ID.
func entriesWithSameName(section *etree.Element, tag string, n *peer.Node) []*etree.Element {
	var list []*etree.Element
	if section == nil {
		return nil
	}
	for e := range document.Children(section, tag) {
		if document.ID(e) != n.UUID() && strings.EqualFold(document.Get(e, "uname"), n.Name) && document.Get(e, "type") != "remote" {
			list = append(list, e)
		}
	}
	return list
}

// syncMemberAttrs updates a member's feature set and boot ID attributes if they are out of date.
func (j *joins) syncMemberAttrs(m messaging.MemberID, n *peer.Node) {
	if j.Seen.Attr(n.UUID(), "#feature-set") != j.features[m] {
		j.writer.setAttr(cib.AttrUpdate{Node: n.Name, Name: "#feature-set", Value: j.features[m]}, nil)
	}
	if boot := j.Record(n).LastBoot(); boot != "" && j.Seen.Attr(n.UUID(), nodes.BootIDAttr) != boot {
		j.writer.setAttr(cib.AttrUpdate{Node: n.Name, Name: nodes.BootIDAttr, Value: boot}, nil)
	}
}
