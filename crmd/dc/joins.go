// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/messaging"
)

// The joins type runs the join protocol, which admits the controllers in the process group as cluster members.
type joins struct {
	*view.Cluster
	states      *nodeStates
	transitions *transitions
	writer      *writer

	round       *join.Round
	late        map[messaging.MemberID]time.Duration // when each member that has not joined in time is declared failed
	features    map[messaging.MemberID]string        // the feature set of each member
	registering map[messaging.MemberID]int           // the join ID of each member whose CIB entry is being written
	onOffer     func()                               // called after new members were invited

	startStates map[messaging.MemberID]*startState // the members' requests that have not been stored yet
}

func newJoins(c *view.Cluster, onOffer func()) *joins {
	return &joins{
		Cluster:     c,
		round:       join.New(0),
		late:        map[messaging.MemberID]time.Duration{},
		features:    map[messaging.MemberID]string{},
		registering: map[messaging.MemberID]int{},
		onOffer:     onOffer,

		startStates: map[messaging.MemberID]*startState{},
	}
}

// isCrashLooping reports whether a member's node is in a crash loop, which means that its
// controller keeps dying.
func (j *joins) isCrashLooping(m messaging.MemberID) bool {
	n := j.Peers.ByMember(m)
	return n != nil && j.IsCrashLooping(n)
}

// electionSettled reports whether the election's outcome is certain. This is true if the election
// is decided, or if the only missing votes are those of crash-looping controllers. Such a
// controller has just started, so its vote cannot unseat this DC.
func (j *joins) electionSettled() bool {
	awaited := func(m messaging.MemberID) bool { return !j.isCrashLooping(m) }
	return j.Election.Decided() || !slices.ContainsFunc(j.Election.Missing(), awaited)
}

func (j *joins) joinsSettled() bool {
	return len(j.pendingJoins(join.Welcomed, join.Integrated, join.Finalized)) == 0
}

func (j *joins) pendingJoins(phases ...join.Phase) []messaging.MemberID {
	var list []messaging.MemberID
	for _, p := range phases {
		for _, m := range j.round.In(p) {
			if !j.isWaived(m) {
				list = append(list, m)
			}
		}
	}
	return list
}

// allOffered reports whether each member was invited to join.
func (j *joins) allOffered() bool {
	for _, m := range j.Members {
		if j.phase(m) == join.None && !j.isCrashLooping(m) {
			return false
		}
	}
	return true
}

// phase returns how far a member has come in its join. For a member that has missed its
// deadline, it returns [join.Nacked] (refused), although the member may still complete the
// join.
func (j *joins) phase(m messaging.MemberID) join.Phase {
	if j.hasFailedToJoin(m) {
		return join.Nacked
	}
	return j.round.Phase(m)
}

// isWaived reports whether the DC has stopped waiting for a member to join. The roll call keeps that safe. A member that holds
// nothing is simply left out. For any other, the DC waits until the CIB shows its failure, so that the scheduler fences it.
func (j *joins) isWaived(m messaging.MemberID) bool {
	n := j.Peers.ByMember(m)
	if _, isLate := j.late[m]; n == nil || !j.hasFailedToJoin(m) {
		return n == nil || isLate && j.isIdle(n) || j.isDying(n)
	}
	state := j.NodeState(n.UUID())
	isShown := document.Get(state, "join") == "banned" || document.Get(state, "crmd") == "offline"
	return isShown && j.Seen.Attr(n.UUID(), "shutdown") == ""
}

func (j *joins) isIdle(n *peer.Node) bool {
	return j.Roll.IsPresent(view.Machine(n)) && j.Roll.IsAccountedFor(view.Machine(n)) && len(j.Roll.Holds(view.Machine(n))) == 0
}

// isDying reports whether a device has fenced a member's present controller.
func (j *joins) isDying(n *peer.Node) bool {
	return slices.ContainsFunc(j.Fences.Jobs(), func(s fencing.Status) bool {
		return s.Phase == fencing.Acted && s.Process == n.Process && strings.EqualFold(s.Job.Target, n.Name)
	})
}

// hasFailedToJoin reports whether a member that may hold resources has missed its last deadline.
func (j *joins) hasFailedToJoin(m messaging.MemberID) bool {
	deadline, isLate := j.late[m]
	n := j.Peers.ByMember(m)
	return isLate && j.Now.Mono >= deadline && n != nil && !j.isIdle(n)
}

// forgetMember drops all state of a member that has left the process group.
func (j *joins) forgetMember(m messaging.MemberID) {
	j.round.Remove(m)
	delete(j.late, m)
	delete(j.features, m)
	delete(j.registering, m)
	delete(j.startStates, m)
}

// isJoining reports whether the DC is waiting for a member to join.
func (j *joins) isJoining(m messaging.MemberID) bool {
	p := j.phase(m)
	return p != join.Confirmed && p != join.Nacked && !j.isWaived(m) && !j.isCrashLooping(m)
}
