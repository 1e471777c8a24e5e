// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// Variant is the type of a resource: primitive, group, clone or bundle.
type Variant int

// The resource variants.
const (
	Primitive Variant = iota
	Group
	Clone
	BundleVariant
)

// Flags is a set of boolean properties of a resource.
type Flags uint64

// The resource flags.
const (
	Managed Flags = 1 << iota
	Blocked
	Removed         // in the history but not in the configuration (an orphan)
	RemovedLaunched // an orphan that ran inside another resource
	Failed
	StopIfFailed
	Unique
	Notify
	Promotable
	FenceDevice
	NeedsQuorum
	NeedsFencing
	NeedsUnfencing
	Critical
	IsConnection // the connection resource of a remote or guest node
	Migratable
	InMaintenance
	StartPending
	PromotePending
	IgnoreFailure
	ExclusiveProbes
	ReplicaContainer // the container of a bundle's replica
	DemotePending
	ConnectFailed // a connection whose start has failed on some node
	DemoteFailed  // the demotion failed, so the instance might still be promoted until it stops
	ProbePending  // a probe or reload of the active resource is running
	// PromotionHidden means that a promotion is running, although the history in the
	// scheduler's input does not show it. See [PromotingAttr].
	PromotionHidden
	// UnconfirmedOnLostNode means that the resource counts as active on a node that is not online, but may never have
	// run there. The history shows a failed probe, or a failed stop, which replaces the probe's record. Such a resource
	// does not have the flag Failed.
	UnconfirmedOnLostNode
)

// MultipleActive defines how to recover a resource that is active on more than one node.
type MultipleActive int

// The values of multiple-active.
const (
	MultipleRestart MultipleActive = iota
	MultipleStop
	MultipleBlock
	MultipleUnexpected
)

// A Resource is a primitive, group, clone, bundle, or an instance of one.
type Resource struct {
	ID          string
	Variant     Variant
	XML         *etree.Element // with its template merged in
	Flags       Flags
	Cluster     *Cluster
	Parent      *Resource
	Children    []*Resource
	Meta        map[string]string
	Utilization map[string]string

	Role, NextRole     Role
	NextRoleWhy        string
	Priority           Score
	Stickiness         Score
	MigrationThreshold Score
	FailureTimeoutMS   uint
	ReconnectMS        uint
	MultipleActive     MultipleActive

	ActiveOn  []*Node
	Probed    NodeSet
	Allowed   Places
	HistoryID string

	PendingAction      string
	PendingNode        *Node
	MigrationTarget    *Node // target of a migration in progress
	MigrationSource    *Node
	DanglingMigrations []*Node
	// HandedFrom and HandedTo are the source and target of a half-finished migration:
	// migrate_to has succeeded, but migrate_from has not. Unlike MigrationSource,
	// HandedFrom may be an offline node.
	HandedFrom, HandedTo *Node
	// UnfinishedOn holds the nodes of a migration whose migrate_to has succeeded, but which has been neither completed
	// nor recovered. The resource may count as active there without running. Unlike HandedTo, the field is also set if
	// the target is offline or has lost its history.
	UnfinishedOn []*Node
	// FailedSource and FailedTarget are the source and target nodes of a migration that has failed but might still
	// move the resource to the target.
	FailedSource, FailedTarget *Node
	LockNode                   *Node // node that holds the resource's shutdown lock
	LockTime                   time.Time
	Launcher                   *Resource   // the resource that this one runs inside
	Launched                   []*Resource // the resources that run inside this one

	// These fields are set only for a clone. They hold its instance limits and the XML element of
	// the cloned resource.
	CloneMax, CloneNodeMax, PromotedMax, PromotedNodeMax int
	ChildXML                                             *etree.Element
	Ordered                                              bool // clone instances or group members start in order
	Colocated                                            bool // group members run on the same node
	instances                                            int
	// Bundle is set only for a bundle.
	Bundle *Bundle

	ops            *etree.Element
	withoutMembers *etree.Element // see [Resource.attributeSets]
	params         map[*Node]map[string]string
	place          int  // index in the parent's Children or in Cluster.Resources
	indexed        bool // the resource has been added to Cluster.named

	stopIntended bool // an IntentStop has been recorded
}

