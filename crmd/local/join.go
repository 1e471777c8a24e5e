// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// Both the DC and the joining member retry if a join message is lost. The DC resends any message that the member
// has not answered. A member that knows the DC but has not joined sends an announcement. A retry keeps the
// original join ID, so a late answer is accepted whether it answers the original message or the retry.

// These constants control the timing of the join protocol.
const (
	joinRetryInterval = time.Second            // the interval between retries
	announceAfter     = 500 * time.Millisecond // how long a node waits for an offer before it announces itself
)

// OnOffer answers the DC's invitation.
func (l *Node) OnOffer(from messaging.MemberID, o *wire.Offer) {
	if from != l.DC || l.leaving || l.IsFenced {
		return
	}

	for _, m := range o.To {
		if m == l.Member {
			l.joined, l.ackedBy, l.IsAccepted = 0, 0, false

			l.Emit(step.SetTimer{Name: timerAnnounce, At: l.Now.Mono + joinRetryInterval})
			l.Send(&wire.Message{JoinRequest: &wire.JoinRequest{
				JoinID: o.JoinID, FeatureSet: history.FeatureSet, CIBVersion: l.Version.String(), Boot: l.Boot,
				BootID: l.Cfg.BootID,
			}})
		}
	}
}

// OnJoinAck handles the DC's answer to this node's join request.
func (l *Node) OnJoinAck(from messaging.MemberID, a *wire.JoinAck) {
	if from != l.DC || a.To != l.Member {
		return
	}
	if !a.OK {
		l.Log(step.Error, "the DC refused to let this node join", "why", a.Why)
		return
	}
	l.ackedBy, l.toWrite, l.IsAccepted = a.JoinID, a.Write, true
}

// Proceed sends this node's history once the DC has accepted the node and the executor has sent its
// snapshot.
func (l *Node) Proceed() {
	defer func() {
		l.trackDC()
		l.HasJoined = l.joined > 0
	}()
	l.checkCIB()
	l.showOutdatedCIB()
	l.watchSeals()
	l.runGranted()
	l.tendArrivals()
	l.guard.Detach(l.isDetaching())
	l.checkStartState()
	if l.ackedBy == 0 || !l.ready || l.Root == nil || l.leaving || l.IsFenced || l.devices.DelaysJoin() {
		return
	}

	id := l.ackedBy
	l.joined, l.ackedBy = id, 0
	l.history.DropClearedFailures(l.NodeState(l.uuid)) // the executor's snapshot may have preceded the CIB
	l.history.KeepMonitorFailures(l.NodeState(l.uuid))

	l.compareRemotes()

	if l.writesFor == id {
		return // The history is already being written. The join is confirmed when that write finishes.
	}
	if l.toWrite && l.Stale {
		// Do not write the history while the CIB is unavailable; the DC will ask for the history again. A queued write
		// could complete the join too early. This controller must first read the CIB and restore the node's transient
		// attributes; see [Node.RestoreOwnAttrs].
		return
	}
	if l.toWrite {
		l.writesFor = id
		l.writeHistory(func(v cib.Version, err error) {
			if l.writesFor == id {
				l.writesFor = 0
			}
			if l.joined == id && !l.leaving && err == nil {
				l.sendConfirm(id, true, v) // after an error, the DC asks for the history again
			}
		})
		return
	}
	l.sendConfirm(id, false, cib.Version{})
	l.Input(fsa.InNotDC, "joined") // has no effect if this node is the DC
}

func (l *Node) sendConfirm(id int, written bool, v cib.Version) {
	l.Send(&wire.Message{JoinConfirm: &wire.JoinConfirm{
		JoinID: id, LRM: document.Compact(l.history.LRM()), Shutdown: l.isShuttingDown(), Written: written, Version: v.String(),
		Unfenced: l.devices.VerifiableUnfencing(), Standby: l.startStandby,
	}})
}

// AwaitOffer begins to join a newly elected DC. The node announces itself if no offer arrives.
func (l *Node) AwaitOffer() {
	l.joined, l.writesFor, l.IsAccepted = 0, 0, false // the new DC may reuse a join ID of the previous one
	l.Emit(step.SetTimer{Name: timerAnnounce, At: l.Now.Mono + announceAfter})
}

// announceNotJoined notifies the DC that this node has not joined.
func (l *Node) announceNotJoined() {
	if l.DC == (messaging.MemberID{}) || l.joined > 0 || l.leaving || l.IsFenced {
		return
	}
	if l.ackedBy == 0 {
		l.Send(&wire.Message{Announce: &wire.Announce{To: l.DC}})
	}
	l.Emit(step.SetTimer{Name: timerAnnounce, At: l.Now.Mono + joinRetryInterval})
}

// OnShutdown leaves the cluster on the order of the DC, which has stopped all of this node's resources.
func (l *Node) OnShutdown(from messaging.MemberID, s *wire.Shutdown) {
	if s.To != l.Cfg.Self || from != l.DC {
		return
	}
	if !l.leaving && !l.leavesResources() {
		l.recordShutdown()
	}
	l.leave("the DC has stopped all resources of this node")
}

// recordShutdown records in the CIB that this node is expected to be down. The DC records the same fact, but might fail
// or leave before it has done so. Without either record, the next DC would fence this node. The write takes effect only
// while the CIB contains this node's shutdown request, so a delayed write cannot affect the node's next join.
func (l *Node) recordShutdown() {
	l.ownWrite(cib.Request{
		Op:    cib.OpModify,
		XPath: "/cib/status/node_state[@id='" + l.uuid + "'][transient_attributes/*/nvpair[@name='shutdown']]",
		Data:  document.Compact(document.New("node_state", "id", l.uuid, "expected", "down")),
	}, nil)
}
