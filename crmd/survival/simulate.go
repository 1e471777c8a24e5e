// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package survival

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// A state is the state of a partition after it has finished its recovery.
type state struct {
	partition

	cib       *etree.Element
	cluster   *status.Cluster
	services  map[string]service
	restarted map[string]bool // the resources that were started or promoted during the recovery
	fenced    []string
	unfenced  []string // the nodes that could not be fenced
}

// A baseline is the state of the cluster before any simulated failure.
type baseline struct {
	Input
	*state

	devices  []fencing.Device
	disks    map[string][]string
	electing []string
}

func newBaseline(in Input) (*baseline, error) {
	upgraded, err := schema.Upgrade(in.CIB, schema.Newest())
	if err != nil {
		return nil, fmt.Errorf("survival: %w", err)
	}
	b := &baseline{Input: in, state: &state{cib: document.Clone(upgraded.CIB)}}
	if document.At(b.cib, "status", "node_state") == nil {
		return nil, ErrNoNodes
	}
	b.devices = fencing.Registered(b.cib, in.Now, "")
	if err := b.runUntilStable(b.state); err != nil {
		return nil, err
	}
	if b.members = members(b.cluster); len(b.members) == 0 {
		return nil, ErrNoNodes
	}
	b.disks, b.electing = resourcesByDisk(b.cluster), electingResources(b.cluster)
	return b, b.applyFilter()
}

// simulatePartition simulates a partition's recovery, starting from the baseline, and returns the final state.
func (b *baseline) simulatePartition(p partition) (*state, error) {
	s := &state{partition: p, cib: document.Clone(b.cib)}
	document.Set(s.cib, "have-quorum", strconv.FormatBool(p.quorate))
	document.Set(s.cib, "dc-uuid", string(p.members[0].ID))
	for _, n := range b.members {
		if !slices.Contains(p.members, n) {
			e := simulate.NodeState(s.cib, n.Name, string(n.ID))
			document.Set(e, "in_ccm", "false")
			document.Set(e, "crmd", "offline")
			document.Set(e, "join", "down")
		}
	}
	if p.remote != nil && p.remote.Connection.CurrentNode() != nil {
		r := p.remote.Connection
		lost := simulate.Injections{Ops: []string{graph.OpKey(r.ID, "monitor", monitorInterval(r)) + "@" +
			r.CurrentNode().Name + "=1"}}
		if _, err := simulate.Simulate(s.cib, simulate.Options{Now: b.Now, Quiet: true, Inject: lost}); err != nil {
			return nil, fmt.Errorf("survival: %w", err)
		}
	}
	for _, id := range p.broken {
		explain.Edit{Kind: explain.SetMeta, Resource: id, Name: "target-role", Value: "Stopped"}.Apply(s.cib)
	}
	if err := b.runUntilStable(s); err != nil {
		return nil, err
	}
	return b.holdElections(s)
}

// monitorInterval returns the interval of a resource's monitor. If there is no monitor, it returns 1, because an
// interval of 0 would denote a probe.
func monitorInterval(r *status.Resource) uint {
	interval := uint(1)
	for _, op := range r.Operations() {
		interval = max(interval, status.IntervalMS(op))
	}
	return interval
}

// runUntilStable simulates transitions until the CIB stops changing.
func (b *baseline) runUntilStable(s *state) error {
	if s.restarted == nil {
		s.restarted = map[string]bool{}
	}
	err := simulate.Settle(sched.Input{CIB: s.cib, Now: b.Now, Canceled: b.Canceled}, func(res *sched.Result) {
		s.cluster, s.services = res.Cluster, services(res.Cluster)
		res.Graph.Synapses = slices.DeleteFunc(res.Graph.Synapses, func(syn *graph.Synapse) bool {
			return slices.ContainsFunc(syn.Actions, func(a *graph.Action) bool { return !b.recordAction(s, a) })
		})
	})
	if err != nil {
		return fmt.Errorf("survival: %w", err)
	}
	return nil
}

// recordAction records an action and reports whether it can succeed. As in a real transition,
// actions that depend on a failed action never run.
func (b *baseline) recordAction(s *state, a *graph.Action) bool {
	switch {
	case a.Primitive != nil && (a.Operation == "start" || a.Operation == "promote"):
		s.restarted[status.StripInstance(a.Primitive.ID)] = true
	case a.Kind != graph.CrmEvent || a.Operation != "stonith" || a.Attr("CRM_meta_stonith_action") == "on":
	case b.canFence(s, a.OnNode):
		s.fenced = append(s.fenced, a.OnNode)
	default:
		s.unfenced = append(s.unfenced, a.OnNode)
		return false
	}
	return true
}

// canFence reports whether the target has a usable fencing level. A level is usable if each of its devices works
// and can be run by a member other than the target.
func (b *baseline) canFence(s *state, target string) bool {
	runners := members(s.cluster)
	unusable := func(d fencing.Device) bool {
		can, _ := d.Targets(target)
		return !can || slices.Contains(s.broken, d.ID) || d.Agent == fencing.WatchdogAgent && !b.canRelyOnWatchdog(s, target) ||
			!slices.ContainsFunc(runners, func(n *status.Node) bool { return n.Name != target && !d.Banned[n.Name] })
	}
	return slices.ContainsFunc(fencing.Levels(s.cib, b.devices, target), func(level []fencing.Device) bool {
		return !slices.ContainsFunc(level, unusable)
	})
}

// canRelyOnWatchdog reports whether a partition can assume that a lost node will be reset by its own watchdog. The
// watchdog must be armed, and the quorum rules must not allow the lost node to keep running on its own.
func (b *baseline) canRelyOnWatchdog(s *state, target string) bool {
	n := s.cluster.FindNode(target)
	if n == nil || n.Remote || !s.cluster.Quorate || s.cluster.Options.NoQuorum == status.NoQuorumIgnore ||
		b.voting(ringID(n)).TwoNode {
		return false
	}
	return fencing.Armed(document.ChildWith(document.Section(b.CIB, "status"), "node_state", "id", string(n.ID))) > 0
}

func isUp(n *status.Node) bool { return n.Online && !n.Unclean }

func members(c *status.Cluster) []*status.Node {
	return slices.DeleteFunc(slices.Clone(c.Nodes), func(n *status.Node) bool { return n.Remote || !isUp(n) })
}
