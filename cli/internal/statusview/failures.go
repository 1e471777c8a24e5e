// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package statusview

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/pengine/status/show"
)

// shownFailures returns the failures of the selected nodes and resources.
func (v *View) shownFailures() []*status.FailedOp {
	return v.filterSelected(show.ShownFailures(v.Cluster))
}

// probesMissingAgentEverywhere returns the probes that failed with "not installed". It includes only resources
// whose agent or service is missing on every online node. If the agent or service exists on at least one online
// node, the resource can still run there, so its probes are not shown as failures.
func (v *View) probesMissingAgentEverywhere() []*status.FailedOp {
	reported := show.ShownFailures(v.Cluster)
	type place struct {
		rsc  string
		node *status.Node
	}
	missing := map[place]bool{}
	var probes []*status.FailedOp
	for _, f := range v.Cluster.Failed {
		if !slices.Contains(reported, f) {
			probes, missing[place{opResource(f), f.Node}] = append(probes, f), true
		}
	}
	return v.filterSelected(slices.DeleteFunc(probes, func(f *status.FailedOp) bool {
		return slices.ContainsFunc(v.Cluster.Nodes,
			func(n *status.Node) bool { return n.Online && !missing[place{opResource(f), n}] })
	}))
}

func (v *View) filterSelected(list []*status.FailedOp) []*status.FailedOp {
	o := v.showOptions()
	return slices.DeleteFunc(list, func(f *status.FailedOp) bool {
		return !o.Nodes.Has(nameOf(f.Node)) || !o.Resources.Has(opResource(f))
	})
}

// opResource returns the resource ID from an operation's key.
func opResource(f *status.FailedOp) string {
	if i := strings.LastIndex(f.Key, "_"+f.Task+"_"); i > 0 {
		return f.Key[:i]
	}
	return f.Key
}

func (v *View) writeFailures(s sink) {
	list := append(v.shownFailures(), v.probesMissingAgentEverywhere()...)
	if len(list) == 0 {
		return
	}
	s.Begin("Failed Resource Actions")
	for _, f := range list {
		if v.Options.Detail {
			s.Item(show.FailureText(f))
		} else {
			s.Item(failureText(f))
		}
	}
	s.End()
}

// failureText describes a failure in one sentence.
func failureText(f *status.FailedOp) string {
	var b strings.Builder
	b.WriteString(opSubject(f) + " on " + nameOf(f.Node))
	if f.Status == status.ExecDone {
		fmt.Fprintf(&b, " returned '%s'", f.Exit.Word())
		if f.Reason != "" {
			fmt.Fprintf(&b, " (%s)", f.Reason)
		}
	} else {
		fmt.Fprintf(&b, " could not be executed (%s", f.Status)
		if f.Reason != "" {
			b.WriteString(": " + f.Reason)
		}
		b.WriteString(")")
	}
	if t := localTime(document.Get(f.XML, "last-rc-change")); t != "" {
		b.WriteString(" at " + t)
	}
	if ms, err := strconv.ParseUint(document.Get(f.XML, "exec-time"), 10, 64); err == nil && ms > 0 {
		b.WriteString(" after " + formatMillis(ms))
	}
	return b.String()
}

// opSubject names an operation, such as "web 10s-interval monitor".
func opSubject(f *status.FailedOp) string {
	id := opResource(f)
	switch {
	case f.IntervalMS > 0:
		return fmt.Sprintf("%s %s-interval %s", id, formatMillis(uint64(f.IntervalMS)), f.Task)
	case f.Task == "monitor":
		return id + " probe"
	}
	return id + " " + f.Task
}

// writeFailedFencing writes the "Failed Fencing Actions" section, or a warning if the fencing history is unknown. The
// other fencing events are written later, by writeFencingHistory.
func (v *View) writeFailedFencing(s sink) {
	// Pacemaker puts this warning among the failed actions, where people and monitoring checks take it for one.
	if v.FencingUnknown && v.has(SecFencingFailed|SecFencingPending|SecFencingSucceeded) {
		writeList(s, "Incomplete Status", []string{"Failed to get fencing history: the controller does not answer"})
	}
	if v.has(SecFencingFailed) {
		v.writeFenceEvents(s, "Failed Fencing Actions", "failed")
	}
}

func (v *View) writeFencingHistory(s sink) {
	if v.has(SecFencingPending) {
		v.writeFenceEvents(s, "Pending Fencing Actions", "pending")
	}
	if v.has(SecFencingSucceeded) {
		v.writeFenceEvents(s, "Fencing History", "success")
	}
}

func (v *View) writeFenceEvents(s sink, header, state string) {
	list := v.fenceEvents(state)
	if len(list) == 0 {
		return
	}
	s.Begin(header)
	for _, e := range list {
		s.Item(v.fenceLine(e))
	}
	s.End()
}

// fenceEvents returns the fencing events that are in the given state, such as "failed". If the same request was
// made several times, only the newest event is returned. The FullFencing option turns this deduplication off.
func (v *View) fenceEvents(state string) []crmd.FenceEvent {
	type kind struct{ target, action, client, origin, delegate string }
	seen := map[kind]bool{}
	var out []crmd.FenceEvent
	for _, e := range v.Fencing {
		k := kind{e.Target, e.Action, e.Client, e.Origin, e.Dlg}
		if e.State != state || seen[k] && !v.Options.FullFencing {
			continue
		}
		if v.Options.Node != "" && e.Target != v.Options.Node {
			continue
		}
		seen[k] = true
		out = append(out, e)
	}
	return out
}

