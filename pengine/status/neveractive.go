// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// KnownActive is the name of an XML attribute in the history entry of a failed stop. The value
// "false" means that the node has no evidence that the resource ever ran there. The node has never
// seen the resource active, has never tried to start it, and was unable to probe it.
const KnownActive = "known-active"

// isStopOfNeverActive reports whether the history entry is a failed stop of a resource that
// has never been seen running on any node. For example, the stop of a bundle fails if the
// container runtime is missing. Quorate normally blocks such a resource instead of fencing the
// node. Pacemaker fences every node on which the stop fails, so it may fence the whole
// cluster.
func (h *entry) isStopOfNeverActive() bool {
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

// isFaultOfFewNodes reports whether the resource's agent fails on only a few nodes, so that
// the resource can be recovered on the other nodes. A node is "working" if the agent has
// confirmed that the resource is stopped there, and "broken" if the last operation there had
// any other result. The result is true if more nodes are working than broken, or if there is
// exactly one of each.
//
// A true result causes the broken node to be fenced after a failed stop. Normally, if a resource has never been seen
// running, its failed stop blocks the resource and causes no fencing (see [entry.isStopOfNeverActive]). After a reboot
// or a cold start, however, no resource has been seen running. Without this check, one broken node could then keep the
// service down although other nodes can run it.
func (h *entry) isFaultOfFewNodes() bool {
	id := document.ID(h.xml.Parent())
	working, broken := 0, 0
	for state := range document.Children(h.c.statusXML, "node_state") {
		n := h.c.FindNode(document.Get(state, "uname"))
		hist := document.ChildWith(document.At(state, "lrm", "lrm_resources"), "lrm_resource", "id", id)
		ops, _, _ := SortedHistory(hist)
		switch {
		case n == nil || len(ops) == 0:
		case !confirmsStopped(ops[len(ops)-1]):
			broken++
		case !n.Remote && n.Online:
			working++
		}
	}
	return working > broken || working == 1 && broken == 1
}

// confirmsStopped reports whether a history entry is a successful stop, or a probe that found the resource stopped.
func confirmsStopped(op *etree.Element) bool {
	rc := ExitCode(intAttr(op, "rc-code", 0))
	return document.Get(op, "operation") == "stop" && rc == ExitOK || isProbeEntry(op) && rc == ExitNotRunning
}

// mayHaveRun reports whether a history entry suggests that the resource may have been active. It
// returns false only for a successful stop, a failed stop with known-active="false", and a probe
// that did not find the resource.
func mayHaveRun(op *etree.Element) bool {
	switch rc := ExitCode(intAttr(op, "rc-code", 0)); {
	case document.Get(op, "operation") == "stop":
		return rc != ExitOK && document.Get(op, KnownActive) != "false"
	case isProbeEntry(op) && ExecStatus(intAttr(op, "op-status", 0)) == ExecTimeout:
		return true // the probe of an active resource can time out if its storage hangs
	case isProbeEntry(op):
		return rc.ShowsRunning()
	}
	return true
}
