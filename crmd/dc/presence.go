// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
)

// A node of the ring whose controller has not joined is "pending" to the policy engine
// where there is fencing: nothing starts in the whole cluster before it was probed there
// too. That is right for the seconds in which a node boots. A controller that does not
// come at all must not hold up the cluster for ever.

// A presence is how the CIB is to have a node of the ring.
type presence int

const (
	// asSeen: the ring and the group say it.
	asSeen presence = iota
	// gone: it counts as switched off. It left in good order or was fenced, and nothing
	// has run there since.
	gone
	// lost: it is to be fenced. Nobody has confirmed that nothing runs there.
	lost
)

func (s *nodeStates) presence(n *peer.Node) presence {
	r := s.Record(n)
	since, missing := s.missingSince(n)
	expected := document.Get(s.NodeState(n.UUID()), "expected")
	switch {
	case !n.Ring || !s.Options.Bool("stonith-enabled"):
		return asSeen
	case r.Is(nodes.CrashLooping) && expected == "down" && !s.Runs(n.UUID()):
		return gone
	case r.Is(nodes.Unconfirmed, nodes.CrashLooping):
		return lost
	case r.Clean():
		return gone
	case !missing || s.Now.Mono < since+s.Options.Duration("dc-deadtime"):
		return asSeen
	}
	limit := s.Options.Duration("node-pending-timeout")
	switch {
	case expected == "member" && !n.Online():
		return lost
	case !n.Online() && limit > 0 && s.Now.Mono >= since+limit:
		return lost
	case expected == "down" && !s.Runs(n.UUID()):
		return gone
	case expected == "" && !n.Online() && s.Options.Bool("startup-fencing"):
		return lost // as if it were not in the ring
	case expected == "" && !n.Online():
		return gone
	}
	return asSeen
}

// missingSince returns the time since which a node has been in the ring without a controller that joins.
func (s *nodeStates) missingSince(n *peer.Node) (since time.Duration, missing bool) {
	mark := s.Record(n).Missing
	return mark.At, mark.Set && (!n.Online() || s.joins.isWaived(n.Member))
}

// watchMissing sets the timer for the next limit that a missing controller will exceed.
func (s *nodeStates) watchMissing() {
	var next time.Duration
	for _, n := range s.Peers.All() {
		since, missing := s.missingSince(n)
		if !missing {
			continue
		}
		for _, limit := range []string{"dc-deadtime", "node-pending-timeout"} {
			if at := since + s.Options.Duration(limit); at > s.Now.Mono && (next == 0 || at < next) {
				next = at
			}
		}
	}
	if next > 0 {
		s.Emit(step.SetTimer{Name: timerMissing, At: next})
	}
}
