// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package forecast says what the cluster will do because of a change of its configuration,
// and why resources do not run. It is pure: it asks the policy engine about documents.
package forecast

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
	sim "github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/pengine/status"
)

// A Forecast is what follows from a change. What the cluster would do anyway is left out.
type Forecast struct {
	Actions []string // a line for each start, stop, move, restart, promotion and fencing
	// Disturbs reports whether an action touches a node or something that runs.
	Disturbs  bool
	Lost      []string // resources that will run nowhere
	Unmanaged []string // running resources that will not be recovered any more
}

// Of compares the decisions for two documents with the same status.
func Of(before, after *etree.Element, now time.Time) (Forecast, error) {
	var f Forecast
	if !hasStatus(after) {
		return f, nil
	}
	next, err := decide(after, now)
	if err != nil {
		return f, err
	}
	anyway := map[sched.Change]bool{}
	if old, err := decide(before, now); err == nil { // the change may be the repair
		for _, c := range old.Changes {
			c.Reason = ""
			anyway[c] = true
		}
		f.compare(fates(old), fates(next))
	}
	changes := slices.DeleteFunc(next.Changes, func(c sched.Change) bool {
		c.Reason = ""
		return anyway[c] || c.Verb == "Leave" || c.Verb == ""
	})
	f.Actions = sim.Summary(changes)
	f.Disturbs = slices.ContainsFunc(changes, func(c sched.Change) bool { return c.Node != "" || c.Role > status.RoleStopped })
	return f, nil
}

func (f *Forecast) compare(old, next map[string]fate) {
	for _, id := range slices.Sorted(maps.Keys(old)) {
		switch was, is := old[id], next[id]; {
		case !was.active || !was.willRun:
		case !is.willRun:
			f.Lost = append(f.Lost, id)
		case was.managed && !is.managed:
			f.Unmanaged = append(f.Unmanaged, id)
		}
	}
}

// maxExplained bounds the answers of WhyStopped; each costs several decisions.
const maxExplained = 3

// WhyStopped explains the top-level resources with these ids that are meant to run and will
// not, wholly or in part. Of a group it explains the first such member.
func WhyStopped(root *etree.Element, ids []string, now time.Time) ([]string, error) {
	if !hasStatus(root) || len(ids) == 0 {
		return nil, nil
	}
	r, err := decide(root, now)
	if err != nil {
		return nil, err
	}
	all := fates(r)
	var stuck, out []string
	for _, top := range r.Cluster.Resources {
		members := primitives(top)
		i := slices.IndexFunc(members, func(p *status.Resource) bool { return !all[p.XMLID()].willRun })
		if i >= 0 && !members[i].Disabled() && slices.Contains(ids, top.ID) {
			stuck = append(stuck, members[i].XMLID())
		}
	}
	for i, id := range stuck {
		if i == maxExplained {
			return append(out, "These do not run either; ask crm resource why: "+strings.Join(stuck[i:], " ")), nil
		}
		in, err := input(root, now)
		if err != nil {
			return out, err
		}
		answer, err := explain.Explain(in, explain.Question{Resource: id})
		if err != nil {
			return out, err
		}
		out = append(out, answer.Text()+ExitReasons(r.Cluster, id))
	}
	return out, nil
}

// ExitReasons returns what the agents said when a resource, or another of its group, failed.
func ExitReasons(c *status.Cluster, id string) string {
	r := c.FindResource(id, status.MatchBasename)
	var lines []string
	for _, f := range c.Failed {
		if r != nil && f.Rsc != nil && f.Rsc.Top(true) == r.Top(true) && f.Reason != "" {
			lines = append(lines, fmt.Sprintf("  * %s: %s of %s: %q\n", f.Node.Name, f.Task, f.Rsc.ID, f.Reason))
		}
	}
	if len(lines) == 0 {
		return ""
	}
	slices.Sort(lines)
	return "What the agents said:\n" + strings.Join(slices.Compact(lines), "")
}

func hasStatus(root *etree.Element) bool { return document.At(root, "status", "node_state") != nil }

// Answered returns the document as it will be once the DC has answered a new
// stonith-watchdog-timeout with have-watchdog. Until then it seems to have no way to fence.
func Answered(root *etree.Element, now time.Time) *etree.Element {
	if o := options.Read(root, now); o.Bool("have-watchdog") || fencing.WatchdogWait(o) == 0 {
		return root
	}
	root = document.Clone(root)
	config := document.Section(root, "crm_config")
	const id = "forecast-watchdog" // for a document that lacks the option
	document.Add(document.Add(config, "cluster_property_set", "id", id), "nvpair", "id", id+"-pair", "name", "have-watchdog")
	for pair := range document.All(config, "nvpair") {
		if document.Get(pair, "name") == "have-watchdog" {
			document.Set(pair, "value", "true")
		}
	}
	return root
}

func input(root *etree.Element, now time.Time) (sched.Input, error) {
	up, err := schema.Upgrade(Answered(root, now), schema.Newest())
	if err != nil {
		return sched.Input{}, err
	}
	// Not Sanitized: a new password restarts a resource like any other parameter.
	return sched.Input{CIB: up.CIB, Now: now}, nil
}

func decide(root *etree.Element, now time.Time) (*sched.Result, error) {
	in, err := input(root, now)
	if err != nil {
		return nil, err
	}
	return sched.Schedule(in)
}

// A fate says what holds for at least one instance of a primitive.
type fate struct{ active, willRun, managed bool }

func fates(r *sched.Result) map[string]fate {
	stays := map[string]bool{} // stopped, although it has a node
	for _, c := range r.Changes {
		stays[c.Resource] = c.Verb == "Stop" || c.Verb == "Start" && c.Blocked
	}
	out := map[string]fate{}
	for _, top := range r.Cluster.Resources {
		for _, p := range primitives(top) {
			f := out[p.XMLID()]
			out[p.XMLID()] = fate{
				active:  f.active || len(p.ActiveOn) > 0,
				willRun: f.willRun || p.NextRole > status.RoleStopped && !stays[p.ID],
				managed: f.managed || p.Is(status.Managed),
			}
		}
	}
	return out
}

func primitives(r *status.Resource) []*status.Resource {
	if r.Variant == status.Primitive {
		return []*status.Resource{r}
	}
	var out []*status.Resource
	for _, c := range r.Children {
		out = append(out, primitives(c)...)
	}
	return out
}
