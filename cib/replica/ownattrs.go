// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/messaging"
)

// Limits on the attributes that a member reports for its own node.
const (
	maxOwnBytes = 4 << 20
	maxOwnNames = 10_000
)

// ownAttrs holds the transient attributes of a member's own node. In a merge, these values normally take precedence.
// The exception is an attribute whose latest update the member has missed; see [revision].
type ownAttrs struct {
	// State is the node's node_state element, reduced to its transient attributes.
	State []byte `codec:"x,omitempty"`
	// The Had field lets a merge detect deleted attributes. It lists the names of the attributes that the node had when
	// it was separated from the members that are now rejoining. If a name is in this list but not in the State field,
	// the node deleted that attribute during the separation.
	Had     []string      `codec:"h,omitempty"`
	Entries []attrs.Entry `codec:"e,omitempty"` // private and dampened values
	// Revisions describes the latest updates that State includes, by attribute name.
	Revisions map[string]revision `codec:"v,omitempty"`
	// Saved is set if State comes from the snapshot that the member saved before it restarted. The running
	// members may have newer values, so State is then used only if the cluster has lost the node's
	// attributes.
	Saved bool `codec:"s,omitempty"`
	// SavedFrom is the ID of the status section in the member's snapshot. The merge might choose a status section with
	// a different ID. The chosen section might then lack the node's attributes, even if it has other data for the node.
	// The merge then adds the attributes from the State field to the chosen section. It overwrites existing values only
	// if the chosen section is outdated (see [Core.overridesSection]).
	SavedFrom string `codec:"f,omitempty"`
}

// isFromSnapshot reports whether the attributes were saved before the member restarted.
func (a *ownAttrs) isFromSnapshot() bool { return a.Saved || a.SavedFrom != "" }

// isSetByCluster reports whether an attribute is one that the cluster sets on a node, such as
// the time of unfencing. The node must not restore such an attribute after the cluster has
// erased it.
func isSetByCluster(name string) bool {
	return name == "terminate" || strings.HasPrefix(name, "#") && !strings.HasPrefix(name, "#health")
}

func nodeState(root *etree.Element, node messaging.NodeID) *etree.Element {
	return document.ChildWith(document.Child(root, "status"), "node_state", "id", fmt.Sprint(node))
}

// An attrHistory records which attributes this node had each time it was separated from other members. The other
// members keep their copy of those attributes during the separation. A merge uses the history to find the
// attributes that this node has deleted in the meantime. The separations are numbered consecutively.
type attrHistory struct {
	separations uint64
	names       map[string]uint64           // number of the latest separation at which each attribute existed
	together    map[messaging.NodeID]uint64 // for each node, the number of the last separation that it was present for
}

// restore fills an empty history with the attribute names that were saved in a snapshot. This is needed if the
// daemon restarts during a split. Without the names, the later merge could not tell which attributes this node has
// deleted.
func (h *attrHistory) restore(names []string) {
	h.separations, h.names = 1, map[string]uint64{}
	for _, name := range names {
		h.names[name] = h.separations
	}
}

// noteSeparation records the names of this node's current attributes. It is called when this
// replica is separated from other members, because those members keep a copy of the attributes.
func (c *Core) noteSeparation(members []messaging.MemberID) {
	h := &c.had
	if h.together == nil {
		h.together = map[messaging.NodeID]uint64{}
	}
	h.separations++
	for _, m := range members {
		h.together[m.Node] = h.separations
	}
	oldest := h.separations
	for _, n := range h.together {
		oldest = min(oldest, n)
	}
	maps.DeleteFunc(h.names, func(_ string, n uint64) bool { return n < oldest })
	c.noteAttrNames(h.separations)
}

// noteAttrNames adds the names of this node's current attributes to the [attrHistory], under the given separation
// number.
func (c *Core) noteAttrNames(separation uint64) {
	h := &c.had
	if h.names == nil {
		h.names = map[string]uint64{}
	}
	for nv := range document.All(document.Child(nodeState(c.root, c.node), "transient_attributes"), "nvpair") {
		if name := document.Get(nv, "name"); h.names[name] > 0 || len(h.names) < maxOwnNames {
			h.names[name] = separation
		}
	}
}

