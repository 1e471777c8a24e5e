// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/view"
)

// A DC's write can reach the CIB after another DC has taken over. It may have waited for a CIB daemon
// that was down, or it may have been made just as two partitions merged. It could then mark a running
// node as fenced, or a stopped node as lost. Each write to the status section therefore selects its
// target through dc-uuid, and has no effect once the CIB names another DC.

// rootWithDC returns an XPath expression that selects the CIB's root only if dc-uuid has the given value.
func rootWithDC(uuid string) string {
	if uuid != xpathSafe(uuid) {
		return "/cib" // No DC has written this value.
	}
	return "/cib[string(@dc-uuid)='" + uuid + "']"
}

// writeIfDC makes a write that applies only while dc-uuid has the given value. The request's XPath must
// begin with "/cib". A deletion that does not apply still succeeds, as does any deletion without a match.
func (w *writer) writeIfDC(uuid, what string, req cib.Request, then func(cib.Version, error)) {
	// The XPath alone selects the target. The section tells the CIB daemon that nothing has to be stored.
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

// claimRole sets dc-uuid to this node, unless a DC that this node has not heard of sets it first.
func (w *writer) claimRole() {
	req := cib.Request{Op: cib.OpModify, XPath: "/cib", Data: document.Compact(document.New("cib", "dc-uuid", w.UUID()))}
	w.writeIfDC(document.Get(w.Root, "dc-uuid"), "dc-uuid", req, nil)
}

// mergeIntoRoot merges a cib element into the CIB. The element must not contain any configuration.
func (w *writer) mergeIntoRoot(what string, root *etree.Element) {
	w.writeIfDC(w.UUID(), what, cib.Request{Op: cib.OpModify, XPath: "/cib", Data: document.Compact(root)}, nil)
}

// writeStatus merges a node_state element into the status section.
func (w *writer) writeStatus(what string, nodeState *etree.Element) {
	root := document.New("cib")
	document.Add(root, "status").AddChild(nodeState)
	w.mergeIntoRoot(what, root)
}

// deleteStatus deletes a part of a node's status, and marks the resulting change as expected.
func (w *writer) deleteStatus(uuid, xpath string, then func(error)) {
	w.deleting[uuid]++
	w.writeIfDC(w.UUID(), "delete "+xpath, cib.Request{Op: cib.OpDelete, XPath: xpath}, func(v cib.Version, err error) {
		w.whenSeen(v, func() { w.deleting[uuid]-- })
		if then != nil {
			then(err)
		}
	})
}

// eraseHistory deletes the history of a node that was fenced.
func (w *writer) eraseHistory(uuid string, then func(error)) {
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
