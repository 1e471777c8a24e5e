// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// This file manages the lifetime of transient attributes, which belong to one incarnation of a node. A node that
// leaves the ring might only be restarting some daemons, so its attributes are kept for a grace period. The
// attributes are deleted if the node does not return in time, returns after a shutdown or a reboot, or is fenced.
// A partition without quorum keeps most attributes beyond the grace period, because such a partition cannot tell a
// dead node from a network outage.

// An attributeLife tracks whether the transient attributes of a node are still valid.
type attributeLife struct {
	// expiry is when the attributes are deleted unless the node returns.
	expiry peer.Mark
	// hasLeftCleanly is set if the node had shut down or had been fenced when expiry was set.
	hasLeftCleanly bool
	// isStale is set from the decision to delete the attributes until the CIB confirms it.
	isStale bool
}

func (s *nodeStates) lifeOf(n *peer.Node) *attributeLife {
	if s.attributes[n.ID] == nil {
		s.attributes[n.ID] = &attributeLife{}
	}
	return s.attributes[n.ID]
}

// hasAttributesOfEarlierBoot reports whether a node's transient attributes were set before the node's latest reboot.
// Such attributes remain in the CIB if two things are true: no DC has noticed the reboot, and another node has kept the
// status section.
func hasAttributesOfEarlierBoot(v *view.Cluster, n *peer.Node) bool {
	return n.HasRebootedSince(v.Seen.Attr(n.UUID(), cib.AttrBootID))
}

// startExpiry starts the grace period for a node's transient attributes.
func (s *nodeStates) startExpiry(n *peer.Node) {
	a := s.lifeOf(n)
	if a.expiry.Set {
		return
	}
	a.expiry = peer.MarkAt(s.Now.Mono + s.Cfg.Grace)
	a.hasLeftCleanly = n.HasExited || s.IsExpectedDown(n)
	s.setExpiryTimer()
}

// resumeExpiry starts a new grace period for the attributes that were kept while this partition had no quorum.
func (s *nodeStates) resumeExpiry() {
	for _, n := range s.Peers.All() {
		if s.Quorum.Quorate && n.IsAway && !n.Online() && s.Seen.Attr(n.UUID(), cib.AttrBootID) != "" {
			// Discard the old grace period, which could end while the partitions are still merging.
			s.lifeOf(n).expiry = peer.Mark{}
			s.startExpiry(n)
		}
	}
}

// cancelExpiry ends the grace period for a node's transient attributes when the node joins again. The node keeps its
// transient attributes in two cases: it still runs the same controller process, or its controller has crashed but the
// machine has not rebooted. Otherwise the attributes are deleted.
func (s *nodeStates) cancelExpiry(n *peer.Node, req *wire.JoinRequest) {
	if !s.lifeOf(n).expiry.Set {
		return
	}
	s.lifeOf(n).expiry = peer.Mark{}
	sameBoot := req.BootID != "" && req.BootID == s.Seen.Attr(n.UUID(), cib.AttrBootID)
	onlyCrashed := sameBoot && !s.hasLeftOnPurpose(n)
	if req.Boot != n.JoinedProcess && !onlyCrashed && s.hasAttributes(n) {
		s.eraseAttributes(n, nil)
	}
}

// expireAttributes deletes the transient attributes of nodes that have not rejoined within
// the grace period.
func (s *nodeStates) expireAttributes() {
	maps.DeleteFunc(s.attributes, func(id messaging.NodeID, _ *attributeLife) bool {
		return !slices.ContainsFunc(s.Peers.All(), func(n *peer.Node) bool { return n.ID == id })
	})
	for _, n := range s.Peers.All() {
		a := s.lifeOf(n)
		if !a.expiry.Set || a.expiry.At > s.Now.Mono {
			continue
		}
		a.expiry = peer.Mark{}
		paths := s.pathsToExpire(n)
		if n.Online() || len(paths) == 0 {
			continue
		}
		// The CIB might refuse the deletion, for example during a merge. Start another grace period, and retry at its
		// end if the node is still absent. Do not retry once the node has returned, because its running services might
		// still need the attributes.
		a.expiry = peer.MarkAt(s.Now.Mono + s.Cfg.Grace)
		if s.Stale {
			continue
		}
		for _, path := range paths {
			s.writer.deleteStatus(n.UUID(), path, func(err error) {
				if err == nil && path == attributesPath(n) {
					a.expiry = peer.Mark{}
				}
			})
		}
	}
	s.setExpiryTimer()
}