// hadAttrs returns the sorted names of this node's past and present attributes. The list goes back to the moment when
// this node was separated from the members that are now joining.
//
// A merge uses the list if the joining members have an attribute for this node that the node itself lacks. If the
// attribute's name is in the list, this node has deleted the attribute, so the merge removes it. Otherwise the joining
// members must have set the attribute during the split, so the merge keeps it.
func (c *Core) hadAttrs() []string {
	since := c.had.separations + 1
	for _, m := range c.members {
		if m != c.self && !slices.Contains(c.continuing, m) {
			since = min(since, c.had.together[m.Node])
		}
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.had.names)), func(name string) bool { return c.had.names[name] < since })
}

// ownAttrs returns this node's own attributes, to be sent during a synchronization. It
// returns nil if they are too large.
func (c *Core) ownAttrs() *ownAttrs {
	var own ownAttrs
	if c.saved != nil {
		// Use only the private entries of the snapshot's table. Its other entries may be older than those of the running
		// members.
		private := slices.DeleteFunc(slices.Clone(c.saved.Status.Entries), func(e attrs.Entry) bool { return !e.Private })
		own = collectAttrs(c.node, savedState(c.saved.Status.XML, c.node), private)
		own.Saved, own.SavedFrom, own.Had = own.State != nil, c.saved.Section, c.saved.Had
	} else {
		own = collectAttrs(c.node, nodeState(c.root, c.node), c.table.Entries())
		own.Had = c.hadAttrs()
	}
	own.Revisions = c.revisions.of(c.node)
	if size := len(encode(&own)); size > maxOwnBytes {
		c.notice(1, "this node's attributes exceed the size limit, so they cannot be restored when partitions merge",
			"bytes", size, "limit", maxOwnBytes)
		return nil
	}
	return &own
}

// attrsOfMembers returns the transient attributes of unresponsive members, taken from this replica's own state. The
// result does not list deleted attributes, because each node tracks only its own deletions. The result is truncated
// if it would be too large.
func (c *Core) attrsOfMembers(members []messaging.MemberID) []ownAttrs {
	var list []ownAttrs
	entries, size := c.table.Entries(), 0
	for _, m := range members {
		own := collectAttrs(m.Node, nodeState(c.root, m.Node), entries)
		own.Revisions = c.revisions.of(m.Node)
		if size += len(encode(&own)); size > maxOwnBytes {
			break
		}
		list = append(list, own)
	}
	return list
}

// collectAttrs gathers a node's attributes from the table entries and from its node_state element, which
// may be nil.
func collectAttrs(node messaging.NodeID, state *etree.Element, entries []attrs.Entry) ownAttrs {
	var own ownAttrs
	for _, e := range entries {
		if e.NodeID == fmt.Sprint(node) && (e.Private || e.Pending) {
			own.Entries = append(own.Entries, e)
		}
	}
	if state != nil {
		bare := document.New("node_state", "id", document.ID(state), "uname", document.Get(state, "uname"))
		if sets := document.Child(state, "transient_attributes"); sets != nil {
			bare.AddChild(document.Clone(sets))
		}
		own.State = document.Compact(bare)
	}
	return own
}

// savedState returns a node's node_state element from the status section of a snapshot, or nil if the
// element has no transient attributes. The "shutdown" attribute is removed; the controller sets it
// again if the node is still shutting down.
func savedState(status []byte, node messaging.NodeID) *etree.Element {
	section, err := document.Parse(status)
	if err != nil {
		return nil
	}
	state := document.ChildWith(section, "node_state", "id", fmt.Sprint(node))
	sets := document.Child(state, "transient_attributes")
	if sets == nil {
		return nil
	}
	for set := range document.Children(sets, "") {
		if nv := document.ChildWith(set, "nvpair", "name", "shutdown"); nv != nil {
			set.RemoveChild(nv)
		}
	}
	return state
}

// isOnRecord reports whether a node_state element has any children, such as transient attributes or
// resource history. If it has none, the node's attributes were either never written or erased together
// with its history.
func isOnRecord(state *etree.Element) bool { return document.Child(state, "") != nil }

// branchOf derives a new ID for a status section from its current ID.
//
// After a split, the status sections of the two partitions diverge but still have the same ID. A merge keeps one of the
// two sections. If that section comes from a partition that has missed a [term], the merge gives it a new ID.
//
// The new ID matters if a replica from the other partition was down during the merge. When that replica restarts, it
// compares the section ID in its snapshot with the current ID. Equal IDs would suggest that the current section already
// has the attributes of the replica's node, and the replica would not restore those attributes.
func branchOf(section, seed string) string {
	return trunkOf(section) + "+" + shortHash(section, seed)
}