// fencingWord returns the phrase for a fencing action.
func fencingWord(action string) string {
	switch action {
	case "off":
		return "turning off"
	case "on":
		return "unfencing"
	}
	return action
}

var fencingState = map[string]string{"success": "successful", "failed": "failed", "pending": "pending"}

// fenceLine describes a fencing event in the short form that crm_mon uses.
func (v *View) fenceLine(e crmd.FenceEvent) string {
	text := fencingWord(e.Action) + " of " + e.Target
	if e.Dlg != "" {
		text += " by " + e.Dlg
	}
	text += fmt.Sprintf(" for %s@%s ", e.Client, e.Origin)
	if !v.Options.FullFencing {
		text += "last "
	}
	text += fencingState[e.State]
	if e.State == "failed" && e.Reason != "" {
		text += " (" + e.Reason + ")"
	}
	if !e.Completed.IsZero() {
		text += " at " + e.Completed.Format(fenceForm)
	}
	return text
}

// FenceText describes a fencing event in the long form that stonith_admin uses.
func FenceText(e crmd.FenceEvent) string {
	text := fmt.Sprintf("%s of %s %s", fencingWord(e.Action), e.Target, fencingState[e.State])
	if e.State == "failed" && e.Reason != "" {
		text += " (" + e.Reason + ")"
	}
	text += ": "
	if e.Dlg != "" {
		text += "delegate=" + e.Dlg + ", "
	}
	text += fmt.Sprintf("client=%s, origin=%s", e.Client, e.Origin)
	if !e.Completed.IsZero() {
		text += fmt.Sprintf(", last-%s='%s'", fencingState[e.State], e.Completed.Format(fenceForm))
	}
	return text
}

// FenceXML returns the XML element for a fencing event.
func FenceXML(ev crmd.FenceEvent) *etree.Element {
	e := document.New("fence_event", "action", ev.Action, "target", ev.Target, "client", ev.Client, "origin", ev.Origin, "status", ev.State)
	if ev.Reason != "" {
		document.Set(e, "exit-reason", ev.Reason)
	}
	if ev.Dlg != "" {
		document.Set(e, "delegate", ev.Dlg)
	}
	if !ev.Completed.IsZero() {
		document.Set(e, "completed", ev.Completed.Format(fenceForm))
	}
	return e
}

const fenceForm = "2006-01-02 15:04:05Z07:00"

// A Ban is a constraint that keeps a resource off a node.
type Ban struct {
	ID, Resource string
	Node         *status.Node
	Score        status.Score
	Promoted     bool // the ban applies only to the promoted role
}

// Bans returns the location constraints that give a node a negative score. If a constraint has a rule, the constraint
// is included only while the rule is true. It is then listed under the rule's ID.
func Bans(c *status.Cluster) []Ban {
	var out []Ban
	for _, l := range sched.ReadRelations(c).Locations(nil) {
		if l.Score < 0 {
			out = append(out, Ban{
				ID:       l.ID,
				Resource: l.Resource.ID,
				Node:     l.Node,
				Score:    l.Score,
				Promoted: l.Role == status.RolePromoted,
			})
		}
	}
	return out
}

func (v *View) shownBans() []Ban {
	chosen := v.showOptions().Resources
	return slices.DeleteFunc(Bans(v.Cluster), func(b Ban) bool {
		return !strings.HasPrefix(b.ID, v.Options.BanPrefix) || !chosen.Has(b.Resource) && !v.isParentSelected(chosen, b.Resource)
	})
}

// isParentSelected reports whether the top-level parent of a resource is selected.
func (v *View) isParentSelected(chosen show.Choice, id string) bool {
	r := v.Cluster.FindResource(id, status.MatchAnonBasename)
	return r != nil && chosen.Has(r.Top(false).PrintableID())
}

func (v *View) writeBans(s sink) {
	list := v.shownBans()
	if len(list) == 0 {
		return
	}
	s.Begin("Negative Location Constraints")
	for _, b := range list {
		as := ""
		if b.Promoted {
			as = "as Promoted "
		}
		s.Item(fmt.Sprintf("%s\tprevents %s from running %son %s", b.ID, b.Resource, as, v.nodeName(b.Node)))
	}
	s.End()
}

// ticketIDs returns the sorted IDs of all tickets.
func (v *View) ticketIDs() []string {
	ids := make([]string, 0, len(v.Cluster.Tickets))
	for id := range v.Cluster.Tickets {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

func ticketState(t *status.Ticket) string {
	if t.Granted {
		return "granted"
	}
	return "revoked"
}

func (v *View) writeTickets(s sink) {
	ids := v.ticketIDs()
	if len(ids) == 0 {
		return
	}
	s.Begin("Tickets")
	for _, id := range ids {
		t := v.Cluster.Tickets[id]
		text := id + "\t" + ticketState(t)
		if t.Standby {
			text += " [standby]"
		}
		if t.LastGranted > 0 {
			text += " last-granted=\"" + time.Unix(t.LastGranted, 0).Format(time.ANSIC) + "\""
		}
		s.Item(text)
	}
	s.End()
}
