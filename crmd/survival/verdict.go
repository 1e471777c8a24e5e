// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package survival

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// A service records the nodes on which the instances of a primitive run.
type service struct {
	nodes, promoted []string
	cloned, managed bool
}

func services(c *status.Cluster) map[string]service {
	all := map[string]service{}
	for _, r := range primitives(c.Resources) {
		if r.Any(status.FenceDevice | status.Removed | status.IsConnection) {
			continue
		}
		s := all[r.XMLID()]
		s.cloned = r.Top(false).Variant == status.Clone
		s.managed = s.managed || r.Is(status.Managed)
		for _, n := range r.ActiveOn {
			if !isUp(n) || r.Is(status.Failed) && !r.Is(status.IgnoreFailure) {
				continue
			}
			s.nodes = append(s.nodes, n.Name)
			if r.Role == status.RolePromoted {
				s.promoted = append(s.promoted, n.Name)
			}
		}
		all[r.XMLID()] = s
	}
	return all
}

func primitives(list []*status.Resource) []*status.Resource {
	var out []*status.Resource
	for _, r := range list {
		if r.Variant == status.Primitive {
			out = append(out, r)
		}
		out = append(out, primitives(r.Children)...)
	}
	return out
}

// applyFilter removes the services that Input.Only does not select.
func (b *baseline) applyFilter() error {
	asked := map[string]bool{}
	for _, id := range b.Only {
		r := b.cluster.FindResource(id, status.MatchBasename)
		if r == nil {
			return fmt.Errorf("%w: %s", explain.ErrUnknownResource, id)
		}
		for _, p := range primitives([]*status.Resource{r}) {
			asked[p.XMLID()] = true
		}
	}
	maps.DeleteFunc(b.services, func(id string, _ service) bool { return len(b.Only) > 0 && !asked[id] })
	return nil
}

func (b *baseline) running() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(b.services)), func(id string) bool { return len(b.services[id].nodes) == 0 })
}

// simulateFailure simulates a failure and returns its outcome for each running resource.
func (b *baseline) simulateFailure(f Failure) (map[string]Outcome, error) {
	var sides []*state
	for _, p := range b.partitions(f) {
		s, err := b.simulatePartition(p)
		if err != nil {
			return nil, err
		}
		sides = append(sides, s)
	}
	outcomes := map[string]Outcome{}
	for i, survivors := range b.fenceRaceResults(sides) {
		for _, id := range b.running() {
			if o := b.outcomeFor(id, survivors); i == 0 || o.Verdict > outcomes[id].Verdict {
				o.Failure = f
				outcomes[id] = o
			}
		}
	}
	return outcomes, nil
}

// fenceRaceResults returns the possible outcomes of a fence race. Each outcome is the set of partitions that
// remain afterwards. A partition that is able to fence another one might win, unless it is sure to be fenced first.
func (b *baseline) fenceRaceResults(sides []*state) [][]*state {
	var list [][]*state
	for _, first := range sides {
		if slices.ContainsFunc(sides, func(s *state) bool { return s != first && b.fencesFirst(s, first) }) {
			continue
		}
		left := slices.DeleteFunc(slices.Clone(sides), func(s *state) bool {
			return s != first && slices.Contains(first.fenced, s.members[0].Name)
		})
		if len(left) < len(sides) {
			list = append(list, left)
		}
	}
	if len(list) == 0 {
		return [][]*state{sides}
	}
	return list
}

// fencesFirst reports whether a partition is sure to fence another one before that one's delay has ended.
func (b *baseline) fencesFirst(s, other *state) bool {
	if !slices.Contains(s.fenced, other.members[0].Name) {
		return false
	}
	_, latest := b.raceOf(s).Wait()
	earliest, _ := b.raceOf(other).Wait()
	return latest < earliest
}

func (b *baseline) raceOf(s *state) fencing.Race {
	return fencing.Race{
		Cluster: b.cluster,
		Devices: func(on string) []fencing.Device { return fencing.Registered(b.cib, b.Now, on) },
		Ours:    s.members,
		Theirs:  slices.DeleteFunc(slices.Clone(b.members), func(n *status.Node) bool { return slices.Contains(s.members, n) }),
	}
}

// servingNodes returns the nodes on which a resource has the role that it had before the failure.
func (b *baseline) servingNodes(id string, s *state) []string {
	switch {
	case slices.Contains(s.broken, id):
		return nil
	case len(b.services[id].promoted) > 0:
		return s.services[id].promoted
	}
	return s.services[id].nodes
}

func (b *baseline) outcomeFor(id string, sides []*state) Outcome {
	if len(sides) == 0 {
		return Outcome{Verdict: Lost, Detail: "no other node is online"}
	}
	was := b.services[id]
	var nodes []string
	var holders []*state
	for _, s := range sides {
		if on := b.servingNodes(id, s); len(on) > 0 {
			nodes, holders = append(nodes, on...), append(holders, s)
		}
	}
	slices.Sort(nodes)
	where := "on " + strings.Join(nodes, " and ")
	if len(was.promoted) > 0 {
		where = "promoted " + where
	}
	switch {
	case len(holders) == 0:
		return b.lostOutcome(id, sides[max(0, slices.IndexFunc(sides, func(s *state) bool { return s.quorate }))])
	case len(holders) > 1 && (!was.cloned || len(was.promoted) > 0):
		return Outcome{Verdict: Twice, Detail: "split brain, " + where}
	}
	s := holders[0]
	if s.restarted[id] {
		return Outcome{Verdict: Recovered, Detail: where}
	}
	if b.cluster.Options.FencingEnabled && len(s.broken) > 0 {
		for _, n := range nodes {
			if !b.canFence(s, n) && b.canFence(b.state, n) {
				return Outcome{Verdict: Unprotected, Detail: "nothing else can fence " + n}
			}
		}
	}
	return Outcome{}
}

func (b *baseline) lostOutcome(id string, s *state) Outcome {
	o := Outcome{Verdict: Lost}
	switch {
	case len(s.broken) > 0 && s.remote == nil:
		o.Detail = "needed by " + strings.Join(s.broken, " and ")
	case !s.quorate && s.cluster.Options.NoQuorum != status.NoQuorumIgnore:
		o.Detail = "no quorum is left"
	case len(s.unfenced) > 0:
		o.Detail = "nothing can fence " + s.unfenced[0]
	case s.cluster.Options.FencingEnabled && !s.cluster.HaveFencing:
		o.Detail = "there is no fence device"
	case !b.services[id].managed:
		o.Detail = "it is not managed"
	case len(s.services[id].nodes) > 0:
		o.Detail, o.Explanation = "no other instance can be promoted", b.explain(id, s)
	default:
		o.Detail, o.Explanation = "no other node can run it", b.explain(id, s)
	}
	return o
}

func (b *baseline) explain(id string, s *state) string {
	if len(b.Only) == 0 {
		return ""
	}
	answer, err := explain.Explain(sched.Input{CIB: s.cib, Now: b.Now, Canceled: b.Canceled}, explain.Question{Resource: id})
	if err != nil {
		return err.Error() + "\n"
	}
	return answer.Text()
}