func attributesPath(n *peer.Node) string { return view.StatePath(n.UUID(), "transient_attributes") }

// pathsToExpire returns the XPaths of the attributes to delete when a node's grace period has
// ended. Normally, all of the node's transient attributes are deleted. A lost node keeps most
// of its attributes in two cases:
//   - This partition has no quorum. The DC then needs the node's boot ID to detect a reboot.
//   - An administrator has requested the node's fencing. The request must still stand if the
//     node returns.
//
// Even in these cases, the attributes that record the node's unfencing are deleted, because
// another partition might fence the node.
func (s *nodeStates) pathsToExpire(n *peer.Node) (paths []string) {
	if !s.hasAttributes(n) {
		return nil
	}
	mayAct := s.Quorum.Quorate || strings.EqualFold(s.Options.Text("no-quorum-policy"), "ignore")
	if mayAct && !s.AwaitsTermination(n.UUID()) || s.hasLeftOnPurpose(n) || s.Seen.Attr(n.UUID(), cib.AttrBootID) == "" {
		return []string{attributesPath(n)}
	}
	for nv := range document.All(document.Child(s.NodeState(n.UUID()), "transient_attributes"), "nvpair") {
		switch name := document.Get(nv, "name"); name {
		case view.UnfencedAttr, "#digests-all", "#digests-secure":
			paths = append(paths, attributesPath(n)+"//nvpair[@name='"+name+"']")
		}
	}
	return paths
}

// hasLeftOnPurpose reports whether a node had shut down, or was shutting down, when it left.
func (s *nodeStates) hasLeftOnPurpose(n *peer.Node) bool {
	return s.lifeOf(n).hasLeftCleanly || s.Seen.Attr(n.UUID(), "shutdown") != ""
}

// setExpiryTimer sets the timer for the grace period that ends first.
func (s *nodeStates) setExpiryTimer() {
	var next peer.Mark
	for _, a := range s.attributes { // any order
		if at := a.expiry; at.Set && (!next.Set || at.At < next.At) {
			next = at
		}
	}
	if next.Set {
		s.Emit(step.SetTimer{Name: timerAttributes, At: next.At})
	}
}

// eraseAttributes deletes a node's transient attributes. If the CIB refuses the deletion,
// the DC repeats it before letting the node join again.
func (s *nodeStates) eraseAttributes(n *peer.Node, then func(error)) {
	s.lifeOf(n).isStale = true
	s.writer.deleteStatus(n.UUID(), attributesPath(n), func(err error) {
		if err == nil {
			s.lifeOf(n).isStale = false
		}
		if then != nil {
			then(err)
		}
	})
}

func (s *nodeStates) hasAttributes(n *peer.Node) bool {
	return document.Child(s.NodeState(n.UUID()), "transient_attributes") != nil
}

// unfencingAttrs returns the attribute updates that record the unfencing of a node. The attribute #node-unfenced
// comes last, so that the parameter digests are already set when the node starts to count as unfenced.
func unfencingAttrs(node string, u wire.Unfencing) []cib.AttrUpdate {
	return []cib.AttrUpdate{
		{Node: node, Name: "#digests-all", Value: u.Digests},
		{Node: node, Name: "#digests-secure", Value: u.SecureDigests},
		{Node: node, Name: view.UnfencedAttr, Value: u.Time},
	}
}
