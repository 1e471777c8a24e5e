// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// This file prevents late writes of a former DC from taking effect. A write can be late because it waited for a
// CIB daemon that was down, or because two partitions were merging. Such a write could mark a running node as
// fenced, or a stopped node as lost. Each write to the status section is therefore conditional: it applies only
// while dc-uuid names the DC that issued the write. The same holds for node removals and attribute updates.
//
// The write that sets dc-uuid can be late too, and must not displace a DC that is still active. Each DC therefore
// keeps a "stamp" in its node_state, and changes the stamp whenever it wins an election or the ring changes. A new
// DC's write of dc-uuid applies only if the previous DC's stamp has not changed since the write was issued.

// stampAttr is the attribute of a DC's node_state that holds its stamp.
const stampAttr = "dc-stamp"

// stamp returns this DC's present value for stampAttr.
func (s *nodeStates) stamp() string { return fmt.Sprintf("%.8s-%d-%d", s.Boot, s.tenure, s.Ring.Seq) }

// rootWithDC returns an XPath expression that selects the CIB's root only if dc-uuid has the given value.
func rootWithDC(uuid string) string {
	if uuid != xpathSafe(uuid) {
		// The value cannot be quoted in an XPath expression, so no DC can have written it. Select the root
		// unconditionally.
		return "/cib"
	}
	return "/cib[string(@dc-uuid)='" + uuid + "']"
}

// writeIfDC issues a write that applies only while dc-uuid has the given value. The request's XPath must begin
// with "/cib". If dc-uuid has another value, a deletion still reports success, like any deletion whose XPath
// matches nothing.
func (w *writer) writeIfDC(uuid, what string, req cib.Request, then func(cib.Version, error)) {
	// The XPath alone selects the element to change. The request names the status section only to tell the CIB
	// daemon that the change need not be saved to disk.
	req.XPath, req.Section = rootWithDC(uuid)+strings.TrimPrefix(req.XPath, "/cib"), "status"
	w.inFlight[w.emitWrite(req)] = func(v cib.Version, err error) {
		if err != nil {
			w.refused = true
			w.retryLater(what, err)
		}
		if then != nil {
			then(v, err)
		}
	}
}

// claimRole sets dc-uuid to this node. The write has no effect if dc-uuid or the previous DC's stamp has changed in
// the meantime.
func (w *writer) claimRole() {
	former := document.Get(w.Root, "dc-uuid")
	req := cib.Request{Op: cib.OpModify, XPath: "/cib", Data: document.Compact(document.New("cib", "dc-uuid", w.UUID()))}
	if stamp := document.Get(w.NodeState(former), stampAttr); former+stamp == xpathSafe(former+stamp) {
		req.XPath += fmt.Sprintf("[string(status/node_state[@id='%s']/@%s)='%s']", former, stampAttr, stamp)
	}
	w.writeIfDC(former, "dc-uuid", req, nil)
}

// removeEntries deletes the elements that match path, which is an XPath relative to the CIB's root. The deletion
// fails if the CIB names another DC.
func (w *writer) removeEntries(what, path string, then func(cib.Version, error)) {
	w.writeThen(what, cib.Request{Op: cib.OpDelete, XPath: rootWithDC(w.UUID()) + path}, func(v cib.Version, err error) {
		w.checkDeletion(what, v, err, func(err error) { then(v, err) })
	})
}

// checkDeletion checks whether a deletion that was conditional on dc-uuid has taken effect. It calls the callback
// once the local copy of the CIB shows the result. The callback gets an error if the deletion has failed or the CIB
// names another DC.
func (w *writer) checkDeletion(what string, v cib.Version, err error, then func(error)) {
	w.whenSeen(v, func() {
		if err == nil && document.Get(w.Root, "dc-uuid") != w.UUID() {
			err = &cib.Error{Code: cib.CodeNoSuch, Op: cib.OpDelete, Msg: "the CIB lists another node as the DC"}
			w.retryLater(what, err)
		}
		then(err)
	})
}

