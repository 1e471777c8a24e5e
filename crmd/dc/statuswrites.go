// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// A write can outlast its DC, because it waits for a hung CIB daemon or is made during a merge. It could then record a timeout
// for an action that has succeeded, which gets a healthy node fenced. The DC's writes therefore apply only while dc-uuid names
// their author. A DC that finds another name there corrects the CIB; see [nodeStates.verifyCIB].

// rootWithDC returns an XPath expression that selects the CIB's root only if dc-uuid has the given value.
func rootWithDC(uuid string) string { return "/cib[string(@dc-uuid)='" + uuid + "']" }

// writeStatusAt issues a write that is not saved to disk. The request's XPath selects the element to change.
func (w *writer) writeStatusAt(what string, req cib.Request, then func(cib.Version, error)) {
	req.Section = "status"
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

// claimRole sets dc-uuid to this node.
func (w *writer) claimRole() {
	w.writeStatusAt("dc-uuid", cib.Request{Op: cib.OpModify, XPath: "/cib", Data: document.Compact(document.New("cib", "dc-uuid", w.UUID()))}, nil)
}

// removeEntries deletes the elements that match path, which is an XPath relative to the CIB's root.
func (w *writer) removeEntries(what, path string, then func(cib.Version, error)) {
	w.writeThen(what, cib.Request{Op: cib.OpDelete, XPath: rootWithDC(w.UUID()) + path}, then)
}

// setAttr changes a node attribute. The record of a failure applies even if the DC has changed, because the next DC would not
// know of it.
func (w *writer) setAttr(up cib.AttrUpdate, then func(cib.Version, error)) {
	isFailure := strings.HasPrefix(up.Name, "fail-count-") || strings.HasPrefix(up.Name, "last-failure-") ||
		up.Name == view.UnfencedAttr && up.Value == "0"
	if up.Delete || !isFailure {
		up.IfDC = w.UUID()
	}
	token := w.NextToken()
	w.inFlight[token] = func(v cib.Version, err error) {
		switch {
		case view.NoSuch(err):
			err = nil // The node or the attribute to delete does not exist.
		case isFromOtherDC(err):
			w.refused = true
			w.retryLater("attribute "+up.Name, err)
		case err != nil:
			w.Log(step.Error, "cannot set a node attribute", "node", up.Node, "name", up.Name, "error", err.Error())
		}
		if then != nil {
			then(v, err)
		}
	}
	w.Emit(step.Attr{Token: token, Up: up})
}

// mergeIntoRoot merges an element into the CIB's root. Use it only for status data.
func (w *writer) mergeIntoRoot(what string, root *etree.Element, then func(cib.Version, error)) {
	w.writeStatusAt(what, cib.Request{Op: cib.OpModify, XPath: rootWithDC(w.UUID()), Data: document.Compact(root)}, then)
}

// writeStatus merges a node_state element into the status section.
func (w *writer) writeStatus(what string, nodeState *etree.Element) {
	w.writeStatusThen(what, nodeState, nil)
}

// writeStatusThen is like writeStatus, but also passes the CIB's answer to a callback.
func (w *writer) writeStatusThen(what string, nodeState *etree.Element, then func(cib.Version, error)) {
	root := document.New("cib")
	document.Add(root, "status").AddChild(nodeState)
	w.mergeIntoRoot(what, root, then)
}

// deleteStatus deletes a part of a node's status, and marks the resulting change as expected. The callback runs once the local
// copy of the CIB shows the result.
func (w *writer) deleteStatus(uuid, xpath string, then func(error)) {
	w.deleting[uuid]++
	req := cib.Request{Op: cib.OpDelete, XPath: rootWithDC(w.UUID()) + strings.TrimPrefix(xpath, "/cib")}
	w.writeStatusAt("delete "+xpath, req, func(v cib.Version, err error) {
		w.whenSeen(v, func() {
			if err == nil && document.Get(w.Root, "dc-uuid") != w.UUID() { // A deletion that matches nothing reports success.
				err = &cib.Error{Code: cib.CodeNoSuch, Op: cib.OpDelete, Msg: "the CIB lists another node as the DC"}
				w.retryLater("delete "+xpath, err)
			}
			if w.deleting[uuid]--; then != nil {
				then(err)
			}
		})
	})
}

// eraseHistory deletes the history of a node that is down.
func (w *writer) eraseHistory(uuid string, then func(error)) {
	if !w.unplanned.Set {
		w.unplanned = peer.MarkAt(w.Now.Mono)
	}
	w.erasing[uuid]++
	w.deleteStatus(uuid, view.StatePath(uuid, "lrm"), func(err error) {
		w.whenSeen(w.required, func() { w.erasing[uuid]-- })
		if then != nil {
			then(err)
		}
	})
}

// unplannedErasure returns the time of the first [writer.eraseHistory] since the latest scheduler run began.
func (w *writer) unplannedErasure() peer.Mark { return w.unplanned }

// noteErasuresPlanned is called when a scheduler run begins. Its input then includes all of the DC's writes.
func (w *writer) noteErasuresPlanned() { w.unplanned = peer.Mark{} }
