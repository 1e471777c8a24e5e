// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// The joins type runs the join protocol, which admits the controllers of the group as
// members.
type joins struct {
	*view.Cluster
	states      joinStates
	transitions joinTransitions
	writer      joinWriter

	round       *join.Round
	waived      map[messaging.MemberID]bool              // members that the DC no longer waits for
	features    map[messaging.MemberID]string            // the feature set of each member
	speaks      map[messaging.MemberID]wire.Speaks       // the wire versions of each member
	registering map[messaging.MemberID]int               // the join IDs of members that are being written to the CIB
	unwritten   map[messaging.MemberID]*wire.JoinConfirm // the histories that members were asked to write
	onOffer     func()                                   // called after new members were invited
}

// joinStates is what [joins] needs from the node states.
type joinStates interface {
	cancelExpiry(n *peer.Node, boot string)
	cancelRemoval(name string)
	eraseAttributes(n *peer.Node, then func(error))
	syncNodeStates()
}

// joinTransitions is what [joins] needs from the transitions.
type joinTransitions interface {
	hasComputed() bool
	invalidate(why string)
	isComputing() bool
	schedule(why string)
}

// joinWriter is what [joins] needs from the CIB writer.
type joinWriter interface {
	deleteStatus(uuid, xpath string, then func(error))
	requireVersion(v cib.Version)
	setAttr(up cib.AttrUpdate, then func(cib.Version, error))
	writeStatus(what string, nodeState *etree.Element)
	writeThen(what string, req cib.Request, then func(v cib.Version, err error))
}

func newJoins(c *view.Cluster, onOffer func()) *joins {
	return &joins{
		Cluster:     c,
		round:       join.New(0),
		waived:      map[messaging.MemberID]bool{},
		features:    map[messaging.MemberID]string{},
		speaks:      map[messaging.MemberID]wire.Speaks{},
		registering: map[messaging.MemberID]int{},
		unwritten:   map[messaging.MemberID]*wire.JoinConfirm{},
		onOffer:     onOffer,
	}
}

// isCrashLooping reports whether a member's node is in a crash loop, which means that its
// controller keeps dying.
func (j *joins) isCrashLooping(m messaging.MemberID) bool {
	n := j.Peers.ByMember(m)
	return n != nil && j.Record(n).Is(nodes.CrashLooping)
}

// electionSettled reports whether the election is decided, or waits only for controllers that keep dying. Such a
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
			if n := j.Peers.ByMember(m); !j.waived[m] && (n == nil || !j.Record(n).Is(nodes.Unconfirmed)) {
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

// phase returns how far a member has come in its join.
func (j *joins) phase(m messaging.MemberID) join.Phase { return j.round.Phase(m) }

// isWaived reports whether the DC has stopped waiting for a member to join.
func (j *joins) isWaived(m messaging.MemberID) bool { return j.waived[m] }

// isFirstRelease reports whether a member has said in its join that it speaks only wire version 1.
func (j *joins) isFirstRelease(m messaging.MemberID) bool {
	speaks, known := j.speaks[m]
	return known && speaks.Max < 2
}

// forgetMember drops all state of a member that has left the group.
func (j *joins) forgetMember(m messaging.MemberID) {
	j.round.Remove(m)
	delete(j.waived, m)
	delete(j.features, m)
	delete(j.speaks, m)
	delete(j.registering, m)
	delete(j.unwritten, m)
}
