// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// A CauseKind identifies the source of a score.
type CauseKind string

// The sources of scores. In the comments below, "ID" and "With" are the fields of [Cause].
const (
	CauseLocation   CauseKind = "location"       // ID is the ID of the constraint or its rule
	CauseHealth     CauseKind = "health"         // node health; ID is the strategy
	CauseStickiness CauseKind = "stickiness"     // the resource already runs on the node
	CauseFailCount  CauseKind = "fail-count"     // the resource named by With reached its migration-threshold
	CauseDiscovery  CauseKind = "discovery"      // resource-discovery=exclusive excludes this node
	CauseLock       CauseKind = "shutdown-lock"  // the resource is locked to another node
	CauseColocation CauseKind = "colocation"     // the resource is colocated with the resource named by With
	CauseElsewhere  CauseKind = "colocated"      // With is the colocation's primary, and is assigned to another node or to none
	CauseDependent  CauseKind = "dependent"      // node preferences of the dependent resource named by With
	CauseTargetRole CauseKind = "target-role"    // the resource must be stopped; ID is the reason
	CauseTicket     CauseKind = "ticket"         // ID is the name of the ticket
	CausePromotion  CauseKind = "promotion"      // a promotion score
	CauseCapacity   CauseKind = "utilization"    // the node has too little free capacity
	CauseInstances  CauseKind = "instance-limit" // the resource named by With has reached its total or per-node instance limit
	CauseRemote     CauseKind = "remote"         // the resource can run only on cluster nodes
	CauseContainer  CauseKind = "container"      // the resource must run in the container named by With
	CauseHistory    CauseKind = "history"        // required by the operation history; ID is the reason
	CauseNode       CauseKind = "node"           // the node cannot run any resources
	CauseOrder      CauseKind = "order"          // the resource named by With must start first but is not on the node
)

// A Cause describes the source of a score.
type Cause struct {
	Kind CauseKind
	ID   string // ID of the constraint, rule or ticket; see CauseKind
	With string // ID of the other resource involved, if any
}

// A Contribution is one change to a node score. Score is added to the previous score, or replaces
// it if Set is true.
type Contribution struct {
	Cause
	Score score
	Set   bool
}

// scoreHistory is a linked list of the contributions to a score, newest first. Copies of a score
// share the older part of the list. The list is empty unless Input.Trace is set.
type scoreHistory struct {
	previous *scoreHistory
	step     Contribution
}

// cause returns a new Cause if Input.Trace is set, and nil otherwise.
func (s *scheduler) cause(kind CauseKind, id string, with *rsc) *Cause {
	if !s.in.Trace {
		return nil
	}
	return newCause(kind, id, with)
}

func newCause(kind CauseKind, id string, with *rsc) *Cause {
	c := &Cause{Kind: kind, ID: id}
	if with != nil {
		c.With = with.ID
	}
	return c
}

// cause returns a [Cause] that attributes a score change to this colocation.
func (c *colocation) cause(kind CauseKind, with *rsc) *Cause {
	return c.dependent.s.cause(kind, c.id, with)
}

// recordContribution records a contribution to the score.
func (a *nodeScore) recordContribution(v score, c *Cause, set bool) {
	a.why = &scoreHistory{previous: a.why, step: Contribution{Cause: *c, Score: v, Set: set}}
}

// traceAllowed adds the initial contributions of a node score to the trace. These are the node's base score and the
// adjustments that package status made while it unpacked the CIB.
func traceAllowed(a *nodeScore, from *status.Allowed) {
	if a.node.Base != 0 {
		a.recordContribution(a.node.Base, &Cause{Kind: CauseNode}, false)
	}
	for _, w := range from.Why {
		a.recordContribution(w.Score, &Cause{Kind: CauseHistory, ID: w.Text}, false)
	}
}

// A clearedFlag records why the scheduler cleared one of an action's flags. The cause is either another action or
// a colocation.
type clearedFlag struct {
	flag  actionFlags
	cause *action
	with  string
}

// recordUnassigned records why the scheduler unassigned a resource and its descendants from
// their node.
func (r *rsc) recordUnassigned(kind CauseKind, id string, with *rsc) {
	if !r.s.in.Trace {
		return
	}
	for _, k := range r.children {
		k.recordUnassigned(kind, id, with)
	}
	if r.s.unplaced == nil {
		r.s.unplaced = map[*rsc]Cause{}
	}
	if _, has := r.s.unplaced[r]; !has {
		r.s.unplaced[r] = *newCause(kind, id, with)
	}
}

