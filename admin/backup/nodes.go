// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package backup

import (
	"cmp"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/messaging/conf"
)

// keepNodes adapts a restored nodes section to the nodes that the cluster has today. The scheduler would ignore the
// resources of a node without an entry, and would fence a machine that has an entry but has left the cluster for good.
// The ring's nodes may be nil if they are unknown.
func keepNodes(current, restored *etree.Element, ring []conf.NodeConf) {
	for _, saved := range restored.SelectElements("node") {
		name := document.Get(saved, "uname")
		switch now := entryNamed(current, name); {
		case now != nil:
			document.Set(saved, "id", document.ID(now))
			if isRemote(saved) != isRemote(now) {
				document.Set(saved, "type", cmp.Or(document.Get(now, "type"), "member"))
			}
		case document.ChildWith(current, "node", "id", document.ID(saved)) != nil, !isRemote(saved) && !mayInclude(ring, name):
			restored.RemoveChild(saved)
		}
	}
	for now := range document.Children(current, "node") {
		if entryNamed(restored, document.Get(now, "uname")) == nil {
			restored.AddChild(document.Clone(now))
		}
	}
}

func entryNamed(nodes *etree.Element, name string) *etree.Element {
	for n := range document.Children(nodes, "node") {
		if strings.EqualFold(document.Get(n, "uname"), name) {
			return n
		}
	}
	return nil
}

func isRemote(entry *etree.Element) bool { return document.Get(entry, "type") == "remote" }

// mayInclude reports whether a ring's node list may include the named node. It returns false only if that is certain.
func mayInclude(ring []conf.NodeConf, name string) bool {
	return len(ring) == 0 || slices.ContainsFunc(ring, func(n conf.NodeConf) bool { return n.Name == "" || strings.EqualFold(n.Name, name) })
}

// nodesOfRing returns the node list in the text of a corosync.conf, or nil if the text is not valid.
func nodesOfRing(text []byte) []conf.NodeConf {
	ring, err := conf.Read(corosyncConf, text)
	if err != nil {
		return nil
	}
	return ring.Nodes
}

// checkRing refuses to restore a corosync.conf that lacks some of the cluster's nodes, unless it is forced. With the
// shorter list, this node could have quorum at the same time as the rest of the cluster.
func (r *Restore) checkRing() {
	saved := nodesOfRing(r.backup.contents(corosyncConf))
	if r.isForeign || len(saved) == 0 || !slices.ContainsFunc(r.files, func(c fileChange) bool { return c.path == corosyncConf }) {
		return
	}
	var missing []string
	for _, n := range r.ring {
		if !slices.ContainsFunc(saved, func(s conf.NodeConf) bool {
			return n.Name != "" && strings.EqualFold(s.Name, n.Name) || n.Addrs[0] != "" && s.Addrs[0] == n.Addrs[0] || n.ID != 0 && s.ID == n.ID
		}) {
			missing = append(missing, cmp.Or(n.Name, n.Addrs[0]))
		}
	}
	if len(r.ring) == 0 {
		stored, _ := disk.ReadLatest(r.node.Paths.CIBDir()) // a node without a CIB knows no other nodes
		for n := range document.Children(document.Section(stored, "nodes"), "node") {
			if name := document.Get(n, "uname"); !isRemote(n) && !mayInclude(saved, name) {
				missing = append(missing, name)
			}
		}
	}
	if len(missing) > 0 {
		r.refuseUnlessForced("the saved corosync.conf lacks "+strings.Join(missing, " and ")+
			", so this node could start services that run elsewhere",
			"Copy /etc/corosync from another node, and use --only settings,secrets,cib. If those nodes are gone for good, add --force")
	}
}
