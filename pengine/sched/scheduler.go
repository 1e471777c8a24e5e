// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

type (
	node  = status.Node
	score = status.Score
)

const infinity = status.Infinity

// scheduler holds the nodes, resources and actions while one transition is being computed.
type scheduler struct {
	in              Input
	c               *status.Cluster
	nodes           []*node // sorted by name
	rscs            []*rsc  // top-level resources, in assignment order
	of              map[*status.Resource]*rsc
	placed          []int               // number of resources assigned to each node
	capacity        []map[string]string // remaining capacity of each node
	sharedEntries   [][]*nodeScore      // for each node, the entries that score tables share
	actions         []*action           // in the order of creation
	singletons      map[string]*action  // actions without a resource, by key
	metas           map[metaKey]*opMeta // cache of configured operation meta-attributes
	simpleNodeNames bool                // node names are unique and there are no guest nodes
	orderings       []*ordering         // ordering constraints that applyOrderings will process
	minimumOrders   []minimumOrder      // see interleaveMinimumOrders
	locations       []*location         // in the order in which they were unpacked
	noMigration     []string            // IDs of the resources whose migration an earlier scheduling round found impossible
	futile          futileActions
	stranded        strandedTasks
	former          formerOrderState
	withheld        withheldActions
	blocks          []string // see Result.Blocks
	missingPartners map[missingPartner]bool
	scores          []Line
	notes           []string
	graph           *graph.Graph
	attrs           attrSet // scratch space for the action being added to the graph

	// Small objects are taken from these preallocated slices to reduce the number of allocations.
	relatedSlab  []orderingEdge
	orderingSlab []ordering
	actionSlab   []action
	graphedSlab  []synapseWithAction
	updates      int
	assignments  int                       // increases whenever a resource is assigned or unassigned
	steps        int                       // counts the innermost steps, so that tests can check how the work grows
	bundleDepth  int                       // recursion depth of bundle assignment
	walk         int                       // number of the current graph traversal
	losses       map[*action][]clearedFlag // recorded only if Input.Trace is set
	unplaced     map[*rsc]Cause            // recorded only if Input.Trace is set

	targetStops []targetStop // see [scheduler.delayTargetStops]
	// guestsWithoutTicket lists the guest nodes that are fenced because of loss-policy=fence.
	guestsWithoutTicket []*node
}

// schedFlags is a set of resource properties that are used only during scheduling.
type schedFlags uint

const (
	unassigned schedFlags = 1 << iota
	assigning
	updatingScores
	restarting
	stopUnexpected
	reloading
	promotionAdded
	promotionConstrained
	lacksTicket    // the resource must not run, because a ticket is not held
	nestingAllowed // the resource is a connection whose container may run on a remote node
	redefined      // the resource runs with an outdated agent or parameters, and no reload is planned to update them
)

// rsc extends a [status.Resource] with scheduling state, such as its node scores and actions.
type rsc struct {
	*status.Resource
	s        *scheduler
	v        variant
	self     [1]*rsc // lets [rsc.primitives] return a primitive without an allocation
	parent   *rsc
	children []*rsc
	launcher *rsc
	launched []*rsc
	sf       schedFlags
	allowed  scoreTable
	assigned *nodeScore
	heldOn   *node     // the target of a live migration that has to finish
	actions  []*action // in the order of creation
	graphed  *graph.Primitive
	number   int        // instance number, for a clone instance
	keys     []taskKey  // cached keys of non-recurring actions
	position int        // index in the parent's children
	cache    groupCache // used only for a group
	run      *scoreRun  // set only for a group member, while its group is being assigned

	thisWith, withThis []*colocation
	locations          []*location // in the order in which they were unpacked
	tickets            []*ticketRef
	promotionPriority  score
	promotionObstacle  string // see [rsc.notePromotionObstacle]
	notify             *notifications
	bundle             *bundle
	migrateFrom        *action // the migrate_from action that completes a remote connection's migration
}

func (r *rsc) has(f schedFlags) bool { return r.sf&f == f }
func (r *rsc) mark(f schedFlags)     { r.sf |= f }
func (r *rsc) unmark(f schedFlags)   { r.sf &^= f }

func newScheduler(c *status.Cluster, in Input) *scheduler {
	s := &scheduler{
		in:              in,
		c:               c,
		nodes:           c.Nodes,
		of:              map[*status.Resource]*rsc{},
		missingPartners: map[missingPartner]bool{},
		singletons:      map[string]*action{},
		metas:           map[metaKey]*opMeta{},
		sharedEntries:   make([][]*nodeScore, len(c.Nodes)),
		placed:          make([]int, len(c.Nodes)),
		capacity:        make([]map[string]string, len(c.Nodes)),
	}
	for i, n := range c.Nodes {
		s.capacity[i] = make(map[string]string, len(n.Utilization))
		maps.Copy(s.capacity[i], n.Utilization)
	}
	s.simpleNodeNames = hasSimpleNodeNames(c.Nodes)
	for _, r := range c.Resources {
		s.rscs = append(s.rscs, s.wrap(r, nil))
	}
	for _, r := range s.of { // any order: the resources are independent of each other
		if r.Launcher != nil {
			r.launcher = s.of[r.Launcher]
		}
		for _, l := range r.Launched {
			r.launched = append(r.launched, s.of[l])
		}
	}
	return s
}

// hasSimpleNodeNames reports whether there are no guest nodes and each node has a unique name
// that equals its #uname attribute.
func hasSimpleNodeNames(nodes []*node) bool {
	seen := make(map[string]bool, len(nodes))
	for _, n := range nodes {
		name := strings.ToLower(n.Name)
		if n.IsGuest() || seen[name] || n.Attrs[status.AttrName] != n.Name {
			return false
		}
		seen[name] = true
	}
	return true
}

