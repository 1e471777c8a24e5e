// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// The CIB daemons restore the transient attributes of cluster nodes after the status section was lost. A
// remote node has no such daemon, so the holder of its connection restores them. Otherwise its resources
// would be demoted or stopped for lack of a promotion score or pingd. An open session shows that the
// remote node has not rebooted since the attributes were set.

// KeepRemoteAttrs is called with the former CIB after that CIB was replaced. It remembers the attributes
// of each connected remote node whose membership the new CIB has never recorded.
func (l *Node) KeepRemoteAttrs(former *etree.Element) {
	for name, r := range l.remotes {
		state := document.ChildWith(document.Child(former, "status"), "node_state", "id", name)
		sets := document.Child(state, "transient_attributes")
		if sets != nil && r.live && r.shown && !r.leaving && !hasMembership(l.NodeState(name)) {
			r.lostAttrs = document.Clone(sets)
		}
	}
}

func hasMembership(state *etree.Element) bool { return document.Get(state, "in_ccm") != "" }

// addLostAttrs adds the remembered attributes of a remote node to an update of its node_state. It adds none
// if another controller has recorded the node's membership in the meantime, for example after fencing it.
func (l *Node) addLostAttrs(r *remote, update *etree.Element) {
	lost, state := r.lostAttrs, l.NodeState(r.name)
	r.lostAttrs = nil
	if lost == nil || hasMembership(state) {
		return
	}
	update.AddChild(missingAttrs(lost, state))
}

// RestoreOwnAttrs is called with the former CIB when the local CIB daemon has returned. If the status section was lost,
// it restores this node's attributes. The daemon cannot do that after a long outage, because it does not know that the
// node has stayed in the cluster meanwhile.
func (l *Node) RestoreOwnAttrs(former *etree.Element) {
	sets := document.Child(document.ChildWith(document.Child(former, "status"), "node_state", "id", l.uuid), "transient_attributes")
	state := l.NodeState(l.uuid)
	// Writes that waited for the daemon may already have recreated the node's state, but not its boot ID.
	wasLost := l.Seen.Attr(l.uuid, cib.AttrBootID) == "" && document.Get(l.Root, "dc-uuid") == ""
	if sets == nil || !wasLost || l.leaving || l.fenced {
		return
	}
	update := document.New("node_state", "id", l.uuid, "uname", l.name)
	update.AddChild(missingAttrs(document.Clone(sets), state))
	l.ownWrite(statusUpdate(update), nil)
}

// missingAttrs removes from a transient_attributes element those attributes that a node_state already has or that the
// cluster sets, and returns the element.
func missingAttrs(lost, state *etree.Element) *etree.Element {
	present := map[string]bool{}
	for nv := range document.All(document.Child(state, "transient_attributes"), "nvpair") {
		present[document.Get(nv, "name")] = true
	}
	for _, set := range lost.ChildElements() {
		for _, nv := range set.ChildElements() {
			if name := document.Get(nv, "name"); present[name] || isSetByCluster(name) {
				set.RemoveChild(nv)
			}
		}
	}
	return lost
}

// isSetByCluster reports whether an attribute is a request or a record of the cluster, which may have
// ended since it was last seen.
func isSetByCluster(name string) bool {
	return name == "terminate" || name == "shutdown" || strings.HasPrefix(name, "#") && !strings.HasPrefix(name, "#health")
}
