// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"strings"

	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/pengine/status"
)

// describe returns a sentence that states what the transition does to the subject of the
// question.
func (x *search) describe(f Fate, node string) string {
	name := x.subject.name
	if x.subject.anonymous && node != "" {
		a := outcomeOnNode(x.outcomes, node)
		now := false
		for _, o := range x.outcomes {
			now = now || o.Now == node
		}
		if !a.active && !now {
			return name + " has no instance on " + node + ", and none will be started there"
		}
	} else if node != "" && f.Now != node && f.Next != node {
		return name + " is not on " + node + "; it " + f.phrase()
	}
	return name + " " + f.phrase()
}

// phrase returns a verb phrase that describes the outcome for an instance.
func (f Fate) phrase() string {
	role := func(r status.Role) string {
		if r > status.RoleStarted {
			return " (" + r.String() + ")"
		}
		return ""
	}
	why := ""
	if f.Reason != "" {
		why = " (reason: " + f.Reason + ")"
	}
	blocked := ""
	if f.Blocked {
		blocked = ", but that is blocked"
	}
	switch f.Verb {
	case "":
		if f.Now == "" {
			return "is stopped and will not be started"
		}
		return "runs on " + f.Now + role(f.NowRole) + " and stays there"
	case "Start":
		if f.Blocked {
			return "should start but is blocked" + why
		}
		return "starts on " + f.Next + role(f.NextRole) + why
	case "Stop":
		return "stops on " + f.Now + blocked + why
	case "Move", "Migrate":
		if f.Blocked {
			return "should move away from " + f.Now + blocked + why
		}
		return strings.ToLower(f.Verb) + "s from " + f.Now + " to " + f.Next + role(f.NextRole) + why
	case "Recover":
		if f.Next != f.Now {
			return "failed on " + f.Now + " and will be recovered on " + f.Next + role(f.NextRole) + why
		}
		return "failed on " + f.Now + " and is scheduled for recovery there" + blocked + why
	case "Promote":
		return "is scheduled for promotion on " + f.Next + blocked + why
	case "Demote":
		return "is scheduled for demotion on " + f.Now + blocked + why
	case "Re-promote":
		return "is scheduled to be demoted and promoted again on " + f.Now + blocked + why
	}
	return "is scheduled to " + strings.ToLower(f.Verb) + " on " + f.Now + blocked + why
}

// Text formats the answer for people, with one line for each cause and each edit.
func (a *Answer) Text() string {
	var b strings.Builder
	b.WriteString(quote.Line(a.Outcome) + "\n")
	if len(a.Causes) > 0 {
		b.WriteString("Why:\n")
	}
	for _, c := range a.MergedCauses() {
		b.WriteString("  * " + quote.Line(c.Text) + "\n")
	}
	if a.Question.CausesOnly {
		b.WriteString(quote.Line("To see what would change that, run: crm resource why "+quote.Shell(a.Question.Resource)) + "\n")
		return b.String()
	}
	if len(a.Changes) == 0 {
		b.WriteString("No change was found that would alter this outcome.\n")
		return b.String()
	}
	if !a.Changes[0].Single() {
		b.WriteString("These changes would alter the outcome, but only if they are made together:\n")
	} else {
		b.WriteString("What would change that:\n")
	}
	for _, c := range a.Changes {
		for i, e := range c.Edits {
			line := "  * " + e.String()
			if i < len(c.Edits)-1 {
				line += ", and"
			} else {
				line += ": " + c.Effect.String()
			}
			b.WriteString(quote.Line(line) + "\n")
			if cmd := e.Command(); cmd != "" {
				b.WriteString("      " + cmd + "\n")
			}
			if risk := e.risk(); risk != "" {
				b.WriteString("      Caution: " + risk + ".\n")
			}
		}
	}
	return b.String()
}

// risk says how an edit could damage data. It returns "" for most edits.
func (e Edit) risk() string {
	switch {
	case e.Kind == SetOption && (e.Name == "fencing-enabled" || e.Name == "no-quorum-policy"):
		return "this can let two nodes run the same resource and damage its data"
	case e.Kind == SetNodeAttr && strings.HasPrefix(e.Name, "master-"), e.Kind == SetMeta && e.Name == "promoted-max":
		return "this can promote a copy whose data is outdated"
	}
	return ""
}
