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

// This file handles members that do not join in time. The DC cannot simply ignore such a member, because its
// controller might only be paused. When the controller resumes, it executes any commands that it received from a
// former DC. The member might also have operation results that are missing from the CIB. The DC therefore plans
// nothing until the member has reported its history, is known to run nothing, or has been declared failed.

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
			wait = joinRetryInterval // Check again soon whether the CIB shows the failure.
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
		// Allow extra time, because even a healthy member cannot answer while the ring is reforming.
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
		j.Log(step.Error, "treating a node as failed because its controller has not joined in time", "node", n.Name, "phase", phase)
		if j.Seen.Attr(n.UUID(), "shutdown") != "" {
			// Delete the shutdown request, because the scheduler does not fence a node that is shutting down. The
			// node repeats its request if it joins later.
			j.writer.setAttr(cib.AttrUpdate{Node: n.Name, Name: "shutdown", Delete: true}, nil)
		}
	}
	return late
}

// isAccountedFor reports whether the DC can safely plan without a member that has not joined. Planning is safe if the
// CIB shows every resource that the member runs, and the member has no unfinished commands from a former DC. The DC can
// be sure of this in two cases. In the first, the member has reported its history. In the second, the member's node was
// shut down or fenced, and has not joined since.
func (j *joins) isAccountedFor(m messaging.MemberID, n *peer.Node) bool {
	if report := j.unwrittenReport(m); report != nil {
		return !showsActivity(report)
	}
	if j.recorded[m] == j.round.JoinID(m) {
		return true // The history is in the CIB, and the join waits only for the DC's own writes.
	}
	down := document.Get(j.NodeState(n.UUID()), "expected") == "down" && !j.Record(n).RefutesFencing()
	return !j.Stale && down && !j.Runs(n.UUID())
}

// unwrittenReport returns the operation history that a member has reported during its unfinished join. It returns
// nil if there is no such report, or if the member has already written the history to the CIB.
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
	j.unwritten[m] = report // Keep the report, because the member may still confirm the join itself.
	return true
}
