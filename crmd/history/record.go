// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/opdigest"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// Unknown is the exit code of an operation that has no result yet.
const Unknown = outcome.NoExitCode

// Origin is the crm-debug-origin of a record.
type Origin string

// These values of crm-debug-origin are the same as in Pacemaker. A join or a refresh can rewrite the record of an
// old failure. The origin lets the DC recognize such a record, so that each failure is counted only once.
const (
	OriginUpdate  Origin = "do_update_resource"
	OriginRefresh Origin = "build_active_RAs"
	OriginTimeout Origin = "cib_action_update"
)

// Pending returns a placeholder result for an operation that is about to run.
func Pending(op lrmd.Op, now time.Time) lrmd.Result {
	return lrmd.Result{Op: op, CallID: -1, ExitCode: Unknown, Status: lrmd.StatusPending, Started: now}
}

// Failed reports whether a result is a failure for an action that expected the exit code
// targetRC.
func Failed(res lrmd.Result, targetRC int) bool {
	switch res.Status {
	case lrmd.StatusPending, lrmd.StatusCancelled:
		return false
	case lrmd.StatusDone:
		return int(res.ExitCode) != targetRC
	}
	return true
}

// IsFailure reports whether a record describes a failure that a cleanup should remove. It returns true for a
// resource's last_failure record. It also returns true for the record of a failed migration, because migration
// failures are not copied to the last_failure record.
func IsFailure(record *etree.Element) bool {
	if strings.HasPrefix(document.Get(record, "operation"), "migrate_") {
		return document.Get(record, "rc-code") != "0" && document.Get(record, "op-status") != "-1"
	}
	return strings.HasSuffix(document.ID(record), "_last_failure_0")
}

// Records builds the lrm_rsc_op elements for a result. It builds two elements for a failed one-shot operation other
// than a migration, and one element for any other result.
func Records(res lrmd.Result, node string, origin Origin, meta *Metadata) []*etree.Element {
	op := res.Op
	targetRC := 0
	if key, err := graph.ParseKey(op.UserData); err == nil {
		targetRC = key.TargetRC
	}
	task := recordedTask(res)
	if task == "notify" && res.Status != lrmd.StatusPending {
		// The result of a notification is always recorded as success.
		res.ExitCode, res.Status, res.ExitReason = lrmd.ExitCode(0), lrmd.StatusDone, ""
	}
	opKey := OpKey(op.Resource, task, op.Interval)
	reason := ""
	var ids []string
	switch {
	case task == "notify":
		ids = []string{graph.NotifyKey(op.Resource, op.Params["CRM_meta_notify_type"], op.Params["CRM_meta_notify_operation"])}
	case op.Action == "migrate_to" || op.Action == "migrate_from":
		ids = []string{opKey}
		reason = res.ExitReason
	case Failed(res, targetRC):
		reason = res.ExitReason
		ids = []string{op.Resource + "_last_failure_0"}
		if op.Interval == 0 {
			ids = append(ids, op.Resource+"_last_0")
		}
	case op.Interval > 0:
		ids = []string{opKey}
	default:
		ids = []string{op.Resource + "_last_0"}
	}
	var list []*etree.Element
	for _, id := range ids {
		list = append(list, record(id, opKey, task, reason, node, origin, res, meta))
	}
	return list
}

// recordedTask returns the operation name to write in the record. The name differs from the action only for a
// reload. If the agent completed the reload, the reload is recorded as a start with the new parameters. Otherwise
// the reload is recorded as a monitor.
//
// The exception is a reload that failed with "not installed" or "invalid parameter". It is recorded as a failed start,
// because the scheduler would read a monitor with that result as "stopped".
func recordedTask(res lrmd.Result) string {
	switch {
	case !res.Op.IsReload():
		return res.Op.Action
	case res.Status == lrmd.StatusDone, res.ExitCode == outcome.NotInstalled, res.ExitCode == outcome.InvalidParam:
		return "start"
	}
	return "monitor"
}

func record(id, key, task, reason, node string, origin Origin, res lrmd.Result, meta *Metadata) *etree.Element {
	op := res.Op
	feature := op.Params["crm_feature_set"]
	if feature == "" {
		feature = FeatureSet
	}
	e := document.New("lrm_rsc_op",
		"id", id, "operation_key", key, "operation", task, "crm-debug-origin", string(origin),
		"crm_feature_set", feature, "transition-key", op.UserData, "transition-magic", Magic(res),
		"exit-reason", reason, "on_node", node,
		"call-id", strconv.Itoa(res.CallID), "rc-code", strconv.Itoa(int(res.ExitCode)),
		"op-status", strconv.Itoa(int(res.Status)),
		"interval", strconv.FormatInt(op.Interval.Milliseconds(), 10))
	if !res.Started.IsZero() || !res.Ended.IsZero() {
		at := res.Started
		if at.IsZero() || (op.Interval > 0 && !res.Ended.IsZero()) {
			at = res.Ended
		}
		document.Set(e, "last-rc-change", strconv.FormatInt(at.Unix(), 10))
		document.Set(e, "exec-time", strconv.FormatInt(res.Ran.Milliseconds(), 10))
		document.Set(e, "queue-time", strconv.FormatInt(res.Queued.Milliseconds(), 10))
	}
	if op.Action == "migrate_to" || op.Action == "migrate_from" {
		document.Set(e, "migrate_source", op.Params["CRM_meta_migrate_source"])
		document.Set(e, "migrate_target", op.Params["CRM_meta_migrate_target"])
	}
	if toKey := op.Params[MigrateToKeyParam]; toKey != "" && op.Action == "migrate_from" {
		status.SetMigrateToKey(e, toKey)
	}
	if key := op.Params[TargetLastKeyParam]; key != "" && op.Action == "migrate_to" {
		status.SetTargetLastKey(e, key)
	}
	if ms := op.Params[status.StopTimeoutParam]; ms != "" {
		document.Set(e, status.StopTimeoutAttr, ms)
	}
	status.SetPrerequisites(e, op.Params[status.PrerequisitesParam])
	setDigests(e, op, meta)
	return e
}

// Magic returns the transition-magic attribute of a result, in the form STATUS:RC;KEY.
func Magic(res lrmd.Result) string {
	return strconv.Itoa(int(res.Status)) + ":" + strconv.Itoa(int(res.ExitCode)) + ";" + res.Op.UserData
}

func setDigests(e *etree.Element, op lrmd.Op, meta *Metadata) {
	document.Set(e, "op-digest", opdigest.All(op.Params))
	if meta == nil || !needsMetadata(op.Action) {
		return
	}
	if meta.Reloads && op.Interval == 0 {
		document.Set(e, "op-force-restart", spacedList(meta.Restart))
		document.Set(e, "op-restart-digest", opdigest.Only(op.Params, meta.Restart))
	}
	if len(meta.Private) > 0 {
		document.Set(e, "op-secure-params", spacedList(meta.Private))
		document.Set(e, "op-secure-digest", opdigest.Without(op.Params, meta.Private))
	}
}

// spacedList joins names so that each has a space on both sides.
func spacedList(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return "  " + strings.Join(names, " ") + "  "
}

func needsMetadata(action string) bool {
	switch action {
	case "start", "monitor", "promote", "demote", "reload", "reload-agent", "migrate_to", "migrate_from", "notify":
		return true
	}
	return false
}
