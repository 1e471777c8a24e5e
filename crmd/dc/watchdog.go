// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
)

// A controller records in its node_state that it has armed a watchdog, and the other nodes rely
// on that record to fence the node by waiting. The record must be cleared once the watchdog is
// disarmed. The DC clears it on behalf of nodes that cannot do so themselves.

// clearWatchdogs clears the record of every watchdog that is known not to be armed.
func (s *nodeStates) clearWatchdogs() {
	for _, n := range s.Peers.All() {
		why := s.whyDisarmed(n)
		if why == "" || fencing.Armed(s.NodeState(n.UUID())) == 0 {
			delete(s.disarmed, n.ID)
			continue
		}
		if s.disarmed[n.ID] {
			continue
		}
		s.disarmed[n.ID] = true
		state := document.New("node_state", "id", n.UUID(), fencing.WatchdogTimeout, "0", fencing.WatchdogNote, why)
		s.writer.writeStatus("watchdog of "+n.Name, state)
	}
}

// whyDisarmed returns why a node cannot have an armed watchdog, or "" if it may have one.
func (s *nodeStates) whyDisarmed(n *peer.Node) string {
	switch {
	case n.Online() && s.joins.isFirstRelease(n.Member):
		return "the node runs a release that does not arm a watchdog"
	case !n.Online() && s.Record(n).Is(nodes.Detached, nodes.Stopped, nodes.Booting):
		return "the node has shut down and has not armed its watchdog since"
	}
	return ""
}