// trunkOf returns the ID that a status section had when it was created; see [branchOf].
func trunkOf(section string) string {
	trunk, _, _ := strings.Cut(section, "+")
	return trunk
}

// restoreAttrs copies the attributes that members reported for their own nodes into the chosen status section, and
// reports whether it changed the document. The chosen section comes from only one of the merging partitions, so it
// might lack the current attributes of the nodes in the other partitions.
func (c *Core) restoreAttrs(root *etree.Element, source statement) bool {
	changed, entries := false, c.table.Entries()
	for _, m := range c.members {
		st, stated := c.sync.states[m]
		if !stated {
			st = c.sync.standIns[m]
		}
		if st.Own == nil || st.Running && st.Lineage == source.Lineage && st.Digest == source.Digest {
			continue
		}
		state := nodeState(root, m.Node)
		c.restoreEntries(st, entries, c.missedUpdates(m.Node, st.Own.Revisions, presentAttrs(m.Node, state, entries)))
		own, err := document.Parse(st.Own.State)
		if err != nil {
			continue // the member has no node state
		}
		if st.Own.Saved && st.Own.SavedFrom == c.section && isOnRecord(state) {
			continue
		}
		changed = dropAttrsOfOtherBoot(state, own) || changed
		present := presentAttrs(m.Node, state, entries)
		missed := c.missedUpdates(m.Node, st.Own.Revisions, present)
		if st.Own.Saved && !c.overridesSection(st.Own.SavedFrom, source) {
			missed = slices.AppendSeq(missed, maps.Keys(present)) // the chosen section's values are newer than the snapshot
		}
		if state == nil {
			state = document.Add(statusOf(root), "node_state", "id", fmt.Sprint(m.Node), "uname", document.Get(own, "uname"))
			changed = true
		}
		had := slices.Concat(st.Own.Had, c.laterDeletions(m.Node, st.Own.Revisions))
		slices.Sort(had)
		c.dropReplacedEntries(m.Node, st.Own, missed)
		c.adoptRevisions(m.Node, st.Own.Revisions, missed)
		changed = mergeOwnAttrs(state, document.Child(own, "transient_attributes"), had, missed) || changed
	}
	return changed
}

// restoreEntries adds the private and dampened values that a node reported for itself to the attribute table. It
// skips the attributes whose latest update the node has missed. If the node's replica has just restarted, its values come
// from a snapshot, and do not replace the entries of the chosen table.
func (c *Core) restoreEntries(st statement, chosen []attrs.Entry, missed []string) {
	isNewer := map[attrs.Key]bool{}
	for _, e := range chosen {
		isNewer[e.Key] = st.Own.isFromSnapshot()
	}
	isOutdated := func(e attrs.Entry) bool { return isNewer[e.Key] || slices.Contains(missed, e.Name) }
	c.table.Restore(slices.DeleteFunc(slices.Clone(st.Own.Entries), isOutdated))
}

// dropReplacedEntries removes a dampened value from the attribute table if the node has made an update of its own that
// the chosen status section lacks. The timer would otherwise overwrite the node's value after the merge.
func (c *Core) dropReplacedEntries(node messaging.NodeID, own *ownAttrs, missed []string) {
	id := fmt.Sprint(node)
	for name, rev := range own.Revisions {
		isRestored := slices.ContainsFunc(own.Entries, func(e attrs.Entry) bool { return e.Name == name })
		if rev != c.revisions[id][name] && !isRestored && !slices.Contains(missed, name) {
			c.table.ForgetPending(attrs.Key{NodeID: id, Name: name})
		}
	}
}

// overridesSection reports whether the attributes in a member's snapshot take precedence over
// those in the status section that the merge chose. The argument saved is the ID of the
// snapshot's status section.
//
// The snapshot takes precedence if its section is not the chosen one, and one of the following
// holds:
//
//   - The two sections were originally the same, and diverged in a split (see [branchOf]).
//   - The chosen section is outdated: the cluster once used it, but later established a
//     term with a different section.
func (c *Core) overridesSection(saved string, source statement) bool {
	return saved != c.section && (trunkOf(saved) == trunkOf(c.section) || source.SectionHadTerm && c.isOutdated(source))
}

func bootIDOf(state *etree.Element) *etree.Element {
	for nv := range document.All(document.Child(state, "transient_attributes"), "nvpair") {
		if document.Get(nv, "name") == cib.AttrBootID {
			return nv
		}
	}
	return nil
}

