// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"strings"

	"github.com/quorate/quorate/pengine/status"
)

// An EffectKind describes how a change alters the outcome.
type EffectKind string

// The types of effect. In the comments below, "Node" and "To" are fields of [Effect].
const (
	EffectRuns        EffectKind = "runs"         // the resource runs on Node
	EffectLeaves      EffectKind = "leaves"       // the resource leaves Node, and moves to To if that is set
	EffectUndisturbed EffectKind = "undisturbed"  // the resource stays on Node without interruption
	EffectPromoted    EffectKind = "promoted"     // the resource is promoted on Node
	EffectNotPromoted EffectKind = "not-promoted" // the resource is not promoted on Node
	EffectAllowed     EffectKind = "allowed"      // the resource is allowed on Node but runs elsewhere
	EffectManaged     EffectKind = "managed"      // the cluster manages the resource again
)

// An Effect is the result that a change would have for a resource.
type Effect struct {
	Kind     EffectKind
	Resource string
	Node, To string
}

func (e Effect) String() string {
	switch e.Kind {
	case EffectRuns:
		return e.Resource + " would run on " + e.Node
	case EffectLeaves:
		if e.To == "" {
			return e.Resource + " would not run on " + e.Node
		}
		return e.Resource + " would run on " + e.To + " instead"
	case EffectUndisturbed:
		return e.Resource + " would stay on " + e.Node + " undisturbed"
	case EffectPromoted:
		return e.Resource + " would be promoted on " + e.Node
	case EffectNotPromoted:
		return e.Resource + " would not be promoted on " + e.Node
	case EffectManaged:
		return "the cluster would manage " + e.Resource + " again"
	default:
		return e.Resource + " would no longer be banned from " + e.Node
	}
}

// goalKind is the kind of outcome that a suggested change has to produce.
type goalKind int

const (
	aimRun       goalKind = iota // the resource runs on the node
	aimRunAny                    // the resource runs on any node
	aimLeave                     // the resource does not run on the node
	aimKeep                      // the resource stays on the node, preferably without a restart
	aimPromote                   // the resource is promoted on the node
	aimUnpromote                 // the resource is not promoted on the node
)

type goal struct {
	aim  goalKind
	node string
}

// nodeOutcome is the state of the queried resource on one node after the transition.
type nodeOutcome struct {
	active, promoted, touched bool
}

func outcomeOnNode(outcomes []Fate, node string) (a nodeOutcome) {
	if node == "" {
		return a
	}
	for _, f := range outcomes {
		if f.Next == node {
			a.active = true
			a.promoted = a.promoted || f.NextRole == status.RolePromoted
		}
		if (f.Verb != "" || f.pending) && (f.Now == node || f.Next == node) {
			a.touched = true
		}
	}
	return a
}

// isMet reports whether the outcomes of a what-if scheduler run achieve the goal. It also returns
// an [Effect] that describes what happens to the resource in that run.
func (g goal) isMet(name string, outcomes []Fate) (Effect, bool) {
	a := outcomeOnNode(outcomes, g.node)
	e := Effect{Resource: name, Node: g.node}
	switch g.aim {
	case aimRun, aimRunAny:
		e.Kind = EffectRuns
		if !a.active && g.aim == aimRunAny {
			for _, f := range outcomes {
				if f.Next != "" {
					e.Node = f.Next
					return e, true
				}
			}
		}
		return e, a.active
	case aimLeave:
		e.Kind = EffectLeaves
		if len(outcomes) == 1 {
			e.To = outcomes[0].Next
		}
		return e, !a.active
	case aimKeep:
		e.Kind = EffectUndisturbed
		if a.touched {
			e.Kind = EffectRuns
		}
		return e, a.active
	case aimPromote:
		e.Kind = EffectPromoted
		return e, a.promoted
	default:
		e.Kind = EffectNotPromoted
		return e, !a.promoted
	}
}

// goalOf returns the goal for the suggested changes, which is the opposite of what the scheduler
// decided. For example, if the resource stops, the goal is to keep it running.
func goalOf(f Fate, node string, outcomes []Fate) goal {
	a := outcomeOnNode(outcomes, node)
	switch {
	case f.Verb == "Promote":
		return goal{aimUnpromote, node}
	case f.Verb == "Demote":
		return goal{aimPromote, node}
	case !a.active && f.Now == node && f.Next != "":
		return goal{aimKeep, node} // the resource moves away
	case !a.active && f.Now == node:
		return goal{aimRunAny, node} // the resource stops
	case !a.active && f.Now == "" && f.Next == "" && node == "":
		return goal{aimRunAny, node}
	case !a.active:
		return goal{aimRun, node}
	case strings.HasPrefix(f.Verb, "Re") && f.Next == f.Now:
		return goal{aimKeep, node} // restart, reload, recover, re-promote
	case f.NextRole == status.RolePromoted:
		return goal{aimUnpromote, node}
	}
	return goal{aimLeave, node}
}
