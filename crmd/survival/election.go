// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package survival

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/status"
)

// holdElections simulates how the MariaDB agents elect a new primary after the old primary is lost. Before the
// election, no replica has a promotion score. The agents then give a promotion score to the replica with the
// newest data.
func (b *baseline) holdElections(s *state) (*state, error) {
	for _, id := range b.electing {
		before := s
		for _, node := range electionCandidates(before, id) {
			next := *before
			next.cib, next.restarted = document.Clone(before.cib), maps.Clone(before.restarted)
			explain.Edit{Kind: explain.SetNodeAttr, Node: node, Name: "master-" + id, Value: "100", Lifetime: "reboot"}.Apply(next.cib)
			if err := b.runUntilStable(&next); err != nil {
				return nil, err
			}
			// Any candidate might win the election, so keep the outcome with the fewest running and promoted
			// instances.
			if s == before || activeCount(&next) < activeCount(s) {
				s = &next
			}
		}
	}
	return s, nil
}

// activeCount returns the number of running instances plus the number of promoted instances.
func activeCount(s *state) (n int) {
	for _, service := range s.services {
		n += len(service.nodes) + len(service.promoted)
	}
	return n
}

// electingResources returns the IDs of the promoted resources that use the MariaDB agent, which
// elects a successor.
func electingResources(c *status.Cluster) (ids []string) {
	for _, r := range primitives(c.Resources) {
		if r.Role == status.RolePromoted && document.Get(r.XML, "provider") == "heartbeat" &&
			document.Get(r.XML, "type") == "mariadb" {
			ids = append(ids, r.XMLID())
		}
	}
	return ids
}

// electionCandidates returns the nodes that the MariaDB agents could elect as the new primary. It returns nil if
// the agents would not hold an election. That is the case if a node already has a promotion score, or if more than
// one instance is down.
func electionCandidates(s *state, id string) []string {
	instances := slices.DeleteFunc(primitives(s.cluster.Resources), func(r *status.Resource) bool {
		return r.XMLID() != id || r.Is(status.Removed)
	})
	var nodes []string
	for _, r := range instances {
		n := r.CurrentNode()
		if n == nil || !isUp(n) || !slices.Contains(strings.Fields(s.cluster.Params(r, n)["node_list"]), n.Name) {
			continue
		}
		if _, has := n.Attrs["master-"+id]; has {
			return nil
		}
		nodes = append(nodes, n.Name)
	}
	if len(nodes) < len(instances)-1 {
		return nil
	}
	slices.Sort(nodes)
	return nodes
}
