// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// This file corrects the node IDs in the nodes section. The scheduler looks up a node's state by ID, but fences
// the node by name. A configuration that was restored from a backup can pair IDs and names differently than the
// ring does, for example if the cluster was rebuilt after the backup. The scheduler would then fence the wrong
// machine, so the DC corrects the nodes section before it runs the scheduler.

var errNodeIDs = errors.New("the node IDs in the CIB are being corrected")

// correctNodeIDs starts a CIB write if any node entry has the wrong ID or name, and reports whether it has started a
// write. Each call makes only one kind of correction. If an unrelated configuration change reaches the CIB first, the
// write that corrects the IDs has no effect. The unrelated change then makes the DC call correctNodeIDs again.
func (s *nodeStates) correctNodeIDs() bool {
	if s.dropFormerRemotes() || s.dropFormerMembers() || s.moveDisplacedNodes() {
		return true
	}
	section := document.Section(s.Root, "nodes")
	known := identifiedNodes(s.Cluster)
	if section == nil || !slices.ContainsFunc(known, func(n *peer.Node) bool { return isMislisted(section, n) }) {
		return false
	}
	s.Log(step.Warn, "correcting node entries in the CIB whose IDs or names differ from those in the ring")
	s.writer.replaceIfUnchanged("node IDs", "/configuration/nodes", withNodeIDs(section, known), func(cib.Version, error) {})
	return true
}

// identifiedNodes returns the nodes whose ID and name certainly belong together. It omits a node that might be the
// replacement for an old machine, because a replacement must join before it takes over the old machine's entry.
//
// A node might be a replacement in two cases. In the first, the status section has a different machine with the
// same ID or name. In the second, the node is absent and the CIB does not know its name.
func identifiedNodes(v *view.Cluster) []*peer.Node {
	return slices.DeleteFunc(v.Peers.All(), func(n *peer.Node) bool {
		if n.Name == "" || v.Peers.ByName(n.Name) != n {
			return true
		}
		for state := range document.Children(document.Section(v.Root, "status"), "node_state") {
			isOwn := document.ID(state) == n.UUID() && describes(v, state, n)
			if document.Get(state, "in_ccm") != "" && contradicts(state, n) && !isOwn {
				return true
			}
		}
		hasState := document.Get(v.NodeState(n.UUID()), "in_ccm") != ""
		return !n.Ring && !hasState && (!n.Configured || entryNamed(document.Section(v.Root, "nodes"), n) == nil)
	})
}

// contradicts reports whether the element e, which is a cluster node's entry or state,
// conflicts with node n. It conflicts if it has n's ID with another name, or n's name with
// another ID.
func contradicts(e *etree.Element, n *peer.Node) bool {
	return document.Get(e, "type") != "remote" && (document.ID(e) == n.UUID()) != hasName(e, n)
}

// dropFormerRemotes looks for idle remote nodes whose machines have become cluster nodes, and deletes their old
// entries and states from the CIB. It reports whether it has found any such node. If an old entry stayed, it would
// receive the attributes that are meant for the cluster node, including shutdown requests.
func (s *nodeStates) dropFormerRemotes() bool {
	found := false
	for entry := range document.Children(document.Section(s.Root, "nodes"), "node") {
		if document.Get(entry, "type") != "remote" {
			continue
		}
		id, n := document.ID(entry), s.Peers.ByName(document.Get(entry, "uname"))
		if n == nil || !n.Online() || s.DefinesRemote(id) || s.Runs(id) || len(s.Holders(id)) > 0 {
			continue
		}
		s.Log(step.Warn, "removing the entry of a remote node that has become a cluster node", "node", n.Name)
		for _, path := range []string{"/status/node_state[@id='%s' and @remote_node]", "/configuration/nodes/node[@id='%s']"} {
			s.writer.removeEntries("former remote node "+id, fmt.Sprintf(path, xpathSafe(id)), func(cib.Version, error) {})
		}
		found = true
	}
	return found
}

// dropFormerMembers deletes the states of removed cluster nodes whose names now belong to remote or guest nodes. It
// reports whether it has found any such state. If an old state stayed, the scheduler would take it for the state of
// the new node.
func (s *nodeStates) dropFormerMembers() bool {
	found := false
	for state := range document.Children(document.Section(s.Root, "status"), "node_state") {
		id, name := document.ID(state), document.Get(state, "uname")
		if name == "" || strings.EqualFold(id, name) || !s.IsReplacedByRemote(id, name) { // A remote node's ID is its name.
			continue
		}
		s.Log(step.Warn, "removing the state of a cluster node that has become a remote node", "node", name)
		path := fmt.Sprintf("/status/node_state[@id='%s']", xpathSafe(id))
		s.writer.removeEntries("former cluster node "+name, path, func(cib.Version, error) {})
		found = true
	}
	return found
}

func isMislisted(section *etree.Element, n *peer.Node) bool {
	return slices.ContainsFunc(section.SelectElements("node"), func(e *etree.Element) bool { return contradicts(e, n) })
}

// entryNamed returns the entry in the nodes section that has the name of node n, or nil. If several entries have
// that name, it prefers the entry that also has n's ID.
func entryNamed(section *etree.Element, n *peer.Node) *etree.Element {
	var found *etree.Element
	for e := range document.Children(section, "node") {
		if hasName(e, n) && document.Get(e, "type") != "remote" && (found == nil || document.ID(e) == n.UUID()) {
			found = e
		}
	}
	return found
}

// withNodeIDs returns a copy of a nodes section in which the given nodes have their correct IDs and names. For
// each node, the function first looks for an entry with the node's name. That entry keeps its attributes and gets
// the node's ID. If there is no such entry, the function renames the entry that has the node's ID. All remaining
// entries that conflict with one of the nodes are removed.
func withNodeIDs(section *etree.Element, known []*peer.Node) *etree.Element {
	section = document.Clone(section)
	owners := map[*etree.Element]*peer.Node{}
	var unlisted []*peer.Node
	for _, n := range known {
		if e := entryNamed(section, n); e != nil {
			owners[e] = n
		} else {
			unlisted = append(unlisted, n)
		}
	}
	for _, n := range unlisted {
		if e := document.ChildWith(section, "node", "id", n.UUID()); e != nil && owners[e] == nil {
			owners[e] = n
		}
	}
	for _, e := range section.SelectElements("node") {
		if n := owners[e]; n != nil {
			document.Set(e, "id", n.UUID())
			document.Set(e, "uname", n.Name)
		} else if slices.ContainsFunc(known, func(n *peer.Node) bool { return contradicts(e, n) }) {
			section.RemoveChild(e)
		}
	}
	return section
}