// wrap creates the scheduler's state for a resource and its descendants.
func (s *scheduler) wrap(r *status.Resource, parent *rsc) *rsc {
	w := &rsc{
		Resource: r,
		s:        s,
		parent:   parent,
		sf:       unassigned,
		number:   instanceNumber(r.ID),
		allowed:  s.newTable(&r.Allowed),
	}
	s.of[r], w.self[0] = w, w
	switch r.Variant {
	case status.Primitive:
		w.v = primitive{w}
	case status.Group:
		w.v = group{primitive{w}}
	case status.Clone:
		w.v = clone{primitive{w}}
	case status.BundleVariant:
		w.v = bundleVariant{primitive{w}}
	}
	for i, k := range r.Children {
		w.children = append(w.children, s.wrap(k, w))
		w.children[i].position = i
	}
	if r.Bundle != nil {
		s.wrapBundle(w)
	}
	return w
}

// variant is the interface for the scheduling steps that differ between primitives, groups, clones
// and bundles.
type variant interface {
	// assign chooses a node for the resource, or for each of its children.
	assign(prefer *node, stopIfFail bool) *nodeScore
	createActions()
	// createProbe schedules a probe on node n if one is needed, and reports whether it did.
	createProbe(n *node) bool
	internalConstraints()
	// applyColocation applies a colocation to one of its two resources. The receiver is the
	// dependent resource if forDependent is true, and the primary resource otherwise.
	applyColocation(dependent, primary *rsc, c *colocation, forDependent bool) score
	// colocated appends the resources that must run on the same node as the receiver, and returns the extended list.
	colocated(orig *rsc, list []*rsc) []*rsc
	collectWithThis(orig *rsc, list *[]*colocation)
	collectThisWith(orig *rsc, list *[]*colocation)
	addColocatedScores(target *rsc, nodes *scoreTable, c *colocation, factor float32, flags selectFlags)
	applyLocation(l *location)
	actionFlags(a *action, n *node) actionFlags
	updateOrdered(first, then *action, n *node, flags, filter actionFlags, rel relation) changedActions
	addToGraph()
	graphMeta(attrs *attrSet)
	addUtilization(orig *rsc, all []*rsc, sum map[string]string)
	shutdownLock()
	changes() []Change
}

// top returns the outermost group or clone that contains the resource. If there is none, it returns the resource
// itself. It never returns an enclosing bundle.
func (r *rsc) top() *rsc {
	for r.parent != nil && r.parent.Variant != status.BundleVariant {
		r = r.parent
	}
	return r
}

// hasAncestor reports whether p is an ancestor of r.
func (r *rsc) hasAncestor(p *rsc) bool {
	if r == nil || p == nil {
		return false
	}
	for x := r.parent; x != nil; x = x.parent {
		if x == p {
			return true
		}
	}
	return false
}

func (r *rsc) isVariant(v status.Variant) bool { return r != nil && r.Variant == v }

func (r *rsc) isAnonymousClone() bool { return r != nil && r.IsAnonymousClone() }

// assignedNodes returns the nodes that the resource or its descendants are assigned to.
func (r *rsc) assignedNodes() []*nodeScore {
	if len(r.children) == 0 {
		if r.assigned == nil {
			return nil
		}
		return []*nodeScore{r.assigned}
	}
	var out []*nodeScore
	for _, k := range r.children {
	next:
		for _, a := range k.assignedNodes() {
			for _, o := range out {
				if o.node == a.node {
					continue next
				}
			}
			out = append(out, a)
		}
	}
	return out
}

// assignedTo returns the node that the resource is assigned to. It returns nil if the
// resource is assigned to no node or to several.
func (r *rsc) assignedTo() *nodeScore {
	if list := r.assignedNodes(); len(list) == 1 {
		return list[0]
	}
	return nil
}

// soleActiveNode returns the node on which the resource is active. It returns nil if the
// resource is active on no node or on several.
func (r *rsc) soleActiveNode() *node {
	if list := r.Nodes(false); len(list) == 1 {
		return list[0]
	}
	return nil
}

// node returns the node that the resource is assigned to, or nil.
func (r *rsc) node() *node { return r.assigned.on() }

func (r *rsc) activeOn(n *node) bool {
	return slices.Contains(r.ActiveOn, n)
}

// hasFlagInTree reports whether the resource or any descendant has the flag.
func (r *rsc) hasFlagInTree(f status.Flags) bool {
	if r.Is(f) {
		return true
	}
	for _, k := range r.children {
		if k.hasFlagInTree(f) {
			return true
		}
	}
	return false
}

// adjustScore adds an amount to the score that the resource and its descendants have on a node. If
// the node is nil, the scores on all nodes are adjusted.
func (r *rsc) adjustScore(n *node, v score, why *Cause) {
	if n != nil {
		r.addScore(n, v, why)
		return
	}
	for _, o := range r.s.nodes {
		r.addScore(o, v, why)
	}
	if v == -infinity && r.assigned != nil {
		r.setAssigned(nil)
	}
}

func (r *rsc) addScore(n *node, v score, why *Cause) {
	for _, k := range r.children {
		k.addScore(n, v, why)
	}
	a := r.allowed.get(n)
	if a == nil {
		a = &nodeScore{node: n, score: n.Base, probe: n.BaseProbe}
		r.allowed[n.Index] = a
	}
	a.add(v, why)
}

func (s *scheduler) findNode(name string) *node { return s.c.FindNode(name) }
