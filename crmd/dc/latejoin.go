// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// This file handles members that do not join in time. Such a controller may only be paused. When it
// continues, it executes the orders that a former DC has sent it, because those orders precede the
// change of the DC. It may also have results that the CIB lacks. The DC therefore plans nothing until
// the member has reported its history, is known to run nothing, or has been declared failed.

// hungControllerLimit is how long the service manager lets a controller hang before restarting it.
const hungControllerLimit = 20 * time.Second

// onJoinTimeout decides what to do about each member that has not completed its join.
func (j *joins) onJoinTimeout() {
	wait := max(j.Options.Duration("join-finalization-timeout"), joinRetryInterval)
	for _, m := range j.pendingJoins(join.Welcomed, join.Integrated, join.Finalized) {
		n := j.Peers.ByMember(m)
		switch {
		case n == nil:
			j.late[m] = lateMember{state: lateKnown} // The node has a newer controller, or was removed.
		case !j.admitWithReportedHistory(m, n):
			j.late[m] = j.reviewLateMember(m, n)
		}
		if j.hasFailedToJoin(m) {
			wait = joinRetryInterval // Only the CIB has yet to show the failure.
		}
	}
	if !j.joinsSettled() {
		j.Emit(step.SetTimer{Name: timerJoin, At: j.Now.Mono + wait})
	}
	j.states.syncNodeStates()
	j.advanceState()
}

// reviewLateMember decides how the DC treats a member that has not joined in time, and returns the
// member's updated [lateMember] entry.
func (j *joins) reviewLateMember(m messaging.MemberID, n *peer.Node) lateMember {
	late, known := j.late[m]
	if !known {
		// The answer of a healthy member is delayed while the ring forms again.
		late.deadline = j.Now.Mono + hungControllerLimit + j.Timeouts.Reform()
		j.Record(n).Missing = nodes.MarkAt(j.Now.Mono)
	}
	phase := j.round.Phase(m).String()
	switch {
	case j.isAccountedFor(m, n):
		late.state = lateKnown
		j.Log(step.Warn, "continuing without a member that has not joined in time", "node", n.Name, "phase", phase)
	case j.Now.Mono < late.deadline:
		j.Log(step.Warn, "waiting for a member that has not joined in time and may run resources",
			"node", n.Name, "phase", phase, "at_most", late.deadline-j.Now.Mono)
	default:
		late.state = lateFailed
		j.Log(step.Error, "treating a node as failed because its controller does not join", "node", n.Name, "phase", phase)
		if j.Seen.Attr(n.UUID(), "shutdown") != "" {
			// The scheduler would not fence a node that is shutting down. A later join restores the request.
			j.writer.setAttr(cib.AttrUpdate{Node: n.Name, Name: "shutdown", Delete: true}, nil)
		}
	}
	return late
}

// isAccountedFor reports whether the DC can safely plan without a member that has not joined. The
// member must have no outstanding orders from a former DC, and the CIB must show every resource
// that the member runs. The DC knows this either from the member's own report, or because the node
// has not joined since it was stopped or fenced.
func (j *joins) isAccountedFor(m messaging.MemberID, n *peer.Node) bool {
	if report := j.unwrittenReport(m); report != nil {
		return !showsActivity(report)
	}
	if j.recorded[m] == j.round.JoinID(m) {
		return true // Only the DC's own writes are outstanding.
	}
	down := document.Get(j.NodeState(n.UUID()), "expected") == "down" && !j.Record(n).RefutesFencing()
	return !j.Stale && down && !j.Runs(n.UUID())
}

// unwrittenReport returns the history that a member has reported in its unfinished join but has not
// written yet, or nil.
func (j *joins) unwrittenReport(m messaging.MemberID) *wire.JoinConfirm {
	report := j.unwritten[m]
	if report == nil || report.JoinID != j.round.JoinID(m) || j.round.Phase(m) != join.Finalized {
		return nil
	}
	return report
}

// admitWithReportedHistory admits a member that has reported its operation history but has not
// written it to the CIB in time. The DC writes the history on the member's behalf. If the member
// runs no resources, the DC can safely go on without the member, so admitWithReportedHistory
// does nothing and returns false.
func (j *joins) admitWithReportedHistory(m messaging.MemberID, n *peer.Node) bool {
	report := j.unwrittenReport(m)
	if report == nil || !showsActivity(report) {
		return false
	}
	if j.registering[m] == report.JoinID {
		return true // The DC's previous attempt is still in progress.
	}
	j.writeReportedHistory(n, report)
	written := *report
	written.Written = true
	j.onJoinConfirm(m, n, &written)
	j.unwritten[m] = report // The member's own confirmation may still come.
	return true
}
