// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"maps"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/transition/graph"
)

// This file tracks the CIB changes that are caused by the DC itself. Such changes must not trigger a scheduler run.

// A removal identifies operation records that will be deleted by one of this DC's actions. If the field "record" is
// empty, the removal covers all records of the resource.
type removal struct {
	uuid, resource, record string
	at                     time.Duration
}

// removalTimeout is how long the DC waits for a history deletion that it has requested. A limit is needed because the
// node may never answer the request.
const removalTimeout = time.Minute

// expectRemoval records that an action will delete operation history from a node, so that the DC
// does not treat the deletion as an unexpected change.
func (t *transitions) expectRemoval(a *graph.Action, key string) {
	n := nodeOf(t.Cluster, a)
	if n == nil || a.Primitive == nil {
		return
	}
	r := removal{uuid: a.OnNodeUUID, resource: a.Primitive.ID, at: t.Now.Mono}
	switch a.Operation {
	case "lrm_delete", "delete":
	case history.Cancel:
		r.record = a.OperationKey
	default:
		return
	}
	maps.DeleteFunc(t.removals, func(_ string, old removal) bool { return t.Now.Mono-old.at > removalTimeout })
	t.removals[key] = r
}

// endRemoval stops expecting the deletion of an operation record (see expectRemoval). It is called as soon as the CIB
// shows the deletion. If the same record is deleted again later, the DC treats the second deletion as unexpected.
func (t *transitions) endRemoval(key string, v cib.Version) {
	if _, known := t.removals[key]; known {
		t.writer.whenSeen(v, func() { delete(t.removals, key) })
	}
}

// isExpectedRemoval reports whether one of this DC's actions caused the deletion of an operation
// record.
func (t *transitions) isExpectedRemoval(uuid string, id view.OpID) bool {
	for _, r := range t.removals {
		if r.uuid == uuid && r.resource == id.Resource && (r.record == "" || r.record == id.Record) &&
			t.Now.Mono-r.at <= removalTimeout {
			return true
		}
	}
	return false
}

// setFailure writes a node attribute that describes a resource failure, such as a fail count. The
// write does not trigger a scheduler run, because the failure has already triggered one.
func (t *transitions) setFailure(uuid string, up cib.AttrUpdate) {
	name := uuid + " " + up.Name
	t.failures[name]++
	t.writer.setAttr(up, func(v cib.Version, _ error) {
		t.writer.whenSeen(v, func() {
			if t.failures[name]--; t.failures[name] == 0 {
				delete(t.failures, name)
			}
		})
	})
}

// isWritingFailure reports whether this DC is writing the given failure attribute.
func (t *transitions) isWritingFailure(uuid, name string) bool {
	return (strings.HasPrefix(name, "fail-count-") || strings.HasPrefix(name, "last-failure-")) && t.failures[uuid+" "+name] > 0
}
