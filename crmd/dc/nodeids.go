// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"errors"
	"fmt"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// The scheduler finds a node's state by its ID, and fences the node by its name. A restored configuration can pair IDs
// and names differently than the ring does, for example if the cluster has been rebuilt since the backup. The wrong
// machine would then be fenced, so the DC corrects the nodes section before it plans.

var errNodeIDs = errors.New("the node IDs in the CIB are being corrected")

// correctNodeIDs begins the next correction of the node entries, and reports whether one was needed. New IDs apply
// only to the configuration that they were computed from. A concurrent change causes another check.
func (s *nodeStates) correctNodeIDs() bool {
	if s.dropFormerRemotes() || s.moveDisplacedNodes() {
		return true
	}
	section := document.Section(s.Root, "nodes")
	known := identifiedNodes(s.Cluster)
	if section == nil || !slices.ContainsFunc(known, func(n *peer.Node) bool { return isMislisted(section, n) }) {
		return false
	}
	s.Log(step.Warn, "correcting node entries in the CIB whose IDs or names differ from those in the ring")
	s.writer.write("node IDs", cib.Request{
		Op:    cib.OpReplace,
		XPath: fmt.Sprintf("/cib[@admin_epoch=%d and @epoch=%d]/configuration/nodes", s.Version.AdminEpoch, s.Version.Epoch),
		Data:  document.Compact(withNodeIDs(section, known)),
	})
	return true
}

// identifiedNodes returns the nodes whose ID and name certainly belong together. It omits a node if the status section
// describes another machine with that ID or name, because the new machine replaces the old one only when it joins. For
// the same reason, it omits an absent node of whose name the CIB knows nothing.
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

// contradicts reports whether a cluster node's entry or state has either the ID or the name of n, but not both.
func contradicts(e *etree.Element, n *peer.Node) bool {
	return document.Get(e, "type") != "remote" && (document.ID(e) == n.UUID()) != hasName(e, n)
}

// dropFormerRemotes removes the entry and state of each idle remote node that has since become a cluster node, and
// reports whether there was one. Its attributes, including a shutdown request, would otherwise go to the wrong entry.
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

func isMislisted(section *etree.Element, n *peer.Node) bool {
	return slices.ContainsFunc(section.SelectElements("node"), func(e *etree.Element) bool { return contradicts(e, n) })
}

// entryNamed returns the entry that has the name of n, or nil. Among several, it prefers the one with the right ID.
func entryNamed(section *etree.Element, n *peer.Node) *etree.Element {
	var found *etree.Element
	for e := range document.Children(section, "node") {
		if hasName(e, n) && document.Get(e, "type") != "remote" && (found == nil || document.ID(e) == n.UUID()) {
			found = e
		}
	}
	return found
}

// withNodeIDs returns a copy of a nodes section that agrees with the given nodes. An entry keeps its name and attributes
// and gets the right ID. It is renamed only if its ID belongs to a node that has no entry. Entries that are left over
// with the ID or name of one of the nodes are removed.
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
