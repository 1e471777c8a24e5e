// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/view"
)

// This file restores transient attributes after the CIB's status section was lost. On a cluster node, the CIB
// daemon normally restores them. A remote node has no CIB daemon, so the cluster node that runs the connection
// resource restores the remote node's attributes. Otherwise the remote node's resources would be demoted or
// stopped for lack of a promotion score or pingd attribute. The old values are still valid if the session has
// stayed open, because an open session proves that the remote node has not rebooted.

// KeepRemoteAttrs saves the transient attributes of connected remote nodes, so that the attributes can be
// restored. Call it after the CIB has been replaced, and pass the old CIB. A remote node is skipped if the new CIB
// records its membership state.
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

// restoreRemoteAttrs writes the attributes that [Node.KeepRemoteAttrs] has saved for a remote node. It writes
// nothing if another controller has recorded the remote node's membership in the meantime, for example after
// fencing the remote node.
func (l *Node) restoreRemoteAttrs(r *remote) {
	lost, state := r.lostAttrs, l.NodeState(r.name)
	r.lostAttrs = nil
	if lost == nil || hasMembership(state) {
		return
	}
	update := view.RemoteState(r.name)
	update.AddChild(missingAttrs(lost, state))
	l.writeStateUnless("@in_ccm", update)
}

// writeStateUnless updates a node_state element, unless the given relative XPath matches
// something in that element. Callers use the XPath to restore data only if the status section
// was really lost.
//
// The XPath is sent with the request, so that it is evaluated against the cluster's CIB. This controller's own copy
// cannot show whether the section was lost. The copy comes from the local CIB daemon, and a restarted daemon always
// lacks the status section until it has synchronized with its peers.
func (l *Node) writeStateUnless(path string, update *etree.Element) {
	req := view.StatusUpdate(update)
	req.Section, req.CanCreate = "", false
	req.XPath = "/cib/status[not(" + view.StatePath(document.ID(update), path) + ")]"
	l.ownWrite(req, nil)
}

// RestoreOwnAttrs restores this node's transient attributes if the status section was lost while the local CIB
// daemon was down. Call it when the daemon is back, and pass the CIB from before the outage. After a long outage,
// the daemon cannot restore the attributes itself, because the daemon does not know that the node has stayed in
// the cluster.
func (l *Node) RestoreOwnAttrs(former *etree.Element) {
	sets := document.Child(document.ChildWith(document.Child(former, "status"), "node_state", "id", l.uuid), "transient_attributes")
	state := l.NodeState(l.uuid)
	// Use the absence of the boot ID attribute to detect that the status section was lost. The node_state element
	// itself might exist, because queued writes might already have recreated it.
	wasLost := l.Seen.Attr(l.uuid, cib.AttrBootID) == ""
	if !isFromBoot(sets, l.Cfg.BootID) || !wasLost || l.leaving || l.IsFenced {
		return
	}
	update := document.New("node_state", "id", l.uuid, "uname", l.name)
	update.AddChild(missingAttrs(document.Clone(sets), state))
	l.writeStateUnless("transient_attributes/*/nvpair[@name='"+cib.AttrBootID+"']", update)
}

// isFromBoot reports whether a transient_attributes element, which may be nil, belongs to the given boot of its node.
func isFromBoot(sets *etree.Element, boot string) bool {
	for nv := range document.All(sets, "nvpair") {
		if document.Get(nv, "name") == cib.AttrBootID {
			return document.Get(nv, "value") == boot
		}
	}
	return false
}

// missingAttrs returns the saved transient_attributes element "lost", reduced to the
// attributes that should be restored. It removes the attributes that the current node_state
// element "state" already has, and those that the cluster itself sets.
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

// isSetByCluster reports whether the cluster itself manages an attribute, such as a shutdown request or an unfencing
// time. A saved value of such an attribute may no longer apply.
func isSetByCluster(name string) bool {
	return name == "terminate" || name == "shutdown" || strings.HasPrefix(name, "#") && !strings.HasPrefix(name, "#health")
}
