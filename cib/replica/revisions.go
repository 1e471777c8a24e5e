// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/messaging"
)

// In a merge, a node's own copy of its transient attributes normally wins. However, a client elsewhere in the
// cluster might have updated one of those attributes while the node's replica was absent, and that update must not
// be undone. The replicas therefore count the updates of each attribute, so that a merge can tell whether the node
// has missed an update.

// maxRevisions limits the number of revisions that are kept for each node. When a node reaches the limit, all of
// its revisions are discarded.
const maxRevisions = 1000

// A revision describes the latest update of one transient attribute. Its fields must not be tagged omitempty,
// because the decoder reuses one value for all entries of a map. An omitted field would keep the value of the
// previous entry.
type revision struct {
	// Origin identifies the first update that was counted. Counts with different origins cannot be compared.
	Origin  string `codec:"o"`
	Count   uint64 `codec:"c"`
	Own     uint64 `codec:"w"` // how many of the counted updates came from the attribute's own node
	OwnRing uint64 `codec:"r"` // the number of the ring in which the latest of those was made
	Ring    uint64 `codec:"g"` // the number of the ring in which the update was made
	ByPeer  bool   `codec:"p"` // the update came from a client on another node
	Deleted bool   `codec:"d"`
	// Increment is the request key of the update if the attribute's own node has incremented the value. A merge can
	// restore that value without the remembered result, and a retry must not increment it again.
	Increment string `codec:"i"`
}

// supersedes reports whether a node has missed an update of one of its own attributes. The receiver is the group's
// revision of the attribute. The argument is the revision that the attribute's own node has, or the zero value if it has
// none. The update may have come from a client on another node. If the node has updated the attribute too, its own value
// wins. The update may also be the node's own, if its replica dropped out of the group before it read that message.
func (r revision) supersedes(own revision) bool {
	// A replica that has restarted from an old snapshot has lost count of some updates. Only the ring's number then
	// shows that the node has made an update that the group lacks.
	if r.Origin != own.Origin || own.OwnRing > r.OwnRing {
		return false
	}
	return r.Own > own.Own || r.ByPeer && r.Count > own.Count && r.Own >= own.Own
}

// isLaterDeletion reports whether the receiver is a node's deletion of its own attribute, and was made in a later ring
// than the group's latest update.
func (r revision) isLaterDeletion(group revision) bool {
	return r.Deleted && r.OwnRing == r.Ring && group.Ring > 0 && r.Ring > group.Ring
}

// revisions holds the revisions of transient attributes, by node ID and then by attribute name.
type revisions map[string]map[string]revision

// of returns a copy of one node's revisions.
func (r revisions) of(node messaging.NodeID) map[string]revision {
	return maps.Clone(r[fmt.Sprint(node)])
}

// forSnapshot returns a copy of the revisions of cluster nodes. Remote nodes have no replica, so a merge never needs
// theirs. The copy omits the keys of increments, because a restart does not restore every incremented value.
func (r revisions) forSnapshot() (saved revisions) {
	for node, byName := range r {
		if _, err := strconv.ParseUint(node, 10, 32); err != nil {
			continue
		}
		for name, rev := range byName {
			rev.Increment = ""
			saved.set(node, name, rev)
		}
	}
	return saved
}

func (r *revisions) set(node, name string, rev revision) {
	if *r == nil {
		*r = revisions{}
	}
	if (*r)[node] == nil {
		(*r)[node] = map[string]revision{}
	}
	(*r)[node][name] = rev
}

// countUpdate records an update of one attribute that the table has accepted.
func (c *Core) countUpdate(from messaging.MemberID, up attrs.Update) {
	if up.DampenOnly || isSetByCluster(up.Name) {
		return
	}
	rev, known := c.revisions[up.NodeID][up.Name]
	if !known {
		rev.Origin = shortHash(c.group, c.applied)
		if len(c.revisions[up.NodeID]) >= maxRevisions {
			delete(c.revisions, up.NodeID)
		}
	}
	rev.Count++
	rev.Ring, rev.Increment = c.groupRing, ""
	isOwn := up.NodeID == fmt.Sprint(from.Node)
	if isOwn {
		rev.Own++
		rev.OwnRing = c.groupRing
	}
	if isOwn && strings.HasPrefix(up.Value, "value") {
		rev.Increment = updateKey(&up)
	}
	// If ByPeer is set, a merge prefers this update to the value that the attribute's own node reports. Do not set
	// ByPeer for a conditional update (IfDC). The DC sends such an update because it assumes that an absent node is
	// down. If the node turns out to be running, the node's own values should win.
	rev.ByPeer = !isOwn && up.IfDC == ""
	rev.Deleted = up.Delete
	c.revisions.set(up.NodeID, up.Name, rev)
}

// adoptRevisions merges the revisions that a node has reported into those of the chosen status section. It skips the
// attributes whose latest update the node has missed.
func (c *Core) adoptRevisions(node messaging.NodeID, own map[string]revision, missed []string) {
	for name, rev := range own {
		if !slices.Contains(missed, name) {
			c.revisions.set(fmt.Sprint(node), name, rev)
		}
	}
}

// laterDeletions returns the names of the attributes that a node has deleted since the chosen status section got its
// latest update of them. The node's [attrHistory] lacks such a name if the node's replica has never seen that update.
func (c *Core) laterDeletions(node messaging.NodeID, own map[string]revision) (names []string) {
	for name, rev := range own {
		if rev.isLaterDeletion(c.revisions[fmt.Sprint(node)][name]) {
			names = append(names, name)
		}
	}
	return names
}

// missedUpdates returns the names of the attributes whose latest update a node has missed. The second argument holds
// the revisions that the node has reported, and the third is the result of [presentAttrs] for the chosen status section.
// If an attribute was erased after its latest update, the attribute is left out of the result.
func (c *Core) missedUpdates(node messaging.NodeID, own map[string]revision, present map[string]bool) (missed []string) {
	for name, rev := range c.revisions[fmt.Sprint(node)] {
		if rev.supersedes(own[name]) && present[name] != rev.Deleted {
			missed = append(missed, name)
		}
	}
	return missed
}

// presentAttrs reports, by name, which attributes a node will have once its dampened values have been written. That
// includes private attributes. The arguments are the node's node_state element, which may be nil, and the entries of the
// attribute table.
func presentAttrs(node messaging.NodeID, state *etree.Element, entries []attrs.Entry) map[string]bool {
	present, id := map[string]bool{}, fmt.Sprint(node)
	for nv := range document.All(document.Child(state, "transient_attributes"), "nvpair") {
		present[document.Get(nv, "name")] = true
	}
	for _, e := range entries {
		if (e.Pending || e.Private) && e.NodeID == id {
			present[e.Name] = !e.Deleted
		}
	}
	return present
}

// adoptOwnRevisions replaces the revisions of each member's attributes with those that the member has reported. It
// is called if a synchronization finds that all documents are equal, so there is nothing to merge. The members'
// revisions can differ even then, because an update does not always change the document.
func (c *Core) adoptOwnRevisions() {
	for m, st := range c.sync.states {
		if st.Own != nil {
			delete(c.revisions, fmt.Sprint(m.Node))
			c.adoptRevisions(m.Node, st.Own.Revisions, nil)
		}
	}
}
