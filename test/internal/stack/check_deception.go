// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/wire"
)

// A deception tracks a false fencing report, in which a fence device claims to have fenced a
// machine that is still running. The cluster has no choice but to believe the report if the
// machine is unreachable, or becomes unreachable soon afterward. However, if the cluster later
// sees the machine's controller exit, it has proof that the machine kept running. From then
// on, the cluster must not rely on the report.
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

// waiveDeceivedCopies exempts certain running copies of a resource instance from the check for
// duplicates. A copy is exempt if a fence device has falsely reported fencing its machine, and
// the given cluster node (holder) is not in contact with that machine.
//
// Call waiveDeceivedCopies when the holder sends a start or promote request to one of its
// remote nodes. The exemption is needed because the cluster cannot cancel a request in
// transit, even if it discovers in the meantime that the report was false.
func (w *world) waiveDeceivedCopies(holder *machine, instance string) {
	for _, o := range w.machines {
		if s := o.services[instance]; s.active() && !s.leaked && isDeceived(o) && !inSameGroup(holder, o) {
			s.waived = true
		}
	}
}
