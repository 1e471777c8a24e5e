// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package forecast predicts what the cluster will do after a configuration change, and explains why
// resources do not run. It is pure: it runs the scheduler on the documents that it is given.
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

// A Forecast lists the consequences of a configuration change. It omits actions that the
// cluster would take even without the change.
type Forecast struct {
	Actions []string // a line for each start, stop, move, restart, promotion and fencing
	// The Disturbs field is true if any action affects a running resource or, like fencing, a whole node.
	Disturbs  bool
	Lost      []string // resources that will run nowhere
	Unmanaged []string // running resources that the cluster will no longer recover after a failure
}

// Of predicts how the cluster will react to a configuration change. It runs the scheduler on the
// old CIB and on the new CIB, and compares the results. Both CIBs must have the same status
// section.
func Of(before, after *etree.Element, now time.Time) (Forecast, error) {
	var f Forecast
	if !hasStatus(after) {
		return f, nil
	}
	next, err := runScheduler(after, now)
	if err != nil {
		return f, err
	}
	anyway := map[sched.Change]bool{}
	// Ignore errors in the old configuration, because the change may be meant to fix them.
	if old, err := runScheduler(before, now); err == nil {
		for _, c := range old.Changes {
			c.Reason = ""
			anyway[c] = true
		}
		f.compare(outcomes(old), outcomes(next))
	}
	changes := slices.DeleteFunc(next.Changes, func(c sched.Change) bool {
		c.Reason = ""
		return anyway[c] || c.Verb == "Leave" || c.Verb == ""
	})
	f.Actions = sim.Summary(changes)
	f.Disturbs = slices.ContainsFunc(changes, func(c sched.Change) bool { return c.Node != "" || c.Role > status.RoleStopped })
	return f, nil
}

func (f *Forecast) compare(old, next map[string]outcome) {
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

// maxExplained limits how many resources WhyStopped explains, because each explanation
// takes several scheduler runs.
const maxExplained = 3

// WhyStopped explains why the scheduler leaves enabled resources stopped. The argument ids lists the top-level
// resources to consider. A resource is explained even if only some of its members will be stopped. For a group,
// WhyStopped explains the first member that will not run.
func WhyStopped(root *etree.Element, ids []string, now time.Time) ([]string, error) {
	if !hasStatus(root) || len(ids) == 0 {
		return nil, nil
	}
	r, err := runScheduler(root, now)
	if err != nil {
		return nil, err
	}
	all := outcomes(r)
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
			return append(out, "These resources are also stopped (run 'crm resource why' to see the reason): "+
				strings.Join(stuck[i:], " ")), nil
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

// ExitReasons formats the exit reasons that agents reported for a resource's failed operations. If the resource is
// in a group, the failed operations of the other group members are included.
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
	return "Exit reasons reported by the agents:\n" + strings.Join(slices.Compact(lines), "")
}

func hasStatus(root *etree.Element) bool { return document.At(root, "status", "node_state") != nil }

// Answered predicts how the DC will change the CIB in response to a commit, and returns the changed CIB. The DC makes
// only one change of its own: it sets have-watchdog to true if stonith-watchdog-timeout is set. If the forecast ignored
// this change, it would wrongly assume that the cluster cannot fence.
func Answered(root *etree.Element, now time.Time) *etree.Element {
	if o := options.Read(root, now); o.Bool("have-watchdog") || fencing.WatchdogWait(o) == 0 {
		return root
	}
	root = document.Clone(root)
	config := document.Section(root, "crm_config")
	const id = "forecast-watchdog" // add have-watchdog in case it is missing; the loop below sets its value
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
	// Leave Input.Sanitized false, so that the scheduler compares passwords too. Changing a
	// password restarts a resource, and the forecast must show that.
	return sched.Input{CIB: up.CIB, Now: now}, nil
}

func runScheduler(root *etree.Element, now time.Time) (*sched.Result, error) {
	in, err := input(root, now)
	if err != nil {
		return nil, err
	}
	return sched.Schedule(in)
}

// An outcome summarizes the scheduler's result for a primitive. For a cloned primitive, the outcome combines all
// instances: each field is true if it is true for at least one instance.
type outcome struct{ active, willRun, managed bool }

func outcomes(r *sched.Result) map[string]outcome {
	stays := map[string]bool{} // resources that end up stopped although they are assigned to a node
	for _, c := range r.Changes {
		stays[c.Resource] = c.Verb == "Stop" || c.Verb == "Start" && c.Blocked
	}
	out := map[string]outcome{}
	for _, top := range r.Cluster.Resources {
		for _, p := range primitives(top) {
			f := out[p.XMLID()]
			out[p.XMLID()] = outcome{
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
