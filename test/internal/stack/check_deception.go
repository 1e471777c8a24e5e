// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/wire"
)

// A deception says how far a device's false report of success has come. The cluster has to believe such a
// report if the target is unreachable or is lost soon afterward. It must not believe the report once it has
// seen the target's controller exit, because that shows that the machine kept running.
type deception int

const (
	undeceived deception = iota
	// lieTold means that the device has reported success.
	lieTold
	// lieAnnounced means that the report has been delivered in the target's ring.
	lieAnnounced
)

// noteAnnouncedLies records the delivery of a controller's message if it announces a false success.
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

// exposeLie records that the other nodes have seen a controller exit after the report of its fencing.
func (st *fencingStatus) exposeLie() {
	if st.deception == lieAnnounced && !st.lost {
		st.deception = undeceived
	}
}
