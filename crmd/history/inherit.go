// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

// ContinueAfter makes the sequence numbers of new records higher than those in the given <lrm_resource> element, which
// may be nil. This is needed because the CIB still holds the numbers that an earlier controller assigned.
func (r *Resource) ContinueAfter(recorded *etree.Element) {
	for e := range document.Children(recorded, "lrm_rsc_op") {
		r.sequenceFloor = max(r.sequenceFloor, sequenceOf(e))
	}
}

// MayBePromoted reports whether the resource may be promoted. Unlike the function [MayBePromoted], it also considers a
// promotion that only a recurring monitor has seen.
func (r *Resource) MayBePromoted() bool {
	last := r.Last()
	return MayBePromoted(last) || status.WasSeenPromotedAfter(last, maps.Values(r.Records))
}

// annotate completes the new records of the result res. It adds information that the scheduler needs, such as the
// sequence number. Call it before the new records replace the old ones.
//
// The argument "erased" is normally nil. It holds the resource's old history if that history was erased and res is the
// first result since the erasure. The argument wasPromoted is the value that [lrmd.Instance.Promoted] had before res
// arrived. That value survives an erasure of the history.
func (r *Resource) annotate(res lrmd.Result, records []*etree.Element, erased *Resource, wasPromoted bool) {
	sequence := r.sequenceFloor
	for _, e := range r.Records { // any order: only the maximum matters
		sequence = max(sequence, sequenceOf(e))
	}
	previous := r.lastRecord()
	wasPromoted = wasPromoted || status.WasSeenPromotedAfter(previous, maps.Values(r.Records))
	recovered := status.RecoveredAfter(previous, r.Records[r.ID+"_last_failure_0"])
	for _, e := range records {
		if recovered != "" && document.ID(e) == r.ID+"_last_0" {
			document.Set(e, status.RecoveredAttr, recovered)
		}
		document.Set(e, status.SequenceAttr, strconv.Itoa(sequence+1))
		status.BindAnnotations(e)
		// Set the role attribute to "" explicitly. The CIB merges the new record into the old record, so the old
		// role would remain if the new record merely omitted the attribute.
		if document.Get(r.Records[document.ID(e)], status.RoleAttr) != "" {
			document.Set(e, status.RoleAttr, "")
		}
		if staysPromoted(res, previous, wasPromoted) {
			document.Set(e, status.RoleAttr, status.RolePromoted.String())
		}
		if status.KeepsParameters(res.Op.Action) {
			inheritDigests(e, cmp.Or(r.arrivalAfter(previous), previous, erased.lastRecord()))
		} else if erased.outdatesProbe(res) && document.ID(e) == r.ID+"_last_0" {
			inheritDigests(e, cmp.Or(erased.arrivalAfter(erased.lastRecord()), erased.lastRecord()))
		}
	}
}

// outdatesProbe reports whether the record of a probe must carry the parameter digests of the
// earlier start operation. The argument is the probe's result. The receiver is the history
// that the resource had before a refresh erased it, and may be nil.
//
// The digests are needed if the probe found the service running, and the service might have been started with other
// parameters than those of the probe. The scheduler would otherwise miss the parameter change. This rule does not apply
// to an unmanaged resource, because an administrator could have restarted it with the new parameters.
func (r *Resource) outdatesProbe(res lrmd.Result) bool {
	isProbe := res.Op.Action == "monitor" && res.Op.Interval == 0
	if r == nil || !r.managed || !isProbe || !res.ShowsActive() {
		return false
	}
	// The last record might already carry the digests from the start operation. In that case, always copy those
	// digests to the probe's record, because they might show that a restart is needed.
	return status.StartedWith(r.lastRecord()) != nil || !maps.Equal(r.Started, InstanceParams(res.Op.Params))
}

// lastRecord returns the record RSC_last_0. It returns nil if there is none, or if r is nil.
func (r *Resource) lastRecord() *etree.Element {
	if r == nil {
		return nil
	}
	return r.Records[r.ID+"_last_0"]
}

// arrivalAfter returns the resource's migrate_from record if that record is newer than the given record. Otherwise
// it returns nil.
func (r *Resource) arrivalAfter(record *etree.Element) *etree.Element {
	if arrival := r.Records[OpKey(r.ID, "migrate_from", 0)]; sequenceOf(arrival) > sequenceOf(record) {
		return arrival
	}
	return nil
}

func sequenceOf(record *etree.Element) int {
	n, _ := strconv.Atoi(document.Get(record, status.SequenceAttr)) // A missing record or number counts as the earliest.
	return n
}

// staysPromoted reports whether the new record for the result res must be marked as promoted. The new record replaces
// the previous record. The mark is needed if the instance might be promoted but res does not show the role, because the
// role would otherwise be lost with the previous record. The argument wasPromoted is true if the instance was promoted
// before res. That argument matters when the previous record does not show the role, for example because the history
// was erased.
func staysPromoted(res lrmd.Result, previous *etree.Element, wasPromoted bool) bool {
	switch res.Op.Action {
	case "start", "promote", "demote", "notify", "migrate_to", "migrate_from":
		return false
	case "stop":
		return (wasPromoted || MayBePromoted(previous)) && (res.Status != lrmd.StatusDone || res.ExitCode != outcome.OK)
	case "monitor":
		return res.Op.Interval == 0 && isInconclusive(res) && wasPromoted
	}
	return wasPromoted || MayBePromoted(previous)
}

// isInconclusive reports whether a probe has ended without showing whether the resource is running, promoted or
// stopped.
func isInconclusive(probe lrmd.Result) bool {
	return probe.Status != lrmd.StatusPending && !probe.ShowsActive() && !slices.Contains(stoppedExitCodes, probe.ExitCode)
}

// WouldInherit reports whether a new record must replace the stored record instead of being merged into it. A
// merge keeps each stored attribute that the new record lacks, and some of those stale attributes would change the
// meaning of the new record. For example, a stale restart digest never matches the new parameters, so the
// scheduler would restart the resource again and again. The stored record may be nil.
func WouldInherit(record, stored *etree.Element) bool {
	inherits := func(name string) bool { return document.Get(record, name) == "" && document.Get(stored, name) != "" }
	task := document.Get(record, "operation")
	setsParams := task == "start" || task == "monitor" || task == "migrate_from"
	return inherits(status.KnownActive) || task == "monitor" && inherits(status.StartedPrefix+"operation") ||
		setsParams && !IsPending(record) && inherits("op-restart-digest")
}

// inheritDigests copies the parameter digests from the start operation into the record that replaces
// it. Without the digests, the scheduler would miss a parameter change.
func inheritDigests(e, previous *etree.Element) {
	started := status.StartedWith(previous)
	if started == nil && slices.Contains([]string{"start", "monitor", "migrate_from"}, document.Get(previous, "operation")) {
		started = previous
	}
	for _, name := range status.StartedAttrs {
		document.Set(e, status.StartedPrefix+name, document.Get(started, name))
	}
}
