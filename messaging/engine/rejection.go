// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/totem"
)

// These constants control the backoff of a node whose own sync message was rejected. The node first
// tries to rejoin after one second. The delay then doubles with each attempt, up to one minute.
const (
	firstRetry = time.Second
	lastRetry  = time.Minute
)

// syncRejections tracks the members whose sync messages were rejected.
type syncRejections struct {
	known map[messaging.NodeID]bool // members whose latest sync message was rejected
	retry time.Duration             // this node's last retry delay, or 0 if its message was accepted
}

// rejectMember excludes a member that has sent an invalid sync message. All members have received the same
// message, so they all make the same decision. The other members treat the sender like a failed node, and remove
// the sender's votes and clients. The sender loses quorum, no matter how many votes it has, and forms a ring of
// its own. The sender then tries to rejoin with exponential backoff.
func (e *Engine) rejectMember(id messaging.NodeID, why string) {
	e.stats.refused++
	if !e.rejections.known[id] {
		e.rejections.known[id] = true
		e.cfg.Log.Error("rejected a member's sync message; the ring continues without that member", "node", uint32(id), "reason", why)
	}
	if id != e.cfg.Self {
		e.todo = append(e.todo, &totem.Exclude{Nodes: []messaging.NodeID{id}})
		return
	}
	e.arbitration.denied = true
	e.publishView()
	e.todo = append(e.todo, &totem.Exclude{Nodes: e.ringSet})
	e.rejections.retry = min(max(2*e.rejections.retry, firstRetry), lastRetry)
	ring := e.ring
	e.cfg.Clock.AfterFunc(e.rejections.retry, func() {
		e.post(func() {
			if e.ring == ring { // no other ring has been formed meanwhile
				e.step(&totem.ForceGather{})
			}
		})
	})
}

// onSyncAccepted clears a member's rejection state after its sync message has been accepted.
func (e *Engine) onSyncAccepted(id messaging.NodeID) {
	delete(e.rejections.known, id)
	if id == e.cfg.Self {
		e.rejections.retry = 0
	}
}

// isSyncEvent reports whether an event belongs to the synchronization that follows a ring change. Such an event is
// valid for one ring only. When the engine installs the next ring, it drops any such events that are still queued.
// Events can still be queued at that point, because a single packet can both finish one ring's synchronization and
// install the next ring.
func isSyncEvent(ev totem.Event) bool {
	switch ev := ev.(type) {
	case *totem.Submit:
		return ev.Sync
	case *totem.SyncDone, *totem.Exclude:
		return true
	}
	return false
}
