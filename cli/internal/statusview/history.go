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
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/pengine/status/show"
)

// nodeHistory is the operation history of one node.
type nodeHistory struct {
	node      *status.Node
	resources []resourceHistory
}

type resourceHistory struct {
	id        string
	rsc       *status.Resource
	failCount status.Score
	lastFail  time.Time
	ops       []*etree.Element
}

// histories returns the operation history of the selected nodes, in the order of the status section.
func (v *View) histories() []nodeHistory {
	c, o := v.Cluster, v.showOptions()
	var out []nodeHistory
	for state := range document.Children(document.Child(c.Root, "status"), "node_state") {
		n := c.FindNodeID(document.Get(state, "id"))
		if n == nil || !n.Online || !o.Nodes.Has(n.Name) {
			continue
		}
		h := nodeHistory{node: n}
		for e := range document.Children(document.At(state, "lrm", "lrm_resources"), "lrm_resource") {
			r := c.FindResource(document.ID(e), status.MatchHistory)
			if r == nil {
				r = c.FindResource(document.ID(e), status.MatchAnonBasename)
			}
			if r == nil || !isHistorySelected(o.Resources, r) {
				continue
			}
			rh := resourceHistory{id: document.ID(e), rsc: r, ops: shownOps(e)}
			rh.failCount, rh.lastFail = c.FailCount(n, r, status.FailAll, nil)
			h.resources = append(h.resources, rh)
		}
		out = append(out, h)
	}
	return out
}

// isHistorySelected reports whether to show a resource's history. A group member's history is
// shown only if that member or the whole group is selected.
func isHistorySelected(chosen show.Choice, r *status.Resource) bool {
	if top := r.Top(false); top.Variant == status.Group {
		return chosen.Has(r.PrintableID()) || chosen.Has(top.PrintableID())
	}
	return chosen.Takes(r, true)
}

// shownOps returns a resource's operations, sorted by call ID. It omits notify operations, and also probes whose
// result was "not running".
func shownOps(e *etree.Element) []*etree.Element {
	var ops []*etree.Element
	for op := range document.Children(e, "lrm_rsc_op") {
		task := document.Get(op, "operation")
		if task == "notify" || opTask(op) == "probe" && document.Get(op, "rc-code") == "7" {
			continue
		}
		ops = append(ops, op)
	}
	slices.SortStableFunc(ops, func(a, b *etree.Element) int { return callID(a) - callID(b) })
	return ops
}

func callID(op *etree.Element) int {
	n, err := strconv.Atoi(document.Get(op, "call-id"))
	if err != nil || n < 0 {
		return int(^uint32(0) >> 1) // a pending operation sorts last
	}
	return n
}

// opTask returns the name of an operation, using "probe" for a nonrecurring monitor.
func opTask(op *etree.Element) string {
	task := document.Get(op, "operation")
	if interval := document.Get(op, "interval"); task == "monitor" && (interval == "" || interval == "0") {
		return "probe"
	}
	return task
}

func (v *View) writeHistory(s sink) {
	ops := v.has(SecOperations)
	if ops {
		s.Begin("Operations")
	} else {
		s.Begin("Migration Summary")
	}
	for _, h := range v.histories() {
		opened := false
		for _, r := range h.resources {
			if ops && len(r.ops) == 0 || !ops && r.failCount == 0 {
				continue
			}
			if !opened {
				s.Begin("Node: " + v.nodeName(h.node))
				opened = true
			}
			if !ops {
				s.Item(r.text(true))
				continue
			}
			s.Begin(r.text(v.has(SecFailcounts)))
			for _, op := range r.ops {
				s.Item(v.opText(op))
			}
			s.End()
		}
		if opened {
			s.End()
		}
	}
	s.End()
}

func (r *resourceHistory) text(counts bool) string {
	text := fmt.Sprintf("%s: migration-threshold=%d", r.id, r.rsc.MigrationThreshold)
	if counts && r.failCount > 0 {
		text += fmt.Sprintf(" fail-count=%d", r.failCount)
	}
	if counts && !r.lastFail.IsZero() {
		text += " last-failure='" + r.lastFail.Format(time.ANSIC) + "'"
	}
	return text
}

func (v *View) opText(op *etree.Element) string {
	var attrs []string
	if i := document.Get(op, "interval"); i != "" && i != "0" {
		attrs = append(attrs, fmt.Sprintf("interval=%q", i+"ms"))
	}
	if v.Options.Timing {
		if t := localTime(document.Get(op, "last-rc-change")); t != "" {
			attrs = append(attrs, fmt.Sprintf("last-rc-change=%q", t))
		}
		for _, name := range []string{"exec-time", "queue-time"} {
			if val := document.Get(op, name); val != "" {
				attrs = append(attrs, fmt.Sprintf("%s=%q", name, val+"ms"))
			}
		}
		rc, _ := strconv.Atoi(document.Get(op, "rc-code"))
		attrs = append(attrs, fmt.Sprintf("rc=%d (%s)", rc, ExitText(rc)))
	}
	text := fmt.Sprintf("(%s) %s", document.Get(op, "call-id"), opTask(op))
	if len(attrs) > 0 {
		text += ": " + strings.Join(attrs, " ")
	}
	return text
}