// setAttr changes a node attribute on behalf of the DC. If dc-uuid names another DC, the CIB refuses the update,
// and the callback gets an error. If the callback is nil, a refused update is retried as long as this node remains
// the DC. Updates that record a resource failure or an incomplete fencing apply regardless of dc-uuid; see
// [recordsIncident].
func (w *writer) setAttr(up cib.AttrUpdate, then func(cib.Version, error)) {
	if !recordsIncident(up) {
		up.IfDC = w.UUID()
	}
	token := w.NextToken()
	w.inFlight[token] = func(v cib.Version, err error) {
		// Answers arrive in the order of the updates, so any refused update of this attribute is older than this one.
		// Do not retry the older update.
		w.forgetRefusedAttr(up)
		switch {
		case view.NoSuch(err):
			err = nil // The node or the attribute to delete does not exist.
		case isFromOtherDC(err):
			w.refused = true
			w.retryLater("attribute "+up.Name, err)
			if then == nil {
				w.refusedAttrs = append(w.refusedAttrs, up)
			}
		case err != nil:
			w.Log(step.Error, "cannot set a node attribute", "node", up.Node, "name", up.Name, "error", err.Error())
		}
		if then != nil {
			then(v, err)
		}
	}
	w.Emit(step.Attr{Token: token, Up: up})
}

// recordsIncident reports whether an attribute update records a resource failure or an incomplete fencing. Such an
// update must apply even if the DC has changed, because the next DC would not know that the update is needed.
func recordsIncident(up cib.AttrUpdate) bool {
	return !up.Delete && (strings.HasPrefix(up.Name, "fail-count-") || strings.HasPrefix(up.Name, "last-failure-") ||
		up.Name == nodes.UnfencedAttr && up.Value == "0")
}

// forgetRefusedAttr cancels the retry of any refused update of the given attribute, so that the retry cannot
// overwrite a newer value.
func (w *writer) forgetRefusedAttr(up cib.AttrUpdate) {
	w.refusedAttrs = slices.DeleteFunc(w.refusedAttrs, func(old cib.AttrUpdate) bool { return old.Node == up.Node && old.Name == up.Name })
}

// repeatAttrs repeats the attribute updates that were refused while the CIB named another DC.
func (w *writer) repeatAttrs() {
	updates := w.refusedAttrs
	w.refusedAttrs = nil
	for _, up := range updates {
		w.setAttr(up, nil)
	}
}

// mergeInto merges the element e into the existing CIB element at the given XPath. Use it only
// for status data, never for the configuration.
func (w *writer) mergeInto(what, xpath string, e *etree.Element) {
	w.writeIfDC(w.UUID(), what, cib.Request{Op: cib.OpModify, XPath: xpath, Data: document.Compact(e)}, nil)
}

// writeStatus merges a node_state element into the status section.
func (w *writer) writeStatus(what string, nodeState *etree.Element) {
	w.writeStatusThen(what, nodeState, nil)
}

// writeStatusThen is like writeStatus, but also passes the CIB's answer to a callback.
func (w *writer) writeStatusThen(what string, nodeState *etree.Element, then func(cib.Version, error)) {
	root := document.New("cib")
	document.Add(root, "status").AddChild(nodeState)
	w.writeIfDC(w.UUID(), what, cib.Request{Op: cib.OpModify, XPath: "/cib", Data: document.Compact(root)}, then)
}

// deleteStatus deletes a part of a node's status, and marks the resulting change as expected. It fails
// if the CIB names another DC.
func (w *writer) deleteStatus(uuid, xpath string, then func(error)) {
	w.deleting[uuid]++
	w.writeIfDC(w.UUID(), "delete "+xpath, cib.Request{Op: cib.OpDelete, XPath: xpath}, func(v cib.Version, err error) {
		w.checkDeletion("delete "+xpath, v, err, func(err error) {
			w.deleting[uuid]--
			if then != nil {
				then(err)
			}
		})
	})
}

// eraseHistory deletes the history of a node that was fenced.
func (w *writer) eraseHistory(uuid string, then func(error)) {
	if !w.unplanned.Set {
		w.unplanned = nodes.MarkAt(w.Now.Mono)
	}
	w.erasing[uuid]++
	w.deleteStatus(uuid, view.StatePath(uuid, "lrm"), func(err error) {
		w.whenSeen(w.required, func() { w.erasing[uuid]-- })
		if err != nil {
			w.onEraseFailed("the history of a fenced node could not be erased")
		}
		if then != nil {
			then(err)
		}
	})
}

// unplannedErasure returns the time of the oldest history erasure that the scheduler has not seen yet. The scheduler
// has not seen an erasure if [writer.eraseHistory] was called after the latest scheduler run began. The result is unset
// if there is no such erasure.
func (w *writer) unplannedErasure() nodes.Mark { return w.unplanned }

// noteErasuresPlanned records that the scheduler's input includes all history erasures so far. Call it when a
// scheduler run begins. A run begins only after the DC's writes are complete, so no erasure can be missing from
// its input.
func (w *writer) noteErasuresPlanned() { w.unplanned = nodes.Mark{} }
