// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/wire"
)

// A deception tracks a false fencing report, in which a fence device claims to have fenced a machine that is still
// running. If the machine is unreachable, or becomes unreachable soon after the report, the cluster has to believe the
// report. However, if the cluster later sees the machine's controller exit, it has proof that the machine kept running.
// From then on, the cluster must not rely on the report.
type deception int

const (
	undeceived deception = iota
	// lieTold means that the fence device has falsely reported success.
	lieTold
	// lieAnnounced means that the false fencing report has been delivered to the ring that contains the target.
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

// exposeLie is called when the machine's controller exits cleanly. If the other nodes had been told that the machine
// was fenced, the exit proves that the fencing did not happen.
func (st *fencingStatus) exposeLie() {
	if st.deception == lieAnnounced && !st.lost {
		st.deception = undeceived
	}
}

// waiveDeceivedCopies exempts some running copies of a resource instance from the check that no resource runs twice. A
// copy is exempt if two conditions hold. First, a fence device has falsely reported fencing the copy's machine. Second,
// the given cluster node (the holder) is not in contact with that machine.
//
// Call waiveDeceivedCopies when the holder sends a start or promote request to one of its remote nodes. The cluster
// might discover the false report while that request is in transit. The cluster cannot cancel the request by then, so
// the resulting second copy is not a violation.
func (w *world) waiveDeceivedCopies(holder *machine, instance string) {
	for _, o := range w.machines {
		if s := o.services[instance]; s.active() && !s.leaked && isDeceived(o) && !inSameGroup(holder, o) {
			s.waived = true
		}
	}
}
