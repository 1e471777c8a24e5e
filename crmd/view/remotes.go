// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/pengine/status"
)

// Remotes returns the remote and guest nodes that have a node_state. The name of such a node is also its ID.
func (c *Cluster) Remotes() []string {
	var names []string
	for state := range document.Children(document.Section(c.Root, "status"), "node_state") {
		if document.Get(state, "remote_node") == "true" {
			names = append(names, document.ID(state))
		}
	}
	return names
}

// Remote returns the name of a remote or guest node as the CIB spells it, or "" if there is no such node. A remote
// node that has never been connected is known only by its connection resource.
func (c *Cluster) Remote(name string) string {
	names := c.Remotes()
	for n := range document.Children(document.Section(c.Root, "nodes"), "node") {
		if document.Get(n, "type") == "remote" {
			names = append(names, document.ID(n))
		}
	}
	resources := document.Section(c.Root, "resources")
	for p := range document.All(resources, "primitive") {
		if strings.EqualFold(document.ID(p), name) && isConnection(resources, p) {
			names = append(names, document.ID(p))
		}
	}
	if i := slices.IndexFunc(names, func(n string) bool { return strings.EqualFold(n, name) }); i >= 0 {
		return names[i]
	}
	return ""
}

// isConnection reports whether a primitive is the connection to a remote node.
func isConnection(resources, primitive *etree.Element) bool {
	agent := document.AgentOf(resources, primitive)
	return document.Get(agent, "class") == "ocf" && document.Get(agent, "provider") == "pacemaker" &&
		document.Get(agent, "type") == "remote"
}

// Holders returns the members that are running, or might be running, the connection resource of a remote node.
func (c *Cluster) Holders(remote string) []*peer.Node {
	return slices.DeleteFunc(c.Peers.All(), func(n *peer.Node) bool {
		return !n.Online() || !history.MayRun(c.HistoryOf(n.UUID(), remote))
	})
}

// IsRemoteConnected reports whether the CIB shows a remote or guest node as connected to a member.
func (c *Cluster) IsRemoteConnected(name string) bool {
	remote := c.Remote(name)
	return remote != "" && document.Get(c.NodeState(remote), "in_ccm") == "true" && len(c.Holders(remote)) > 0
}

// HistoryOf returns the lrm_resource element of a resource on a node, or nil.
func (c *Cluster) HistoryOf(uuid, rsc string) *etree.Element {
	return HistoryIn(c.NodeState(uuid), rsc)
}

// HistoryIn returns the lrm_resource element of a resource in a node_state element, or nil.
func HistoryIn(state *etree.Element, rsc string) *etree.Element {
	return document.ChildWith(document.At(state, "lrm", "lrm_resources"), "lrm_resource", "id", rsc)
}

// RemoteState returns a node_state element for a remote node, with the given additional attributes.
func RemoteState(name string, attrs ...string) *etree.Element {
	return document.New("node_state", append([]string{"id", name, "uname", name, "remote_node", "true"}, attrs...)...)
}

// StatePath returns the XPath of a child of a node's node_state.
func StatePath(uuid, part string) string { return "/cib/status/node_state[@id='" + uuid + "']/" + part }

// AwaitsTermination reports whether a node has a "terminate" attribute that no fencing has satisfied yet. Such an
// attribute must not be deleted just because the node is unreachable or disconnected.
func (c *Cluster) AwaitsTermination(uuid string) bool {
	fencedAt := document.Get(c.NodeState(uuid), "node_fenced")
	return status.IsFencingRequest(c.Seen.Attr(uuid, status.TerminateAttr)) && c.Options.Bool("stonith-enabled") &&
		(fencedAt == "" || fencedAt == "0")
}

// HistoryPath returns the XPath of the history of a resource on a node.
func HistoryPath(uuid, rsc string) string {
	return StatePath(uuid, "lrm/lrm_resources/lrm_resource[@id='"+rsc+"']")
}

// RecordPath returns the XPath of one operation record of a resource on a node.
func RecordPath(uuid, rsc, id string) string {
	return HistoryPath(uuid, rsc) + "/lrm_rsc_op[@id='" + id + "']"
}
