// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"errors"
	"fmt"
	"slices"
	"time"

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
	maxCauses        = 12 // merged causes that are reported
	maxFound         = 60 // causes that are examined
	maxDepth         = 4  // length of a chain of causes
)

// A Question asks about a resource and, optionally, about a specific node.
type Question struct {
	Resource, Node string
	// The Promoted field chooses between two possible questions about an unpromoted clone instance. True means
	// "why is the instance not promoted?", and false means "why does the instance run on this node?".
	Promoted bool
	// CausesOnly skips the search for changes, which runs the scheduler once for each change that it tests.
	CausesOnly bool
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
	// Diagnosis describes whether the subject is running, is stopped on purpose or is down.
	Diagnosis Diagnosis
	// Causes begins with the root cause, and has a separate entry for each node. See also [Answer.MergedCauses].
	Causes []Cause
	// Changes lists repairs before changes to the configuration.
	Changes []Change
	Trials  int // number of scheduler runs used to verify changes
}

// An Explainer answers questions about one state of the cluster. It is not safe for concurrent use.
type Explainer struct {
	in          sched.Input
	v           *view
	constraints []constraint
	tickets     []constraint                     // the rsc_ticket elements among the constraints
	verdicts    map[*sched.ResourceTrace]verdict // by the first instance of each primitive

	constraintOf map[string]*constraint // by the ID of the constraint or of any element in it
	// Many resources can have the same date rules, so the results of nextChange and activeAt are cached.
	ruleChanges map[ruleSearch]time.Time
	active      map[time.Time]map[string]bool
}

// A search holds the state that is needed to answer one question.
type search struct {
	*Explainer

	subject  *subject
	outcomes []Fate
	goal     goal
	verdict  verdict // set only if the subject will not provide its service
	found    []finding
	seen     map[string]bool // keys of the search steps that have already been taken
	trials   int
}

// A finding is a cause together with the edits that might remove it.
type finding struct {
	Cause
	edits  []Edit
	failed string // the resource whose failure the cause describes, if any
}

// New creates an Explainer by running the scheduler on the input, with tracing enabled. It does not modify the input,
// and the caller must not modify it while the Explainer is in use.
func New(in sched.Input) (*Explainer, error) {
	in.Trace, in.Scores, in.Utilization = true, false, false
	base, err := sched.Schedule(in)
	if err != nil {
		return nil, fmt.Errorf("explain: schedule: %w", err)
	}
	list := constraints(base.Cluster)
	return &Explainer{
		in:           in,
		v:            newView(base),
		constraints:  list,
		tickets:      slices.DeleteFunc(slices.Clone(list), func(k constraint) bool { return k.tag != "rsc_ticket" }),
		verdicts:     map[*sched.ResourceTrace]verdict{},
		constraintOf: indexConstraints(list),
		ruleChanges:  map[ruleSearch]time.Time{},
		active:       map[time.Time]map[string]bool{},
	}, nil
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
	if r := x.v.resource(q.Resource); r != nil && node == "" && outcome.Verb == "" {
		// If only a part of a group or bundle is running, the question is about the part that is not.
		if v := x.judgeAll(x.v.parts(r)); v.condition != Running && r.Variant != status.Primitive {
			outcome = x.selectInstance(x.v.findSubjects(v.part.name), q.Resource, node)
		}
	}
	if node == "" {
		node = defaultNode(outcome)
	}
	x.goal = goalOf(outcome, node, x.outcomes)
	a := &Answer{Question: q, Subject: x.subject.name, Node: node, Fates: x.outcomesAt(outcome, node)}
	a.Outcome = x.describe(outcome, node)
	x.diagnose(a)
	if (q.Promoted || q.Node == "" && a.Diagnosis.Condition == Down) && x.goal.aim == aimLeave &&
		outcome.NextRole == status.RoleUnpromoted {
		x.goal.aim = aimPromote
	}
	x.findCauses(outcome, node)
	for _, f := range x.found {
		a.Causes = append(a.Causes, f.Cause)
	}
	if !q.CausesOnly {
		a.Changes = x.suggestChanges()
	}
	a.Trials = x.trials
	return a, nil
}

// diagnose adds the diagnosis of the subject to an answer. If the subject will not provide its service, diagnose also
// records the root cause.
func (x *search) diagnose(a *Answer) {
	r := x.subject.prims[0].Resource
	v := x.judge(x.v.parts(r)[0])
	switch v.condition {
	case Running:
		a.Diagnosis.Condition = Running
		return
	case Starting: // the question is about the transition, and earlier failures need not be its cause
		if v.root == v.part {
			a.Diagnosis = (&search{Explainer: x.Explainer, subject: x.subject, seen: map[string]bool{}}).explainRoot(v, r)
			return
		}
	}
	a.Diagnosis = x.explainRoot(v, r)
	switch {
	case a.Question.Node != "" || a.Fates[0].Now != "" && a.Fates[0].Verb != "":
	case x.v.lacksOnlyPromotion(v.part):
		a.Outcome = a.Subject + " is running, but no instance is promoted"
	case !v.starts.IsZero():
		a.Outcome = a.Subject + " is stopped by schedule until " + formatTime(v.starts)
	}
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
		switch o := &x.found[i]; {
		case f.repeats(o):
			return
		case o.repeats(&f):
			*o = f
			return
		}
	}
	x.found = append(x.found, f)
}

// instance returns the scheduler's trace of the resource instance whose ID is f.Instance.
func (x *search) instance(f Fate) *sched.ResourceTrace { return x.v.byID[f.Instance] }
