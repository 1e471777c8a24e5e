// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/outcome"
)

// An Instance describes a resource that may be active on this node.
type Instance struct {
	Resource string
	// The Agent and Params fields record how the resource was configured when it was started or when a probe found
	// it running. A stop must use the same values. Both fields are zero if the executor suspects that the resource
	// is active but does not know its configuration.
	Agent  Agent
	Params map[string]string // without meta-attributes
	// Failed is set if a probe or a stop has failed since the resource was last started or found running. If the
	// resource has never been started or found running, the field is set if any probe or stop has failed.
	Failed bool
	// Disowned is set if the cluster has stopped tracking the resource but has left it running (see [Instances.Disown]). The
	// resource then no longer counts as active. Its parameters are still kept, because a stop or demotion that the
	// cluster requested earlier might need them.
	Disowned bool
	// Promoted is set if the resource might be in the promoted role. The field is set when a promotion ends, even
	// if the promotion failed. It is cleared when an operation shows that the resource is unpromoted or stopped.
	Promoted bool `json:",omitempty"`
}

// keepsParams names the meta-attribute that [Op.KeepingParams] sets.
const keepsParams = "CRM_meta_keeps_parameters"

// KeepingParams returns a copy of a probe that keeps the parameters in the resource's [Instance] if it can. A probe that
// finds a service does not prove that the service is using the probe's parameters. The executor therefore repeats such a
// probe with the recorded parameters, and reports the second result if both agree. The scheduler then sees that the
// parameters have changed, and restarts the resource.
func (op Op) KeepingParams() Op {
	params := map[string]string{keepsParams: "true"}
	maps.Copy(params, op.Params)
	op.Params = params
	return op
}

// KeepsParams reports whether op was returned by [Op.KeepingParams].
func (op Op) KeepsParams() bool { return op.Params[keepsParams] != "" }

// Known reports whether the instance's agent and parameters are known.
func (i Instance) Known() bool { return i.Agent != Agent{} }

// Apply returns op with the instance's agent and parameters. The meta-attributes of op are kept.
//
// In a globally unique clone, a resource's name has the form ID:NUMBER. For such a resource, Apply also sets the
// meta-attributes that pass the instance number to the agent. The agent needs that number even after the clone instance
// has been removed from the configuration.
func (i Instance) Apply(op Op) Op {
	params := map[string]string{}
	maps.Copy(params, i.Params)
	for k, v := range op.Params {
		if isMeta(k) {
			params[k] = v
		}
	}
	if _, number, unique := strings.Cut(op.Resource, ":"); unique {
		params["CRM_meta_clone"], params["CRM_meta_globally_unique"] = number, "true"
	}
	op.Agent, op.Params = i.Agent, params
	return op
}

// Instances maps the name of each resource that may be active on a node to its [Instance]. Unlike the
// operation history, this record cannot be erased by a user. An entry is removed only when a result shows
// that the resource is stopped.
type Instances map[string]Instance

// Disown marks the instance of a resource as disowned, if there is one.
func (m Instances) Disown(resource string) {
	if i, ok := m[resource]; ok {
		i.Disowned = true
		m[resource] = i
	}
}

// For returns the [Instance] that is recorded for the resource of op, or a zero Instance if none is recorded. It also
// returns a zero Instance if op is a monitor and the cluster has stopped tracking the recorded resource (see
// [Instances.Disown]). Such a monitor belongs to a new resource that merely reuses the name.
func (m Instances) For(op Op) Instance {
	if i := m[op.Resource]; !i.Disowned || op.Action != "monitor" {
		return i
	}
	return Instance{}
}