// dropAttrsOfOtherBoot deletes a node's transient attributes from the merged document if they
// belong to a different boot of the node. It reports whether it deleted them. The argument
// state is the node's node_state element in the merged document, and own is the node_state
// element that the node has reported.
//
// The function also replaces the boot ID in state with the reported one. The caller then restores the node's current
// attributes. With the old boot ID still in place, the DC would mistake those attributes for leftovers from the old
// boot and erase them.
func dropAttrsOfOtherBoot(state, own *etree.Element) bool {
	recorded, boot := bootIDOf(state), document.Get(bootIDOf(own), "value")
	if recorded == nil || boot == "" || document.Get(recorded, "value") == boot {
		return false
	}
	document.Set(recorded, "value", boot)
	for set := range document.Children(document.Child(state, "transient_attributes"), "") {
		for _, nv := range slices.Collect(document.Children(set, "nvpair")) {
			if nv != recorded {
				set.RemoveChild(nv)
			}
		}
	}
	return true
}

// mergeOwnAttrs copies the attributes that a node reported for itself into the node's node_state element, and
// reports whether the element changed. It removes the attributes that the node has deleted, and keeps those that
// other nodes added in the meantime. It does not touch an attribute if the node has missed an update of it.
func mergeOwnAttrs(state, own *etree.Element, had, missed []string) bool {
	isKept := func(name string) bool { return isSetByCluster(name) || slices.Contains(missed, name) }
	values := map[string]string{}
	for nv := range document.All(own, "nvpair") {
		values[document.Get(nv, "name")] = document.Get(nv, "value")
	}
	changed, present := false, map[string]bool{}
	for set := range document.Children(document.Child(state, "transient_attributes"), "") {
		for _, nv := range slices.Collect(document.Children(set, "nvpair")) {
			name := document.Get(nv, "name")
			value, has := values[name]
			_, hadIt := slices.BinarySearch(had, name)
			present[name] = true
			switch {
			case isKept(name):
			case has && value != document.Get(nv, "value"):
				document.Set(nv, "value", value)
				changed = true
			case !has && hadIt:
				set.RemoveChild(nv)
				changed = true
			}
		}
	}
	usedIDs := document.NewIndex(state)
	for set := range document.Children(own, "") {
		for nv := range document.Children(set, "nvpair") {
			if name := document.Get(nv, "name"); !present[name] && !isKept(name) {
				into, restored := findOrAddChild(findOrAddChild(state, own), set), document.Clone(nv)
				if id := document.ID(nv); usedIDs[id] != nil {
					document.Set(restored, "id", attrs.UnusedID(into, id))
				}
				into.AddChild(restored)
				usedIDs[document.ID(restored)] = restored
				changed = true
			}
		}
	}
	return changed
}

// findOrAddChild searches the children of parent for an element with the same tag and id as the second argument. It
// returns that child, and adds the child first if it is missing.
func findOrAddChild(parent, model *etree.Element) *etree.Element {
	if child := document.ChildWith(parent, model.Tag, "id", document.ID(model)); child != nil {
		return child
	}
	return document.Add(parent, model.Tag, "id", document.ID(model))
}

// forgetDeparted removes the entries of departed members from the attribute table. If a departed member is still
// running, or only its daemon has restarted, the member restores its own values when it rejoins.
func (c *Core) forgetDeparted(left []messaging.MemberChange) {
	for _, l := range left {
		hasSuccessor := slices.ContainsFunc(c.members, func(m messaging.MemberID) bool { return m.Node == l.Member.Node })
		switch {
		case l.Reason == messaging.ReasonNodeDown:
			c.table.Forget(fmt.Sprint(l.Member.Node))
		case l.Member.Node != c.node && !hasSuccessor:
			c.table.ForgetPrivate(fmt.Sprint(l.Member.Node))
		}
		// Write the departed member's dampened values now instead of waiting for their delay to expire. The cluster
		// might soon erase the node's attributes, and a later write would recreate them.
		for _, e := range c.table.Unwritten(c.root) {
			if e.NodeID == fmt.Sprint(l.Member.Node) && l.Member.Node != c.node {
				c.send(message{Kind: kindFlush, Name: e.Name})
			}
		}
	}
}

// statusOf returns the status section of a document, and adds it if it is missing.
func statusOf(root *etree.Element) *etree.Element {
	if status := document.Child(root, "status"); status != nil {
		return status
	}
	return document.Add(root, "status")
}
