// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
)

// refusalNoticeDelay is how long a node must have been refusing to start resources before the cluster status shows
// the refusal. A brief refusal is normal just after a join, while the node arms its watchdog or retracts a
// self-fencing record.
const refusalNoticeDelay = 3 * time.Second

// A refusalNotice tracks the node attribute [crmd.AttrStartsRefused].
type refusalNotice struct {
	refusing bool          // the node refused starts at the last check
	writeAt  time.Duration // when the node may next update the attribute
}

// ShowRefusal sets or deletes the node attribute [crmd.AttrStartsRefused], which explains in
// the cluster status why resources stay stopped. The explanation is needed because the
// scheduler does not know that a node refuses starts, and keeps assigning resources to the
// node.
//
// Call ShowRefusal after each event. The method needs no timer of its own, because timerRecords fires regularly
// whenever this node might refuse starts.
func (l *Node) ShowRefusal() {
	r, why := &l.watchdog.notice, ""
	if l.Root == nil || l.joined == 0 {
		return
	}
	// Skip the attribute if the whole partition lacks quorum, because the cluster status already shows that. Do
	// set the attribute if only this node lacks quorum, which happens if a quorum device votes for the DC but not
	// for this node.
	isPlannedFor := !l.lacksQuorum() || document.Get(l.Root, "have-quorum") == "1"
	if isPlannedFor && l.records.inUse {
		why = l.whyNotProtected()
	}
	shown := l.Seen.Attr(l.uuid, crmd.AttrStartsRefused)
	if why == "" {
		r.refusing = false
	} else if !r.refusing {
		r.refusing, r.writeAt = true, l.Now.Mono+refusalNoticeDelay
	}
	if why == shown || l.Stale || l.leaving || !l.isConnected() || l.Now.Mono < r.writeAt {
		return
	}
	if why != "" {
		l.Log(step.Error, "this node refuses to start or promote resources", "why", why)
	}
	r.writeAt = l.Now.Mono + rewriteDelay
	up := cib.AttrUpdate{Node: l.name, Name: crmd.AttrStartsRefused, Value: why, Delete: why == ""}
	l.Emit(step.Attr{Token: l.NextToken(), Up: up})
}