// maxClearedFlags limits the number of cleared flags that are recorded for one action.
const maxClearedFlags = 16

func (s *scheduler) recordClearedFlag(a *action, l clearedFlag) {
	if s.losses == nil {
		s.losses = map[*action][]clearedFlag{}
	}
	if list := s.losses[a]; len(list) < maxClearedFlags && !slices.Contains(list, l) {
		s.losses[a] = append(list, l)
	}
}

// A PlaceTrace describes a resource's score on one node at the time the resource was assigned.
type PlaceTrace struct {
	Node      string
	Score     score
	Available bool // the node can currently run resources
	Steps     []Contribution
}

// A LossTrace records why the scheduler cleared a flag of an action. Clearing "optional" makes the
// action required. Clearing "runnable" keeps the action from running. Clearing "migratable" keeps
// the action from being part of a live migration.
type LossTrace struct {
	Flag           string
	Resource, Task string // the action that caused the flag to be cleared
	Node           string
}

// An ActionTrace describes one action of a resource.
type ActionTrace struct {
	Task, Node                 string
	Required, Runnable, Pseudo bool
	Reason                     string
	Losses                     []LossTrace
}

// A ResourceTrace describes how the scheduler placed one resource and which actions it created.
type ResourceTrace struct {
	Resource    *status.Resource
	Parent      string // ID of the parent resource, if any
	Assigned    string // name of the assigned node, if any
	NextRoleWhy string
	Promotion   score // promotion priority of a promotable clone instance
	Places      []PlaceTrace
	Actions     []ActionTrace
	Reloading   bool
	// Unplaced is the reason why the scheduler withdrew the resource's node assignment. It is nil
	// if no assignment was withdrawn.
	Unplaced *Cause
	// Stalled is true if the graph contains a start, stop, promotion or demotion of this resource that can never run.
	// The action either waits for a missing action or is part of a cycle.
	Stalled bool
}

// Trace returns the traces of all resources and their descendants in configuration order. It
// returns nil unless Input.Trace was set.
func (r *Result) Trace() []ResourceTrace {
	if r.s == nil || !r.s.in.Trace {
		return nil
	}
	var out []ResourceTrace
	waiting := r.s.actionsWaitingForever()
	var walk func(*rsc)
	walk = func(x *rsc) {
		t := x.trace()
		t.Stalled = slices.ContainsFunc(x.actions, func(a *action) bool { return waiting[a] && a.changesService() })
		out = append(out, t)
		for _, k := range x.children {
			walk(k)
		}
	}
	for _, x := range r.s.c.Resources {
		walk(r.s.of[x])
	}
	return out
}

func (r *rsc) trace() ResourceTrace {
	t := ResourceTrace{
		Resource:    r.Resource,
		NextRoleWhy: r.NextRoleWhy,
		Promotion:   r.promotionPriority,
		Reloading:   r.has(reloading),
	}
	if r.parent != nil {
		t.Parent = r.parent.ID
	}
	if r.assigned != nil {
		t.Assigned = r.assigned.node.Name
	}
	if c, has := r.s.unplaced[r]; has && r.assigned == nil {
		t.Unplaced = &c
	}
	for _, a := range r.allowed.list() {
		p := PlaceTrace{Node: a.node.Name, Score: a.score, Available: isAvailable(a.node)}
		for w := a.why; w != nil; w = w.previous {
			p.Steps = append(p.Steps, w.step)
		}
		slices.Reverse(p.Steps)
		t.Places = append(t.Places, p)
	}
	for _, a := range r.actions {
		t.Actions = append(t.Actions, a.trace())
	}
	return t
}

func (a *action) trace() ActionTrace {
	t := ActionTrace{
		Task:     a.task,
		Required: !a.is(optional),
		Runnable: a.is(runnable),
		Pseudo:   a.is(pseudo),
		Reason:   a.reason,
	}
	if a.node != nil {
		t.Node = a.node.Name
	}
	for _, l := range a.s.losses[a] {
		x := LossTrace{
			Flag:     map[actionFlags]string{optional: "optional", runnable: "runnable", migratable: "migratable"}[l.flag],
			Resource: l.with,
		}
		if c := l.cause; c != nil {
			x.Task = c.task
			if c.rsc != nil {
				x.Resource = c.rsc.ID
			}
			if c.node != nil {
				x.Node = c.node.Name
			}
		}
		t.Losses = append(t.Losses, x)
	}
	return t
}