// Observe updates m with the result of an operation. A resource is recorded as possibly active as soon as
// its start is pending.
func (m Instances) Observe(res Result) {
	op := res.Op
	done, i := res.Status == StatusDone, m.For(op)
	switch {
	case op.Interval > 0, op.Action == "notify", res.Status == StatusCancelled:
	case res.ShowsActive():
		m[op.Resource] = Instance{Resource: op.Resource, Agent: op.Agent, Params: InstanceParams(op.Params)}
	case res.Status == StatusPending:
	case showsStopped(res):
		delete(m, op.Resource)
	default:
		i.Resource = op.Resource
		if op.Action == "stop" && !res.Lost || op.Action == "monitor" && (done || !i.Known() && !res.Lost) {
			i.Failed = true
		}
		m[op.Resource] = i
	}
	if after, ok := m[op.Resource]; ok && op.Interval == 0 && res.Status != StatusCancelled {
		after.Promoted = res.leavesPromoted(i.Promoted)
		m[op.Resource] = after
	}
}

// leavesPromoted reports whether a resource might be in the promoted role after a one-shot operation with the result
// res. The boolean argument is true if the resource might have been in that role before the operation.
func (res Result) leavesPromoted(before bool) bool {
	if res.Status == StatusPending {
		return before
	}
	switch res.Op.Action {
	case "promote":
		return true
	case "demote":
		return res.Status != StatusDone || !res.ExitCode.EndsPromotion()
	case "start", "migrate_from":
		return false
	case "monitor":
		if res.ShowsActive() {
			return res.ExitCode.ShowsPromoted()
		}
	}
	return before
}

// ShowsActive reports whether this result means that the resource might be running with the operation's
// parameters.
func (res Result) ShowsActive() bool {
	done := res.Status == StatusDone
	switch res.Op.Action {
	case "start", "migrate_from":
		return res.Status == StatusPending || !res.isRefusal()
	case "reload", "reload-agent":
		return done && res.ExitCode == outcome.OK
	case "monitor":
		return done && res.ExitCode.ShowsRunning()
	}
	return false
}

// isRefusal reports whether the exit code means that the agent refused to act and therefore changed nothing. An
// agent refuses if the parameters are invalid, or if the action cannot be performed on this node.
func (res Result) isRefusal() bool {
	return slices.Contains([]ExitCode{
		outcome.InvalidParam, outcome.Unimplemented, outcome.InsufficientPriv, outcome.NotInstalled, outcome.NotConfigured,
	}, res.ExitCode)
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

// LongestRun returns how long to wait for the result of a one-shot operation, excluding any time that the operation
// spends in the queue. For a stop or demotion, it allows twice the timeout, because the executor might run the agent
// twice. That happens if the executor has restarted during the operation, or has killed leftover processes.
func (op Op) LongestRun() time.Duration {
	if op.Action == "stop" || op.Action == "demote" {
		return op.StartDelay + 2*op.Timeout
	}
	return op.StartDelay + op.Timeout
}

// ShowsState reports whether the operation's result can take the place of a probe. The result of a
// reload cannot, because it does not show whether the resource is promoted.
func (op Op) ShowsState() bool { return op.Interval == 0 && op.Action != "notify" && !op.IsReload() }

// Suspect records that the named resources may be active.
func (m Instances) Suspect(names ...string) {
	for _, name := range names {
		if _, ok := m[name]; !ok {
			m[name] = Instance{Resource: name}
		}
	}
}

// Merge adds instances to m, replacing any entries for the same resources. However, an instance whose agent and
// parameters are unknown never replaces an entry in which they are known.
func (m Instances) Merge(list ...Instance) {
	for _, i := range list {
		if i.Known() || !m[i.Resource].Known() {
			i.Promoted = i.Promoted || !i.Known() && m[i.Resource].Promoted // An entry without an agent does not show the role.
			m[i.Resource] = i
		}
	}
}

// List returns the instances, sorted by resource name.
func (m Instances) List() []Instance {
	return slices.SortedFunc(maps.Values(m), func(a, b Instance) int { return strings.Compare(a.Resource, b.Resource) })
}

// Strays returns the sorted names of the resources in m whose current state is unknown. A resource's state is
// unknown if none of the given results shows whether the resource is running. Resources that the cluster has
// stopped tracking (see [Instances.Disown]) are omitted.
func (m Instances) Strays(results []Result) []string {
	strays := maps.Clone(m)
	maps.DeleteFunc(strays, func(_ string, i Instance) bool { return i.Disowned })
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
