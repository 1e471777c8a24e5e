// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package preview

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/pengine/status"
)

// A Preview lists the consequences of a change. Resources are named by the IDs of their primitives, without instance
// numbers.
type Preview struct {
	// Actions lists what the cluster will do because of the change, in the order of the transitions.
	Actions []Action
	// Stopping lists the running resources that will run nowhere.
	Stopping []string
	// Unpromoted lists the promoted resources that will keep running, but without a promoted instance.
	Unpromoted []string
	// Unmanaged lists the running resources that the cluster will no longer recover after a failure.
	Unmanaged []string
	// Fenced lists the nodes that will be fenced.
	Fenced []string
	// Disturbs is true if any action affects a running resource or a whole node.
	Disturbs bool
}

// An Action is one start, stop, move, restart, promotion or fencing.
type Action struct {
	sched.Change

	Transition int // counted from 1
	// Pending is true if the cluster would take the action even without the change. [Preview.Actions] omits such actions.
	Pending bool
}

// Kind names the action in one lowercase word, such as "start", "move", "promote", "fence" or "unfence".
func (a Action) Kind() string {
	if a.Verb == "Fence (on)" {
		return "unfence"
	}
	verb, _, _ := strings.Cut(a.Verb, " ")
	return strings.ToLower(verb)
}

// Of predicts how the cluster will react if the CIB before is replaced with the CIB after. Both CIBs must include the
// status section, which may differ between them. The preview is empty if no node has ever reported its status.
func Of(before, after *etree.Element, now time.Time) (Preview, error) {
	if !hasStatus(after) {
		return Preview{}, nil
	}
	s := newSimulation(sched.Input{CIB: before, Now: now}, after)
	if err := s.Settle(nil); err != nil {
		return Preview{}, err
	}
	return s.Preview(), nil
}

// Summary formats the actions in the style of crm_simulate's transition summary, with one line for each action.
func (p Preview) Summary() []string {
	changes := make([]sched.Change, len(p.Actions))
	for i, a := range p.Actions {
		changes[i] = a.Change
	}
	return simulate.Summary(changes)
}

// compare fills in the resources whose outcome is worse with the change than without it.
func (p *Preview) compare(current, without, with map[string]outcome) {
	for _, id := range slices.Sorted(maps.Keys(without)) {
		was, is := without[id], with[id]
		switch {
		case !current[id].active || !was.willRun:
		case !is.willRun:
			p.Stopping = append(p.Stopping, id)
		case was.managed && !is.managed:
			p.Unmanaged = append(p.Unmanaged, id)
		case was.promoted && !is.promoted:
			p.Unpromoted = append(p.Unpromoted, id)
		}
	}
}

// An outcome summarizes the scheduler's result for a primitive. For a cloned primitive, the outcome combines all
// instances: each field is true if it is true for at least one instance.
type outcome struct{ active, willRun, promoted, managed bool }

func outcomes(r *sched.Result) map[string]outcome {
	stopped := map[string]bool{} // resources that end up stopped although they are assigned to a node
	for _, c := range r.Changes {
		stopped[c.Resource] = c.Verb == "Stop" || c.Verb == "Start" && c.Blocked
	}
	out := map[string]outcome{}
	for _, top := range r.Cluster.Resources {
		for _, p := range primitives(top) {
			others := out[p.XMLID()]
			out[p.XMLID()] = outcome{
				active:   others.active || len(p.ActiveOn) > 0,
				willRun:  others.willRun || p.NextRole > status.RoleStopped && !stopped[p.ID],
				promoted: others.promoted || p.NextRole == status.RolePromoted && !stopped[p.ID],
				managed:  others.managed || p.Is(status.Managed),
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
