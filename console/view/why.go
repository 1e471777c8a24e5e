// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/quorate/quorate/crmd/records"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
)

// A Why explains a resource's placement, in a form that a page can display. It is built from the
// answer of package pengine/explain.
type Why struct {
	Outcome            string
	Causes, MoreCauses []Cause
	Remedies           []Remedy // the repairs come first
	Trials             int
	Waits              string // the other resource that this one is waiting for
}

// A Cause is one reason for a resource's placement. Its By field is the configuration change that
// is responsible, or nil if that change is unknown.
type Cause struct {
	Text string
	By   *records.Change
}

// A Remedy is a suggested fix that has been tested on a copy of the CIB. The Query field is empty if the console
// cannot apply the fix.
type Remedy struct {
	Action
	Effect string
	// Repair is true if the remedy restores normal operation. Only a repair may be the page's main button.
	Repair bool
	Cleans string // the resource whose failures the remedy clears, if any
}

// Question returns a query for package pengine/explain. The query asks why the service runs on its current nodes.
// If the argument "node" is not empty, the query asks about that particular node.
func (s *Service) Question(node string) explain.Question {
	return explain.Question{Resource: s.Subject(), Node: node, Promoted: s.Promotable && (!s.Up || node != "")}
}

// leadingCauses is how many causes are shown without expanding the list.
const leadingCauses = 4

// The Why method converts an answer from package pengine/explain into the form that a page displays. Some of the
// suggested changes would merely move or demote the service, or override its schedule. These suggestions are shown only
// if the user asked about a specific node.
func (s *Scene) Why(a *explain.Answer) *Why {
	w := &Why{Outcome: a.Outcome, Trials: a.Trials, Waits: a.Diagnosis.Waits}
	if v := s.Service(cmp.Or(w.Waits, a.Subject)); v != nil && a.Diagnosis.Condition == explain.Down && v.Promotable &&
		len(v.On) > 0 && len(v.Promoted) == 0 {
		w.Causes = append(w.Causes, Cause{Text: "no instance of " + v.Top.ID + " is promoted"})
	}
	causes := a.MergedCauses()
	// The causes that follow "waits for" only spell out the dependency.
	leading := cmp.Or(1+slices.IndexFunc(causes, func(c explain.Cause) bool { return c.Kind == explain.KindWaiting }), leadingCauses)
	if a.Diagnosis.Condition == explain.Scheduled && w.Waits == "" && a.Question.Node == "" {
		leading = 1
	}
	for i, c := range causes {
		cause := Cause{Text: c.Text}
		switch n := s.Node(c.Node); {
		case c.Kind == string(sched.CauseTargetRole):
			cause.By = s.Author(c.ID, "target-role")
		case c.Kind == explain.KindStandby && n != nil && strings.HasPrefix(c.Text, n.Name+":"):
			cause.By = s.Author(n.ID, "standby")
		}
		if i == 0 || i < leading && !isMinor(c, a.Diagnosis.Condition) {
			w.Causes = append(w.Causes, cause)
		} else {
			w.MoreCauses = append(w.MoreCauses, cause)
		}
	}
	for _, c := range a.Changes {
		unasked := c.Effect.Kind == explain.EffectLeaves || c.Effect.Kind == explain.EffectNotPromoted ||
			a.Diagnosis.Condition == explain.Scheduled
		if !slices.ContainsFunc(c.Edits, Unsafe) && (a.Question.Node != "" || !unasked) {
			w.Remedies = append(w.Remedies, s.remedy(c))
		}
	}
	return w
}

// isMinor reports whether a cause is rarely worth reading. Nearly every clone has all its instances, and the scores that
// rank the nodes do not matter to a service that cannot run on any of them.
func isMinor(c explain.Cause, condition explain.Condition) bool {
	score, _ := value.Score(c.Score)
	ranks := c.Kind == explain.KindTie || c.Kind == explain.KindScore || c.Kind == explain.KindReason || score > 0
	return c.Kind == string(sched.CauseInstances) || ranks && condition != explain.Running && condition != explain.Starting
}

// Unsafe reports whether an edit is dangerous. An edit is dangerous if it removes a safeguard
// against running a service twice, or if it overrides an agent's choice of which replica to
// promote.
func Unsafe(e explain.Edit) bool {
	return e.Kind == explain.SetMeta && (e.Name == "requires" || e.Name == "promoted-max") ||
		e.Kind == explain.SetNodeAttr && strings.HasPrefix(e.Name, "master-") ||
		e.Kind == explain.SetOption &&
			slices.Contains([]string{"no-quorum-policy", "stonith-enabled", "fencing-enabled", "startup-fencing"}, e.Name)
}

// SectionOf returns the section of the CIB that an edit writes to, or "" if the edit is not a
// write.
func SectionOf(e explain.Edit) string {
	switch e.Kind {
	case explain.SetMeta:
		return "resources"
	case explain.SetOption:
		return "crm_config"
	case explain.SetNodeAttr, explain.SetCapacity:
		if e.Lifetime == "" {
			return "nodes"
		}
		return "status"
	case explain.CleanUp, explain.Forget, explain.GrantTicket:
		return "status"
	case explain.RemoveConstraint, explain.SetScore, explain.Prefer, explain.Ban, explain.Allow:
		return "constraints"
	}
	return ""
}

func (s *Scene) remedy(c explain.Change) Remedy {
	r := Remedy{Label: Labels(c.Edits), Effect: c.Effect.String()}
	r.Repair = !slices.ContainsFunc(c.Edits, func(e explain.Edit) bool { return !e.Repairs() })
	if e := c.Edits[0]; e.Kind == explain.CleanUp && c.Single() {
		r.Cleans = e.Resource
		if e.Node == "" {
			r.Label += " on all nodes"
		}
	}
	if !s.Paper && !slices.ContainsFunc(c.Edits, func(e explain.Edit) bool { return SectionOf(e) == "" }) {
		edits, _ := json.Marshal(c.Edits) // cannot fail, because all fields are strings
		r.Action = s.Act(r.Label, SectionOf(c.Edits[0]), "do", "remedy", "edits", string(edits))
	}
	return r
}
