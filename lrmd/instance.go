// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/outcome"
)

// An Instance describes a resource that may be active on this node.
type Instance struct {
	Resource string
	// The Agent and Params fields record how the resource was configured when it was started or found
	// running. A stop must use the same values. Both are zero if the resource is only suspected to be
	// active.
	Agent  Agent
	Params map[string]string // without meta-attributes
	// Failed is set if a probe or a stop has failed since the resource was started or
	// found running.
	Failed bool
}

// Known reports whether the instance's agent and parameters are known.
func (i Instance) Known() bool { return i.Agent != Agent{} }

// Apply returns op with the instance's agent and parameters. Only the meta-attributes come from op.
func (i Instance) Apply(op Op) Op {
	params := map[string]string{}
	maps.Copy(params, i.Params)
	for k, v := range op.Params {
		if isMeta(k) {
			params[k] = v
		}
	}
	op.Agent, op.Params = i.Agent, params
	return op
}

// Instances maps the name of each resource that may be active on a node to its [Instance]. Unlike the
// operation history, this record cannot be erased by a user. An entry is removed only when a result shows
// that the resource is stopped. A probe that carries [ReleasedParam] ignores the existing entry.
type Instances map[string]Instance

// ReleasedParam is a meta-attribute that the controller sets on a probe when a new resource reuses the name
// of an earlier one. It tells the executor to ignore the instance recorded under that name, because the
// cluster no longer manages the earlier resource.
const ReleasedParam = "CRM_meta_released"

// For returns the recorded instance of the operation's resource. It returns the zero instance if there is
// none, or if the operation is a monitor that carries [ReleasedParam].
func (m Instances) For(op Op) Instance {
	if op.Action == "monitor" && op.Params[ReleasedParam] != "" {
		return Instance{}
	}
	return m[op.Resource]
}

// Observe updates m with the result of an operation. A resource is recorded as possibly active as soon as
// its start is pending.
func (m Instances) Observe(res Result) {
	op := res.Op
	done := res.Status == StatusDone
	switch {
	case op.Interval > 0, op.Action == "notify", res.Status == StatusCancelled:
	case res.ShowsActive():
		m[op.Resource] = Instance{Resource: op.Resource, Agent: op.Agent, Params: InstanceParams(op.Params)}
	case res.Status == StatusPending:
	case showsStopped(res):
		delete(m, op.Resource)
	default:
		i := m.For(op)
		i.Resource = op.Resource
		if i.Known() && (op.Action == "stop" && !res.Lost || op.Action == "monitor" && done) {
			i.Failed = true
		}
		m[op.Resource] = i
	}
}

// ShowsActive reports whether this result means that the resource may be running, and with the same
// parameters that the operation had.
func (res Result) ShowsActive() bool {
	done := res.Status == StatusDone
	switch res.Op.Action {
	case "start", "migrate_from":
		// These exit codes mean that the agent started nothing, because it found the parameters or this
		// node unsuitable.
		unsuitable := []ExitCode{
			outcome.InvalidParam, outcome.Unimplemented, outcome.InsufficientPriv, outcome.NotInstalled, outcome.NotConfigured,
		}
		return res.Status == StatusPending || !slices.Contains(unsuitable, res.ExitCode)
	case "reload", "reload-agent":
		return done && res.ExitCode == outcome.OK
	case "monitor":
		running := []ExitCode{outcome.OK, outcome.RunningPromoted, outcome.FailedPromoted, outcome.Degraded, outcome.DegradedPromoted}
		return done && slices.Contains(running, res.ExitCode)
	}
	return false
}

func showsStopped(res Result) bool {
	switch res.Op.Action {
	case "stop":
		return res.Status == StatusDone && res.ExitCode == outcome.OK
	case "monitor":
		return res.ExitCode == outcome.NotRunning || res.ExitCode == outcome.NotInstalled
	}
	return false
}

// IsReload reports whether the operation applies new parameters to a running resource.
func (op Op) IsReload() bool { return op.Action == "reload" || op.Action == "reload-agent" }

// ShowsState reports whether the operation's result can take the place of a probe. The result of a
// reload cannot, because it does not show whether the resource is promoted.
func (op Op) ShowsState() bool { return op.Interval == 0 && op.Action != "notify" && !op.IsReload() }

// Suspect records that the named resources may be active.
func (m Instances) Suspect(names ...string) {
	for _, name := range names {
		m.Merge(Instance{Resource: name})
	}
}

// Merge adds instances to m. An existing entry is replaced only by an instance whose agent and
// parameters are known.
func (m Instances) Merge(list ...Instance) {
	for _, i := range list {
		if _, ok := m[i.Resource]; !ok || i.Known() {
			m[i.Resource] = i
		}
	}
}

// List returns the instances, sorted by resource name.
func (m Instances) List() []Instance {
	return slices.SortedFunc(maps.Values(m), func(a, b Instance) int { return strings.Compare(a.Resource, b.Resource) })
}

// Strays returns the sorted names of the resources in m whose state is unknown, because none of the given
// results reveals it.
func (m Instances) Strays(results []Result) []string {
	strays := maps.Clone(m)
	for _, r := range results {
		if r.Op.ShowsState() {
			delete(strays, r.Op.Resource)
		}
	}
	return slices.Sorted(maps.Keys(strays))
}

// InstanceParams returns params without the meta-attributes that the cluster adds.
func InstanceParams(params map[string]string) map[string]string {
	out := map[string]string{}
	for k, v := range params {
		if !isMeta(k) {
			out[k] = v
		}
	}
	return out
}

func isMeta(param string) bool {
	return strings.HasPrefix(param, "CRM_meta_") || param == "crm_feature_set"
}
