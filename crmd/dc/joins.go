// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// The joins type runs the join protocol, which admits the controllers in the process group as cluster members.
type joins struct {
	*view.Cluster
	states      joinStates
	transitions joinTransitions
	writer      joinWriter

	round       *join.Round
	late        map[messaging.MemberID]lateMember        // members that have not joined in time
	features    map[messaging.MemberID]string            // the feature set of each member
	recorded    map[messaging.MemberID]int               // the ID of the last join that saved each member's history
	registering map[messaging.MemberID]int               // the join ID of each member whose CIB entry is being written
	unwritten   map[messaging.MemberID]*wire.JoinConfirm // histories that were reported, but are not in the CIB yet
	onOffer     func()                                   // called after new members were invited

	startStates map[messaging.MemberID]*startState // the members' requests that have not been stored yet
}

// A lateState says how the DC treats a member that has not joined in time.
type lateState int

const (
	lateAwaited lateState = iota // the DC still waits for the member
	lateKnown                    // the DC knows what the member runs, and goes on without it
	lateFailed                   // the member has missed its deadline, so the scheduler fences it
)

// A lateMember is the DC's record of a member that has not joined in time.
type lateMember struct {
	state    lateState
	deadline time.Duration
}

// joinStates lists the methods of [nodeStates] that [joins] calls.
type joinStates interface {
	cancelExpiry(n *peer.Node, req *wire.JoinRequest)
	cancelRemoval(name string)
	correctNodeIDs() bool
	eraseAttributes(n *peer.Node, then func(error))
	syncNodeStates()
}

// joinTransitions lists the methods of [transitions] that [joins] calls.
type joinTransitions interface {
	hasComputed() bool
	invalidate(why string)
	isComputing() bool
	schedule(why string)
}

// joinWriter lists the methods of the CIB [writer] that [joins] calls.
type joinWriter interface {
	deleteStatus(uuid, xpath string, then func(error))
	requireVersion(v cib.Version)
	setAttr(up cib.AttrUpdate, then func(cib.Version, error))
	writeIfDC(uuid, what string, req cib.Request, then func(cib.Version, error))
	writeStatus(what string, nodeState *etree.Element)
	removeEntries(what, path string, then func(cib.Version, error))
	writeThen(what string, req cib.Request, then func(v cib.Version, err error))
	replaceIfUnchanged(what, path string, e *etree.Element, then func(cib.Version, error))
}

func newJoins(c *view.Cluster, onOffer func()) *joins {
	return &joins{
		Cluster:     c,
		round:       join.New(0),
		late:        map[messaging.MemberID]lateMember{},
		features:    map[messaging.MemberID]string{},
		recorded:    map[messaging.MemberID]int{},
		registering: map[messaging.MemberID]int{},
		unwritten:   map[messaging.MemberID]*wire.JoinConfirm{},
		onOffer:     onOffer,

		startStates: map[messaging.MemberID]*startState{},
	}
}

// isCrashLooping reports whether a member's node is in a crash loop, which means that its
// controller keeps dying.
func (j *joins) isCrashLooping(m messaging.MemberID) bool {
	n := j.Peers.ByMember(m)
	return n != nil && j.Record(n).Is(nodes.CrashLooping)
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
			if n := j.Peers.ByMember(m); !j.isWaived(m) && (n == nil || !j.Record(n).Is(nodes.Unconfirmed)) {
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

// isWaived reports whether the DC has stopped waiting for a member to join. If the DC has
// declared the member failed, it keeps waiting until the CIB shows that failure. Otherwise the
// scheduler could run without seeing the failure, and would not fence the member.
func (j *joins) isWaived(m messaging.MemberID) bool {
	if !j.hasFailedToJoin(m) {
		return j.late[m].state != lateAwaited
	}
	uuid := j.Peers.ByMember(m).UUID()
	state := j.NodeState(uuid)
	shown := document.Get(state, "join") == "banned" || document.Get(state, "crmd") == "offline"
	return shown && j.Seen.Attr(uuid, "shutdown") == ""
}

// hasFailedToJoin reports whether the DC has declared a member failed for missing the join deadline. The result is
// false once the member has been fenced.
func (j *joins) hasFailedToJoin(m messaging.MemberID) bool {
	n := j.Peers.ByMember(m)
	return j.late[m].state == lateFailed && n != nil && !j.Record(n).Is(nodes.CutOff, nodes.Fenced)
}

// forgetMember drops all state of a member that has left the process group.
func (j *joins) forgetMember(m messaging.MemberID) {
	j.round.Remove(m)
	delete(j.late, m)
	delete(j.features, m)
	delete(j.recorded, m)
	delete(j.registering, m)
	delete(j.unwritten, m)
	delete(j.startStates, m)
}
