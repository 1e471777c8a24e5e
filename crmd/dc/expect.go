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

// What this DC has asked for changes the CIB too. Such a change is no news.

// A removal is a record that an action of this DC removes, or all of a resource's
// where record is "".
type removal struct {
	uuid, resource, record string
	at                     time.Duration
}

// removalSeen is how long after its action a removal is expected at most: the action
// may have no answer.
const removalSeen = time.Minute

// expectRemoval notes what an action removes from the history of a node.
func (d *Controller) expectRemoval(a *graph.Action, key string) {
	n := d.nodeOf(a)
	if n == nil || a.Primitive == nil {
		return
	}
	r := removal{uuid: a.OnNodeUUID, resource: a.Primitive.ID, at: d.Now.Mono}
	switch a.Operation {
	case "lrm_delete", "delete":
	case history.Cancel:
		r.record = a.OperationKey
	default:
		return
	}
	maps.DeleteFunc(d.removals, func(_ string, old removal) bool { return d.Now.Mono-old.at > removalSeen })
	d.removals[key] = r
}

// removed ends what an action explains, once the document shows what it did. The
// next removal of the same record is somebody else's.
func (d *Controller) removed(key string, v cib.Version) {
	if _, known := d.removals[key]; known {
		d.whenSeen(v, func() { delete(d.removals, key) })
	}
}

// expectedRemoval reports whether an action explains that a record is gone.
func (d *Controller) expectedRemoval(uuid string, id view.OpID) bool {
	for _, r := range d.removals {
		if r.uuid == uuid && r.resource == id.Resource && (r.record == "" || r.record == id.Record) && d.Now.Mono-r.at <= removalSeen {
			return true
		}
	}
	return false
}

// setFailure writes an attribute of a failure that has asked for a computation
// itself.
func (d *Controller) setFailure(uuid string, up cib.AttrUpdate) {
	name := uuid + " " + up.Name
	d.failures[name]++
	d.setAttr(up, func(v cib.Version, _ error) {
		d.whenSeen(v, func() {
			if d.failures[name]--; d.failures[name] == 0 {
				delete(d.failures, name)
			}
		})
	})
}

// ownFailure reports whether this DC is writing an attribute of a failure.
func (d *Controller) ownFailure(uuid, name string) bool {
	return (strings.HasPrefix(name, "fail-count-") || strings.HasPrefix(name, "last-failure-")) && d.failures[uuid+" "+name] > 0
}
