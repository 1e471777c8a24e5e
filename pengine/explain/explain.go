// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"errors"
	"fmt"

	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// Errors returned by Explain.
var (
	ErrUnknownResource = errors.New("explain: no such resource")
	ErrUnknownNode     = errors.New("explain: no such node")
)

// Limits on the work that is done for one question.
const (
	maxTrials        = 40 // scheduler runs to verify changes
	maxChanges       = 3  // changes that are suggested
	maxCombinedEdits = 4  // edits in one change
	maxCauses        = 12 // causes that are reported
	maxFound         = 60 // causes that are examined
	maxDepth         = 4  // length of a chain of causes
)

// A Question asks about a resource and, optionally, about a specific node.
type Question struct {
	Resource, Node string
	// The Promoted field chooses between two possible questions about an unpromoted clone instance. True means
	// "why is the instance not promoted?", and false means "why does the instance run on this node?".
	Promoted bool
}

// A Cause is one reason for the scheduler's decision.
type Cause struct {
	Kind  string // a Kind constant of this package, or a sched.CauseKind
	Node  string // empty if the cause does not concern a node
	ID    string // ID of the constraint, rule, ticket, attribute or operation
	With  string // ID of the other resource involved, if any
	Score string
	Text  string // human-readable description
}

// A Change is a suggestion for altering the scheduler's decision. It consists of edits and their
// predicted effect. A Change has several edits only if no single edit is enough.
type Change struct {
	Edits  []Edit
	Effect Effect
	// Override is true if the change forces the outcome instead of removing a cause.
	// Examples are a manual ban and a manual move.
	Override bool
}

// An Answer explains the outcome for a resource and suggests changes that would alter it.
type Answer struct {
	Question Question
	Subject  string // the resource that the answer describes
	Node     string // the node that the answer describes, if any
	Fates    []Fate // the outcomes of the subject's relevant instances
	Outcome  string // human-readable description of the outcome
	Causes   []Cause
	Changes  []Change
	Trials   int // number of scheduler runs used to verify changes
}

// An Explainer answers questions about one state of the cluster. It is not safe for concurrent use.
type Explainer struct {
	in          sched.Input
	v           *view
	constraints []constraint
}

// A search holds the state that is needed to answer one question.
type search struct {
	*Explainer

	subject  *subject
	outcomes []Fate
	goal     goal
	found    []finding
	seen     map[string]bool // keys of the search steps that have already been taken
	trials   int
}

// A finding is a cause together with the edits that might remove it.
type finding struct {
	Cause
	edits []Edit
}

// New creates an Explainer by running the scheduler on the input, with tracing enabled. It does not modify the input,
// and the caller must not modify it while the Explainer is in use.
func New(in sched.Input) (*Explainer, error) {
	in.Trace, in.Scores, in.Utilization = true, false, false
	base, err := sched.Schedule(in)
	if err != nil {
		return nil, fmt.Errorf("explain: schedule: %w", err)
	}
	return &Explainer{in: in, v: newView(base), constraints: constraints(base.Cluster)}, nil
}

// Explain runs the scheduler on the input and answers one question about the result.
func Explain(in sched.Input, q Question) (*Answer, error) {
	e, err := New(in)
	if err != nil {
		return nil, err
	}
	return e.Ask(q)
}

// Ask answers a question.
func (e *Explainer) Ask(q Question) (*Answer, error) {
	x := &search{Explainer: e, seen: map[string]bool{}}
	subjects := x.v.findSubjects(q.Resource)
	if len(subjects) == 0 {
		return nil, fmt.Errorf("%w: %s", ErrUnknownResource, q.Resource)
	}
	node := ""
	if q.Node != "" {
		n := x.v.node(q.Node)
		if n == nil {
			return nil, fmt.Errorf("%w: %s", ErrUnknownNode, q.Node)
		}
		node = n.Name
		if !n.IsGuest() {
			subjects = x.v.replaceWithContainers(subjects)
		}
	}
	outcome := x.selectInstance(subjects, q.Resource, node)
	if node == "" {
		node = defaultNode(outcome)
	}
	x.goal = goalOf(outcome, node, x.outcomes)
	if q.Promoted && x.goal.aim == aimLeave && outcome.NextRole == status.RoleUnpromoted {
		x.goal.aim = aimPromote
	}
	x.findCauses(outcome, node)
	a := &Answer{Question: q, Subject: x.subject.name, Node: node, Fates: x.outcomesAt(outcome, node)}
	a.Outcome = x.describe(outcome, node)
	for _, f := range x.found {
		if len(a.Causes) < maxCauses {
			a.Causes = append(a.Causes, f.Cause)
		}
	}
	a.Changes = x.suggestChanges()
	a.Trials = x.trials
	return a, nil
}

// defaultNode picks a node for a question that does not name one. It returns the instance's current
// node. If the instance is not running yet, it returns the node on which the instance will run.
func defaultNode(f Fate) string {
	if f.Now != "" && f.Verb != "Start" {
		return f.Now
	}
	return f.Next
}

// selectInstance selects one instance to describe when the question matches several. It
// prefers an instance on the given node, then an instance with scheduled actions, then a
// running instance.
func (x *search) selectInstance(subjects []subject, name, node string) Fate {
	best, rank := Fate{}, -1
	for i := range subjects {
		s := &subjects[i]
		outcomes := x.v.outcomes(s)
		for _, f := range outcomes {
			if r := rankOf(f, name, node); r > rank {
				best, rank = f, r
				x.subject, x.outcomes = s, outcomes
			}
		}
	}
	return best
}

func rankOf(f Fate, name, node string) int {
	rank := 0
	switch {
	case f.Verb != "" && f.Now != "":
		rank = 4
	case f.Verb != "":
		rank = 3
	case f.Now == "":
		rank = 1
	default:
		rank = 2
	}
	if node != "" {
		switch {
		case f.Now == node || f.Next == node:
			return 10 + rank
		case f.Next == "":
			return 5 // an unassigned instance could run on the node
		default:
			return 1
		}
	}
	if f.Instance == name {
		rank += 20
	}
	return rank
}

// outcomesAt returns the outcomes to include in the answer. The list starts with f, the
// outcome of the instance that the answer is about. It continues with the outcome of each
// other instance that runs on the given node before or after the transition.
func (x *search) outcomesAt(f Fate, node string) []Fate {
	out := []Fate{f}
	for _, o := range x.outcomes {
		if o.Instance != f.Instance && (o.Now == node || o.Next == node) && node != "" {
			out = append(out, o)
		}
	}
	return out
}

// add records a cause unless it has already been recorded.
func (x *search) add(f finding) {
	for i := range x.found {
		o := &x.found[i]
		if o.Kind == f.Kind &&
			(o.Text == f.Text ||
				o.Kind == string(sched.CauseLocation) && o.Node == f.Node && o.ID == f.ID && o.Score == f.Score) {
			return
		}
	}
	x.found = append(x.found, f)
}

// instance returns the scheduler's trace of the resource instance whose ID is f.Instance.
func (x *search) instance(f Fate) *sched.ResourceTrace { return x.v.byID[f.Instance] }
