// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// This file lets the DC write a member's operation history on the member's behalf. A member normally writes its
// own history when it joins, but cannot do so while its CIB daemon is down. If the DC went on without that
// history, the DC would not know about the operations that are missing from the CIB, and could start a resource a
// second time. The DC therefore writes the history that the member has reported in its join messages.

// writeReportedHistory writes the history that a member reported but has not written itself.
func (j *joins) writeReportedHistory(n *peer.Node, report *wire.JoinConfirm) {
	j.Log(step.Warn, "writing a member's resource history because the member has not written it", "node", n.Name)
	state := document.New("node_state", "id", n.UUID(), "uname", n.Name)
	document.Add(state, "lrm", "id", n.UUID())
	j.writer.writeStatus("state of "+n.Name, state)
	replace := cib.Request{
		Op:    cib.OpReplace,
		XPath: view.StatePath(n.UUID(), "lrm"),
		Data:  withLocks(report.LRM, j.NodeState(n.UUID())),
	}
	j.writer.writeIfDC(j.UUID(), "history of "+n.Name, replace, nil)
}

// withLocks copies the shutdown locks from a node's state in the CIB into the history that
// the node has reported. The node would also have kept those locks if it had written the
// history itself.
func withLocks(reported []byte, state *etree.Element) []byte {
	lrm, err := document.Parse(reported)
	list := document.Child(lrm, "lrm_resources")
	if err != nil || list == nil {
		return reported
	}
	locks := history.NewNode(document.ID(state), document.Get(state, "uname"))
	locks.KeepLocks(state)
	for _, r := range locks.Resources() {
		if document.ChildWith(list, "lrm_resource", "id", r.ID) == nil {
			list.AddChild(r.Element())
		}
	}
	return document.Compact(lrm)
}

// showsActivity reports whether a reported history has a resource that may be active.
func showsActivity(report *wire.JoinConfirm) bool {
	lrm, err := document.Parse(report.LRM)
	if err != nil {
		return false
	}
	for r := range document.All(lrm, "lrm_resource") {
		if history.MayRun(r) {
			return true
		}
	}
	return false
}

// takeReport removes and returns the history that a member has reported in its current
// join but has not written yet. It returns nil if there is none.
func (j *joins) takeReport(m messaging.MemberID) *wire.JoinConfirm {
	report := j.unwritten[m]
	delete(j.unwritten, m)
	if report == nil || report.JoinID != j.round.JoinID(m) {
		return nil
	}
	return report
}
