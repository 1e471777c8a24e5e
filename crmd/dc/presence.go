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

// This file decides how the CIB describes a node that is in the ring but has not joined. If fencing is enabled,
// the scheduler treats such a node as pending, and starts no resource anywhere until the node has been probed.
// Waiting is correct while the node boots, but a controller that never starts must not block the cluster forever.

// The presence type determines how the CIB describes a node that is in the ring.
type presence int

const (
	// presenceActual means that the CIB shows the node's actual membership in the ring and the
	// process group.
	presenceActual presence = iota
	// presenceDown means that the node counts as powered off. The node shut down cleanly or was
	// fenced, and has run nothing since.
	presenceDown
	// presenceLost means that the node must be fenced, because it may still run resources.
	presenceLost
)

func (s *nodeStates) presence(n *peer.Node) presence {
	r := s.Record(n)
	since, missing := s.missingSince(n)
	expected := document.Get(s.NodeState(n.UUID()), "expected")
	switch {
	case !n.Ring || !s.Options.Bool("stonith-enabled"):
		return presenceActual
	case r.Is(nodes.CrashLooping) && expected == "down" && !s.Runs(n.UUID()):
		return presenceDown
	case r.Is(nodes.Unconfirmed, nodes.CrashLooping):
		return presenceLost
	case r.Clean():
		return presenceDown
	case r.Vanished() && expected != "down":
		return presenceLost // The node must stay lost even if the status section was erased.
	case !missing || s.Now.Mono < since+s.Options.Duration("dc-deadtime"):
		return presenceActual
	}
	limit := s.Options.Duration("node-pending-timeout")
	switch {
	case expected == "member" && !n.Online():
		return presenceLost
	case !n.Online() && limit > 0 && s.Now.Mono >= since+limit:
		return presenceLost
	case expected == "down" && (!n.Online() || !s.Runs(n.UUID())):
		// The node keeps its operation history in the CIB. If that history shows an active, managed resource, the
		// scheduler still fences the node.
		return presenceDown
	case expected == "" && !n.Online() && s.Options.Bool("startup-fencing"):
		return presenceLost // startup fencing applies, as it does to a node outside the ring
	case expected == "" && !n.Online():
		return presenceDown
	}
	return presenceActual
}

// missingSince reports whether a node is missing, and if so, since when. A node is missing if it is in the ring,
// but its controller is absent or has failed to join.
func (s *nodeStates) missingSince(n *peer.Node) (since time.Duration, missing bool) {
	mark := s.Record(n).Missing
	return mark.At, mark.Set && (!n.Online() || s.joins.isWaived(n.Member))
}

// setMissingTimer sets the timer for the next time at which dc-deadtime or node-pending-timeout expires for a node
// whose controller is missing.
func (s *nodeStates) setMissingTimer() {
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
