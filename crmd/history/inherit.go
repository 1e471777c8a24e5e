// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"strconv"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

// ContinueAfter makes the sequence numbers of new records exceed those in an <lrm_resource>
// element, which may be nil. The CIB still holds the numbers that an earlier controller assigned.
func (r *Resource) ContinueAfter(recorded *etree.Element) {
	for e := range document.Children(recorded, "lrm_rsc_op") {
		n, _ := strconv.Atoi(document.Get(e, status.SequenceAttr))
		r.sequenceFloor = max(r.sequenceFloor, n)
	}
}

// annotate adds the sequence number and other facts that the scheduler needs to new
// records. It must be called before they replace the old records.
func (r *Resource) annotate(res lrmd.Result, records []*etree.Element) {
	sequence := r.sequenceFloor
	for _, e := range r.Records { // any order: only the maximum matters
		n, _ := strconv.Atoi(document.Get(e, status.SequenceAttr))
		sequence = max(sequence, n)
	}
	previous := r.Records[r.ID+"_last_0"]
	for _, e := range records {
		document.Set(e, status.SequenceAttr, strconv.Itoa(sequence+1))
		status.BindAnnotations(e)
		// The CIB merges a record into the one that it replaces, so a value that no longer
		// applies has to be overwritten.
		if document.Get(r.Records[document.ID(e)], status.RoleAttr) != "" {
			document.Set(e, status.RoleAttr, "")
		}
		switch res.Op.Action {
		case "promote", "demote":
			inheritDigests(e, previous)
		case "reload", "reload-agent":
			if leftPromoted(previous) {
				document.Set(e, status.RoleAttr, status.RolePromoted.String())
			}
		}
	}
}

// inheritDigests copies the digests of the instance's start into the record of a promotion
// or demotion. Without them, the scheduler would miss a parameter change.
func inheritDigests(e, previous *etree.Element) {
	var started *etree.Element
	switch document.Get(previous, "operation") {
	case "promote", "demote":
		started = status.StartedWith(previous)
	case "start", "monitor":
		started = previous
	}
	for _, name := range status.StartedAttrs {
		document.Set(e, status.StartedPrefix+name, document.Get(started, name))
	}
}

// leftPromoted reports whether a record says that its instance is promoted.
func leftPromoted(e *etree.Element) bool {
	return document.Get(e, "operation") == "promote" ||
		document.Get(e, "rc-code") == strconv.Itoa(int(outcome.RunningPromoted)) ||
		status.Annotation(e, status.RoleAttr) == status.RolePromoted.String()
}
