// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/wire"
)

// A deception tracks the state of a false report: a fence device claims to have fenced a machine that is still
// running. The cluster has to believe the report if the machine is unreachable or is lost soon afterward. However,
// if the cluster later sees the machine's controller exit, the machine evidently kept running. The cluster must
// then stop believing the report.
type deception int

const (
	undeceived deception = iota
	// lieTold means that the device has reported success.
	lieTold
	// lieAnnounced means that the report has been delivered in the target's ring.
	lieAnnounced
)

// noteAnnouncedLies inspects a controller message that the ring delivers. If the message falsely
// reports that a ring member was fenced, that member's state becomes lieAnnounced.
func (r *ring) noteAnnouncedLies(body []byte) {
	for _, b := range r.members {
		st := &b.m.fencingStatus
		if st.deception != lieTold {
			continue
		}
		msg, err := wire.Decode(body)
		must(err)
		if e := msg.FenceEvent; e != nil && e.Target == b.m.name && e.State == fencing.StateSuccess && e.Action != "on" {
			st.deception = lieAnnounced
		}
	}
}

// exposeLie is called when the machine's controller exits cleanly. If the other nodes had been told
// that the machine was fenced, the exit proves that report false.
func (st *fencingStatus) exposeLie() {
	if st.deception == lieAnnounced && !st.lost {
		st.deception = undeceived
	}
}

// waiveDeceivedCopies exempts some copies of a resource instance from the check for duplicate instances. A copy is
// exempt if two conditions hold. A fence device has falsely reported fencing the machine that runs the copy, and
// the node in the argument "holder" is not in contact with that machine.
//
// Call waiveDeceivedCopies when the node "holder" sends a start or promote request to one of its remote nodes. The
// cluster cannot cancel the request, even if it discovers the false report while the request is still in transit.
func (w *world) waiveDeceivedCopies(holder *machine, instance string) {
	for _, o := range w.machines {
		if s := o.services[instance]; s.active() && !s.leaked && isDeceived(o) && !inSameGroup(holder, o) {
			s.waived = true
		}
	}
}
