// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// underRunningName returns the given action, with the resource ID replaced by the ID under which the clone
// instance is actually running. The two IDs can differ if the instance was started while its clone was globally
// unique. Such an instance runs under its long ID, for example "ip:0". Starts, promotions and migrations are
// returned unchanged, because their claim names the resource ID.
func (l *machine) underRunningName(a *graph.Action) *graph.Action {
	claimed := []string{"start", "promote", "migrate_to", "migrate_from"}
	if a.Primitive == nil || a.Primitive.LongID == "" || slices.Contains(claimed, a.Operation) {
		return a
	}
	active := l.possiblyActive()
	runs := func(id string) bool {
		return slices.ContainsFunc(active, func(r *history.Resource) bool { return r.ID == id })
	}
	if runs(a.Primitive.ID) || !runs(a.Primitive.LongID) {
		return a
	}
	renamed, primitive := *a, *a.Primitive
	primitive.ID, renamed.Primitive = primitive.LongID, &primitive
	return &renamed
}

// copyIdentity copies the meta-attributes that tell an agent which instance of which kind of clone it manages, and on
// which node. The agent of a promotable clone typically rejects a call without them, and may then report a successful stop.
func copyIdentity(to, from map[string]string) {
	for _, name := range []string{
		"clone", "clone-max", "clone-node-max", "globally-unique", "notify", "promoted-max", "promoted-node-max", "master-max",
		"master-node-max", "on-node", "on-node-uuid", "physical-host", "container-attribute-target",
	} {
		if value, ok := from[metaParam(name)]; ok {
			to[metaParam(name)] = value
		}
	}
}

// addressInstance adjusts a stop, demotion or notification to use the agent and parameters with which the resource
// instance was started. The configuration might have changed after the start, and an agent that got the new
// parameters might not find the running instance. A probe is adjusted by [history.Node.PrepareProbe] instead. All
// other operations are returned unchanged.
func (l *machine) addressInstance(op lrmd.Op) lrmd.Op {
	i, known := l.history.Instance(op.Resource)
	if arrival, ok := l.history.Arrival(op.Resource); ok && !known {
		i, known = arrival, true // A migration to this node has the same effect as a start.
	}
	switch {
	case !known:
		return op
	case op.Action == "stop":
		return i.Apply(op)
	case op.Action == "monitor" && op.Interval == 0:
		return l.history.PrepareProbe(op)
	case op.Action != "demote" && op.Action != "notify":
		return op
	}
	addressed := i.Apply(op)
	if maps.Equal(addressed.Params, op.Params) {
		return addressed
	}
	own := l.operationParams(op)
	maps.DeleteFunc(addressed.Params, func(_, value string) bool { return secret.IsPlaceholder(value) })
	for name, value := range op.Params {
		// If a parameter referred to a secret when the resource was started, use the
		// parameter's currently configured value instead. The old secret might have been
		// deleted since, and a missing secret makes every operation except a stop fail.
		if _, isOwn := own[name]; isOwn || secret.IsPlaceholder(i.Params[name]) {
			addressed.Params[name] = value
		}
	}
	return addressed
}

// asSeenFromTarget returns a migration to this machine with the parameters that the resource will have here. A rule can
// give the source other values.
func (l *machine) asSeenFromTarget(migrateTo lrmd.Op, source string) lrmd.Op {
	if len(slices.Collect(document.All(document.Section(l.Root, "resources"), "rule"))) == 0 {
		return migrateTo
	}
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall})
	if err != nil {
		return migrateTo
	}
	r := findConfigured(c, migrateTo.Resource)
	if r == nil {
		return migrateTo
	}
	there, here := c.Params(r, c.FindNode(source)), c.Params(r, c.FindNode(l.name))
	migrateTo.Params = maps.Clone(migrateTo.Params)
	for name := range there {
		if _, isSet := here[name]; !isSet {
			delete(migrateTo.Params, name)
		}
	}
	for name, value := range here {
		if other, isSet := there[name]; !isSet || other != value {
			migrateTo.Params[name] = value
		}
	}
	return migrateTo
}

// operationParams returns the parameters that are configured on a one-shot operation rather than on its resource.
func (l *machine) operationParams(op lrmd.Op) map[string]string {
	if l.Root == nil {
		return nil
	}
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
	if err != nil {
		return nil
	}
	r := c.FindResource(status.StripInstance(op.Resource), status.MatchBasename)
	if r == nil {
		return nil
	}
	return c.OpParams(r.Operation(op.Action, 0, true), c.FindNode(l.name))
}

// metaParam returns the name of the parameter that passes a meta-attribute to an agent.
func metaParam(name string) string { return "CRM_meta_" + strings.ReplaceAll(name, "-", "_") }