// Is reports whether all of the given flags are set.
func (r *Resource) Is(f Flags) bool { return r.Flags&f == f }

// Any reports whether any of the given flags is set.
func (r *Resource) Any(f Flags) bool { return r.Flags&f != 0 }

// Set sets the given flags.
func (r *Resource) Set(f Flags) { r.Flags |= f }

// Clear clears the given flags.
func (r *Resource) Clear(f Flags) { r.Flags &^= f }

// SetAll sets flags on the resource and its descendants.
func (r *Resource) SetAll(f Flags) {
	r.Set(f)
	for _, k := range r.Children {
		k.SetAll(f)
	}
}

// Top returns the resource's outermost ancestor, or the resource itself if it has no parent. A
// bundle counts as an ancestor only if the withBundle argument is true.
func (r *Resource) Top(withBundle bool) *Resource {
	for r.Parent != nil && (withBundle || r.Parent.Variant != BundleVariant) {
		r = r.Parent
	}
	return r
}

// attributeSets returns an element whose children include the resource's attribute sets. Each member of a group reads
// the group's sets, so the element of a group leaves out the members.
func (r *Resource) attributeSets() *etree.Element { return cmp.Or(r.withoutMembers, r.XML) }

// XMLID returns the resource's configured ID, which has no instance number.
func (r *Resource) XMLID() string { return document.ID(r.XML) }

// PrintableID returns the ID that status tools show.
func (r *Resource) PrintableID() string {
	if r.Is(Unique) {
		return r.ID
	}
	return r.XMLID()
}

// Agent returns the resource's agent as class:provider:type, or class:type if it has no provider.
func (r *Resource) Agent() string {
	s := document.Get(r.XML, "class")
	if p := document.Get(r.XML, "provider"); p != "" && hasCap(s, capProvider) {
		s += ":" + p
	}
	return s + ":" + document.Get(r.XML, "type")
}

// IsAnonymousClone reports whether the resource is a clone that is not globally unique.
func (r *Resource) IsAnonymousClone() bool { return r.Variant == Clone && !r.Is(Unique) }

// InBundle reports whether the resource is part of a bundle.
func (r *Resource) InBundle() bool {
	return r.Top(true).Variant == BundleVariant && r.Variant != BundleVariant
}

// Disabled reports whether target-role keeps the resource stopped or, if it is promotable,
// unpromoted.
func (r *Resource) Disabled() bool {
	switch ParseRole(r.Meta["target-role"]) {
	case RoleStopped:
		return true
	case RoleUnpromoted:
		return r.Top(false).Is(Promotable)
	}
	return false
}

// TargetRole returns the highest role that the resource's target-role meta-attribute allows. The
// second result is false if the meta-attribute sets no limit.
func (r *Resource) TargetRole() (role Role, ok bool) {
	v, has := r.Meta["target-role"]
	if !has || strings.EqualFold(v, "Started") || strings.EqualFold(v, "default") {
		return 0, false
	}
	role = ParseRole(v)
	switch {
	case role == RoleUnknown:
		r.Cluster.errorf("ignoring 'target-role' for %s because '%s' is not valid", r.ID, v)
		return 0, false
	case role <= RoleStarted:
		return role, true
	case !r.Top(false).Is(Promotable):
		r.Cluster.errorf("ignoring 'target-role' for %s because '%s' only makes sense for promotable clones", r.ID, v)
		return 0, false
	case role > RoleUnpromoted:
		return 0, false
	}
	return role, true
}

// SetNextRole sets the role that the resource should have after the transition, and records why.
func (r *Resource) SetNextRole(role Role, why string) {
	if r.NextRole != role {
		r.NextRole, r.NextRoleWhy = role, why
	}
}

