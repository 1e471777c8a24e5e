// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// failures returns the failed operations of a resource and of its sibling instances on a node. An empty node name
// means all nodes.
func (v *view) failures(r *status.Resource, node string) []*status.FailedOp {
	var out []*status.FailedOp
	for _, f := range v.c.Failed {
		if f.Rsc != nil && v.areEquivalent(f.Rsc, r) && (f.Rsc == r || !r.Is(status.Unique)) && (node == "" || f.Node.Name == node) {
			out = append(out, f)
		}
	}
	return out
}

// describeFailure says which operation failed and what the agent reported.
func describeFailure(f *status.FailedOp) string {
	text := label(f.Rsc) + " failed to " + f.Task
	switch {
	case f.Task == "monitor" && f.IntervalMS == 0:
		text = "the probe of " + label(f.Rsc) + " failed"
	case f.Task == "monitor" || strings.Contains(f.Task, "_"):
		text = "the " + f.Task + " of " + label(f.Rsc) + " failed"
	}
	switch {
	case f.Reason != "":
		return text + `: "` + f.Reason + `"`
	case f.Status != status.ExecDone && f.Status != status.ExecError:
		return text + " (" + f.Status.String() + ")"
	}
	return text + " (" + f.Exit.String() + ")"
}

// addFailures records a cause for each failed operation of a resource on a node. An empty node name means all nodes.
func (x *search) addFailures(r *status.Resource, node string) {
	for _, f := range x.v.failures(r, node) {
		x.add(finding{
			Kind: KindFailure, Node: f.Node.Name, ID: f.Key, With: x.otherResourceID(r),
			Text:  f.Node.Name + ": " + describeFailure(f),
			edits: x.cleanupEdits(f.Rsc, f.Node.Name), failed: label(f.Rsc),
		})
	}
}

// failCount completes the finding for a resource that has failed too often to run on a node.
func (x *search) failCount(f finding, r *status.Resource, node string) finding {
	if t := x.v.byID[f.With]; t != nil {
		r = t.Resource
	}
	count, _ := x.v.c.FailCount(x.v.node(node), r, status.FailEffective|status.FailLaunched, nil)
	f.Text, f.failed = label(r)+" has failed", label(r)
	limit := label(r) + " has reached its failure limit (migration-threshold=" + r.MigrationThreshold.String() + ")"
	if list := x.v.failures(r, node); len(list) > 0 {
		f.Text = describeFailure(slices.MaxFunc(list, func(a, b *status.FailedOp) int { return a.CallID - b.CallID }))
		limit = f.Text + "; " + limit
	}
	if count < status.Infinity { // a failed start sets the count to INFINITY, whatever the limit is
		f.Text = limit
	}
	f.Text += " and will not be retried until you clean it up"
	if r.FailureTimeoutMS > 0 {
		f.Text += " or its failure-timeout expires"
	}
	f.edits = []Edit{
		x.cleanupEdits(r, node)[0],
		{Kind: SetMeta, Resource: configID(r), Name: "migration-threshold", Value: "INFINITY"},
	}
	for _, l := range r.Launched {
		f.edits = append(f.edits, x.cleanupEdits(l, node)[0])
	}
	return f
}

// repeats reports whether a finding says nothing that another finding does not say.
func (f *finding) repeats(o *finding) bool {
	if f.Kind == KindFailure && o.Kind == string(sched.CauseFailCount) {
		return strings.HasPrefix(o.Text, f.Text)
	}
	return f.Kind == o.Kind && (f.Text == o.Text ||
		f.Kind == string(sched.CauseLocation) && f.Node == o.Node && f.ID == o.ID && f.Score == o.Score)
}

// label returns the name by which people know a resource. The instances of an anonymous clone share one name.
func label(r *status.Resource) string {
	if r.Is(status.Unique) {
		return r.ID
	}
	return status.StripInstance(r.ID)
}

// labelOf returns the label of the resource with the given ID.
func (v *view) labelOf(id string) string {
	if t := v.byID[id]; t != nil {
		return label(t.Resource)
	}
	return id
}

// joinNames joins names as in "a, b and c".
func joinNames(names []string) string {
	if last := len(names) - 1; last > 0 {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return strings.Join(names, "")
}

// MergedCauses returns the causes in the form that people should read. Causes that differ only in their node become
// one cause, whose text names all of those nodes and whose other fields are those of the first node.
func (a *Answer) MergedCauses() []Cause {
	merged := merge(a.Causes)
	return merged[:min(len(merged), maxCauses)]
}

func merge(causes []Cause) []Cause {
	var out []Cause
	var nodes [][]string
	for _, c := range causes {
		rest, onNode := strings.CutPrefix(c.Text, c.Node+": ")
		i := slices.IndexFunc(out, func(o Cause) bool { return o.Kind == c.Kind && o.Text == o.Node+": "+rest })
		if onNode && i >= 0 {
			nodes[i] = append(nodes[i], c.Node)
		} else {
			out, nodes = append(out, c), append(nodes, []string{c.Node})
		}
	}
	for i, list := range nodes {
		if len(list) > 1 {
			slices.Sort(list)
			out[i].Text = joinNames(list) + strings.TrimPrefix(out[i].Text, out[i].Node)
		}
	}
	return out
}

// maxSummarized limits the number of causes in a summary.
const maxSummarized = 4

// summarize joins findings into one line. Agents' messages can be long, so the line quotes one message for each
// resource, and only names the nodes on which the message was different.
func summarize(found []finding) string {
	var causes []Cause
	quoted := map[string]string{}
	for _, f := range found {
		if f.failed != "" {
			rest := strings.TrimPrefix(f.Text, f.Node)
			if quoted[f.failed] == "" {
				quoted[f.failed] = rest
			} else if quoted[f.failed] != rest {
				f.Text = f.Node + ": " + f.failed + " has also failed"
			}
		}
		causes = append(causes, f.Cause)
	}
	var texts []string
	for _, c := range merge(causes) {
		texts = append(texts, quote.Line(c.Text))
	}
	if more := len(texts) - maxSummarized; more > 1 {
		texts = append(texts[:maxSummarized], "and "+strconv.Itoa(more)+" more causes")
	}
	return strings.Join(texts, "; ")
}
