// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// KnownActive is the attribute of a failed stop's history entry that is "false" where
// the node had never seen the resource active, nor tried to start it, and its probe
// could not be run either.
const KnownActive = "known-active"

// neverActive reports whether the entry is a failed stop of a resource that, as far
// as is known, was never active anywhere: a bundle, say, whose container runtime is
// missing. Pacemaker fences each node where such a stop fails, and so all of them.
func (h *entry) neverActive() bool {
	if h.task != "stop" || document.Get(h.xml, KnownActive) != "false" {
		return false
	}
	id := document.ID(h.xml.Parent())
	for state := range document.Children(h.c.statusXML, "node_state") {
		hist := document.ChildWith(document.At(state, "lrm", "lrm_resources"), "lrm_resource", "id", id)
		for op := range document.Children(hist, "lrm_rsc_op") {
			if mayHaveRun(op) {
				return false
			}
		}
	}
	return true
}

// mayHaveRun reports whether a history entry leaves it possible that the resource was
// active: anything but a stop, and a probe that did not find it.
func mayHaveRun(op *etree.Element) bool {
	switch rc := ExitCode(intAttr(op, "rc-code", 0)); {
	case document.Get(op, "operation") == "stop":
		return rc != ExitOK && document.Get(op, KnownActive) != "false"
	case isProbeEntry(op) && ExecStatus(intAttr(op, "op-status", 0)) == ExecTimeout:
		return true // hung storage looks like this
	case isProbeEntry(op):
		return rc == ExitOK || rc == ExitPromoted || rc == ExitFailedPromoted || rc == ExitDegraded || rc == ExitDegradedPromoted
	}
	return true
}