// Active reports whether the resource is active. If the argument is true, the resource counts as active only if
// all of its primitives are active. If the argument is false, one active primitive is enough.
func (r *Resource) Active(all bool) bool {
	if r.Variant == Primitive {
		for _, n := range r.ActiveOn {
			if n.Unclean || n.Online || !r.Is(Managed) {
				return true
			}
		}
		return false
	}
	if r.Bundle != nil {
		return r.Bundle.isActive(all)
	}
	any := false
	for _, k := range r.Children {
		if k.Active(all) {
			any = true
		} else if all {
			return false
		}
	}
	return any || all && r.Variant == Clone
}

// State returns the highest role among the resource's primitives. If the argument is true, it uses
// their current roles. Otherwise, it uses their roles after the transition.
func (r *Resource) State(current bool) Role {
	if r.Bundle != nil {
		return RoleUnknown
	}
	if r.Variant == Primitive {
		if current {
			return r.Role
		}
		return r.NextRole
	}
	role := RoleUnknown
	for _, k := range r.Children {
		role = max(role, k.State(current))
	}
	return role
}

// Nodes returns the nodes on which the resource or its descendants are active. If the argument is
// true, the result also includes nodes on which an operation is in progress.
func (r *Resource) Nodes(pending bool) []*Node {
	var out []*Node
	add := func(n *Node) {
		if slices.Contains(out, n) {
			return
		}
		out = append(out, n)
	}
	if len(r.Children) > 0 {
		for _, k := range r.Children {
			for _, n := range k.Nodes(pending) {
				add(n)
			}
		}
		return out
	}
	for _, n := range r.ActiveOn {
		add(n)
	}
	if pending && r.PendingNode != nil {
		add(r.PendingNode)
	}
	return out
}

// ActiveNode returns the resource's current node, chosen from the nodes on which it is active. It
// also returns the number of those nodes and how many of them are online and clean.
func (r *Resource) ActiveNode() (node *Node, all, clean int) {
	if r.Bundle != nil {
		return r.Bundle.activeNode(r)
	}
	for _, n := range r.ActiveOn {
		node, all, clean = r.countActive(n, node, all, clean)
	}
	return node, all, clean
}

func (r *Resource) countActive(n, best *Node, all, clean int) (*Node, int, int) {
	healthy := n.Online && !n.Unclean
	all++
	if healthy {
		clean++
	}
	switch {
	case r.MigrationSource != nil:
		if n == r.MigrationSource {
			best = n
		}
	case !r.Is(NeedsFencing):
		if healthy && (best == nil || !best.Online || best.Unclean) {
			best = n
		}
	}
	if best == nil {
		best = n
	}
	return best, all, clean
}

// CurrentNode returns the resource's current node, as chosen by [Resource.ActiveNode].
func (r *Resource) CurrentNode() *Node {
	n, _, _ := r.ActiveNode()
	return n
}

// ActiveRequires returns the resource's current node and the number of nodes on which it is
// considered active. Unclean and offline nodes are counted only if the resource requires fencing.
func (r *Resource) ActiveRequires() (*Node, int) {
	n, all, clean := r.ActiveNode()
	if r.Is(NeedsFencing) {
		return n, all
	}
	return n, clean
}

// Ban adds an amount to a resource's score on a node, and to the scores of the resource's descendants. If the node is
// nil, the scores on all nodes are adjusted. Despite the method's name, the amount may be positive.
func (r *Resource) Ban(n *Node, s Score, why string) {
	if n != nil {
		r.addScore(n, s, why)
		return
	}
	for _, o := range r.Cluster.Nodes {
		r.addScore(o, s, why)
	}
}

func (r *Resource) addScore(n *Node, s Score, why string) {
	for _, k := range r.Children {
		k.addScore(n, s, why)
	}
	a := r.Allowed.at(n, len(r.Cluster.Nodes))
	a.Score = a.Score.Add(s)
	if s != 0 {
		a.Why = append(a.Why, Reason{s, why})
	}
}

// banEverywhere bans the resource from all nodes.
func (r *Resource) banEverywhere(why string) {
	r.Allowed = Places{}
	for _, n := range r.Cluster.Nodes {
		r.Allowed.put(n, Allowed{Score: -Infinity, Probe: n.BaseProbe, Why: []Reason{{-Infinity, why}}})
	}
}
