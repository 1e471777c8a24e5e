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
	// Disowned is set if the cluster has stopped tracking the resource but has left it running (see [Disowner]). The
	// resource then no longer counts as active. Its parameters are still kept, because a stop or demotion that the
	// cluster requested earlier might need them.
	Disowned bool
	// The Reloaded field holds the parameters of the last reload. The field is nil if no
	// reload has run, and an empty map if the reload had no parameters.
	//
	// A later stop or demotion can have different parameters than the reload. The parameters can differ if the reload
	// failed, or if the stop was requested before the reload ended. The stop or demotion must then run twice: once with
	// its own parameters and once with the parameters of the reload.
	Reloaded map[string]string `json:",omitzero"`
	// The Probed field holds the parameters of the last probe. The field is set only if the service might be using
	// either the probe's parameters or the parameters in the Params field. See [Op.PreferringRecordedParams]. A stop or
	// demotion must then run twice, once with each set of parameters. The field is nil if there was no such probe, and
	// an empty map if the probe had no parameters.
	Probed map[string]string `json:",omitzero"`
	// Promoted is set if the resource might be in the promoted role. The field is set when a promotion ends, even
	// if the promotion failed. It is cleared when an operation shows that the resource is unpromoted or stopped.
	Promoted bool `json:",omitempty"`
}

// keepsParams names the meta-attribute that [Op.KeepingParams] sets.
const keepsParams = "CRM_meta_keeps_parameters"

// KeepingParams sets a flag in a copy of op and returns the copy. The operation must be a probe. The flag tells the
// executor to keep the parameters that are recorded in the resource's [Instance], instead of replacing them with the
// probe's parameters. If the probe finds the service running, the reported result also carries the recorded parameters.
//
// The flag exists because a successful probe does not prove that the service is using the probe's parameters. Use this
// method only if the service has certainly not been restarted since its parameters were recorded.
func (op Op) KeepingParams() Op { return op.withFlag(keepsParams) }

// prefersRecorded names the meta-attribute that [Op.PreferringRecordedParams] sets.
const prefersRecorded = "CRM_meta_prefers_recorded_parameters"

// PreferringRecordedParams sets a flag in a copy of op and returns the copy. The operation must be a probe. Normally
// the executor does not repeat a probe that finds the service running. The flag tells the executor to run the probe a
// second time in that case too. The first run uses the probe's own parameters. The second run uses the parameters that
// are recorded in the resource's [Instance]. If both runs find the service running, the executor reports the result of
// the second run. The scheduler then sees that the parameters have changed, and restarts the resource. During that
// restart, the stop action runs once with each set of parameters.
//
// Use this method when the service might be using either set of parameters.
func (op Op) PreferringRecordedParams() Op { return op.withFlag(prefersRecorded) }

// PrefersRecordedParams reports whether op was returned by [Op.PreferringRecordedParams].
func (op Op) PrefersRecordedParams() bool { return op.Params[prefersRecorded] != "" }

func (op Op) withFlag(name string) Op {
	params := map[string]string{name: "true"}
	maps.Copy(params, op.Params)
	op.Params = params
	return op
}

// Known reports whether the instance's agent and parameters are known.
func (i Instance) Known() bool { return i.Agent != Agent{} }

// OtherParams returns the parameters for a second run of op, which must be a stop or demotion. A second run is
// needed if the service might be using parameters that differ from those of op. If no second run is needed,
// OtherParams returns nil.
//
// The candidates are the Reloaded field and the Probed field. For a stop that a controller has requested, the Params
// field is a third candidate, unless the instance has failed or is disowned. A controller normally sends the values of
// Params itself, but the executor does not rely on that, because other values could miss the service. Clients other than
// controllers do not set CRM_meta_on_node, and may choose their parameters freely. An operation is repeated only once,
// so OtherParams returns the first candidate that differs from the parameters of op.
func (i Instance) OtherParams(op Op) map[string]string {
	candidates := []map[string]string{i.Reloaded, i.Probed}
	if op.Action == "stop" && op.Params["CRM_meta_on_node"] != "" && !i.Disowned && !i.Failed {
		candidates = append(candidates, i.Params)
	}
	for _, params := range candidates {
		if params != nil && !maps.Equal(params, InstanceParams(op.Params)) {
			return params
		}
	}
	return nil
}

// IsKeptBy reports whether the instance keeps its recorded parameters after a result that has different parameters. All
// of the following must be true:
//   - The result is from a probe that was marked with [Op.KeepingParams].
//   - The probe used the instance's agent and found the service running.
//   - The instance has not failed.
func (i Instance) IsKeptBy(res Result) bool {
	return res.ShowsActive() && res.Op.Params[keepsParams] != "" && i.Agent == res.Op.Agent && !i.Failed
}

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
// [Disowner]). Such a monitor belongs to a new resource that merely reuses the name.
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
	case i.IsKeptBy(res):
	case res.ShowsActive():
		found := Instance{Resource: op.Resource, Agent: op.Agent, Params: InstanceParams(op.Params), Reloaded: i.reloadedAfter(op)}
		if op.PrefersRecordedParams() {
			found.Probed = i.Probed
		}
		m[op.Resource] = found
	case res.Status == StatusPending:
	case showsStopped(res):
		delete(m, op.Resource)
	default:
		i.Resource = op.Resource
		if op.IsReload() && i.Agent == op.Agent && !res.isRefusal() {
			i.Reloaded = InstanceParams(op.Params)
		}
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

// reloadedAfter returns the new value of the Reloaded field. It is called when the result of op shows that the resource
// is active. If op is a probe, the field keeps the parameters of an earlier failed reload. That reload might have
// applied its parameters, and a probe cannot rule this out.
func (i Instance) reloadedAfter(op Op) map[string]string {
	switch {
	case op.IsReload():
		return InstanceParams(op.Params)
	case op.Action == "monitor" && op.Agent == i.Agent && !maps.Equal(i.Reloaded, i.Params):
		return i.Reloaded
	}
	return nil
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
// twice. The agent runs twice in three cases: the executor has restarted during the operation, the executor has killed
// leftover processes, or the operation must be repeated with other parameters (see [Instance.OtherParams]).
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
// stopped tracking (see [Disowner]) are omitted.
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
