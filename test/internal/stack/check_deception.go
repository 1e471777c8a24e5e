// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/wire"
)

// A deception tracks a fence device's false report of success. The cluster has no choice but to
// believe the report if the target is unreachable or is lost soon afterward. However, if the cluster
// later sees the target's controller exit, the machine evidently kept running, and the cluster must
// stop believing the report.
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

// waiveDeceivedCopies exempts copies of a resource instance from the check for duplicates if they still run on
// machines that a device has falsely reported as fenced. A copy is not exempt if the node "holder" is in contact
// with the machine that runs the copy.
//
// Call waiveDeceivedCopies when "holder" sends a start or a promotion to a remote node whose connection it hosts.
// The request cannot be canceled, even if the cluster discovers the false report before the request arrives.
func (w *world) waiveDeceivedCopies(holder *machine, instance string) {
	for _, o := range w.machines {
		if s := o.services[instance]; s.active() && !s.leaked && isDeceived(o) && !inSameGroup(holder, o) {
			s.waived = true
		}
	}
}
