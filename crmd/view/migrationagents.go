// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// This file tracks the migrate_to agents that may still be running, so that storage fencing
// can wait for them. Storage fencing leaves the source node running, and so does not end such
// an agent. Without the wait, the agent could complete the migration after the cluster had
// already recovered the resource elsewhere.

// killGrace is how long a node may need to end an agent that has timed out.
const killGrace = 5 * time.Second

// A migrationAgent is a migrate_to operation that may still be running.
type migrationAgent struct {
	source, resource, key string
	target                string        // node name
	isRecorded            bool          // the entry comes from a record in the CIB, not from the DC's order
	until                 time.Duration // the time by which the source node must have killed the agent
}

// noteMigrationAgent starts to track a migrate_to as soon as the DC orders it. The CIB alone
// is not enough, because the source node might be lost before it can record the operation.
func (c *Cluster) noteMigrationAgent(a *graph.Action, key string) {
	if !a.OfConnection() { // The source node's agent cannot establish a remote connection on the target.
		until := c.Now.Mono + history.Millis(a.Attr("CRM_meta_start_delay")) + history.Millis(a.Attr("CRM_meta_timeout")) + killGrace
		c.migrationAgents = append(c.migrationAgents, migrationAgent{
			source: a.OnNodeUUID, resource: a.Primitive.ID, key: key, target: a.Attr("CRM_meta_migrate_target"), until: until,
		})
	}
}

// forgetEndedMigrationAgents stops tracking the agents that have returned or have timed out. A
// timed-out entry is kept while the CIB still shows its operation as unfinished. If it were
// dropped, noteRecordedMigrations would find the record and start the wait all over again.
func (c *Cluster) forgetEndedMigrationAgents() {
	c.migrationAgents = slices.DeleteFunc(c.migrationAgents, func(m migrationAgent) bool {
		rsc := c.HistoryOf(m.source, m.resource)
		record := document.ChildWith(rsc, "lrm_rsc_op", "transition-key", m.key)
		hasEnded := opStatusIs(record, outcome.Done) || c.Now.Mono >= m.until && !isUnfinished(rsc, record)
		if n := c.Peers.ByName(m.target); n != nil && hasEnded {
			c.Record(n).MigrationEndedAt = max(c.Record(n).MigrationEndedAt, min(c.Now.Mono, m.until))
		}
		return hasEnded
	})
}

// isUnfinished reports whether the agent of a recorded migrate_to may still be running. The
// record may be nil. The result can be true for an operation that failed because a remote
// connection was lost, since the agent keeps running on the remote node.
func isUnfinished(rsc, record *etree.Element) bool {
	return opStatusIs(record, outcome.Pending) || opStatusIs(record, outcome.NotConnected) && status.MayStillMigrate(rsc, record)
}

func opStatusIs(record *etree.Element, s outcome.Status) bool {
	return document.Get(record, "op-status") == strconv.Itoa(int(s))
}

// noteRecordedMigrations starts to track each unfinished migrate_to in a node's history,
// unless its record is tracked already. The operation's full timeout is counted from now,
// because it is unknown when the agent started. The operation may have been queued, or this
// controller may have missed the DC's order.
func (c *Cluster) noteRecordedMigrations(uuid string) {
	for rsc := range document.All(c.NodeState(uuid), "lrm_resource") {
		record := document.ChildWith(rsc, "lrm_rsc_op", "operation", "migrate_to")
		if !isUnfinished(rsc, record) || history.AgentOf(rsc).IsConnection() {
			continue
		}
		key := document.Get(record, "transition-key")
		if !slices.ContainsFunc(c.migrationAgents, func(m migrationAgent) bool { return m.isRecorded && m.key == key }) {
			c.migrationAgents = append(c.migrationAgents, migrationAgent{
				source: uuid, resource: document.ID(rsc), key: key, target: document.Get(record, "migrate_target"), isRecorded: true,
				until: c.Now.Mono + history.LongestTimeout(record) + killGrace,
			})
		}
	}
}

// RunningMigration reports whether a resource may still be migrating away from the node with
// the given ID, or from a guest on that node. It returns the resource and the longest time
// that the migration can still take. The resource is "" if there is no such migration.
func (c *Cluster) RunningMigration(uuid string) (resource string, left time.Duration) {
	sources := []string{uuid}
	for state := range document.Children(document.Section(c.Root, "status"), "node_state") {
		if container := document.Get(state, status.ContainerAttr); container != "" && history.MayRun(c.HistoryOf(uuid, container)) {
			sources = append(sources, document.ID(state))
		}
	}
	for _, source := range sources {
		c.noteRecordedMigrations(source)
	}
	for _, m := range c.migrationAgents {
		if slices.Contains(sources, m.source) && m.until-c.Now.Mono > left {
			resource, left = m.resource, m.until-c.Now.Mono
		}
	}
	return resource, left
}

// MayGetMigrationAfter reports whether a migrate_to may have delivered a resource to a cluster node after the given time,
// or may still do so. That needs no controller on the node, and can outlast a reboot of the node.
func (c *Cluster) MayGetMigrationAfter(n *peer.Node, at time.Duration) bool {
	for state := range document.Children(document.Section(c.Root, "status"), "node_state") {
		c.noteRecordedMigrations(document.ID(state))
	}
	return c.Record(n).MigrationEndedAt > at || slices.ContainsFunc(c.migrationAgents, func(m migrationAgent) bool {
		return strings.EqualFold(m.target, n.Name) && m.until > at
	})
}
