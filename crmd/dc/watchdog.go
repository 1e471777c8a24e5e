// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
)

// A controller records in its node_state that it has armed a watchdog. The other nodes rely on this record when
// they use watchdog fencing, in which they only wait for the watchdog to reset the node. The record must therefore
// be cleared once the watchdog is disarmed. If a node cannot clear its own record, the DC clears the record for
// that node.

// clearWatchdogs corrects outdated watchdog records. If a node_state shows an armed watchdog but the DC knows that the
// watchdog is not armed, the method updates that node_state.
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
	if !n.Online() && s.Record(n).Is(nodes.Detached, nodes.Stopped, nodes.Booting) {
		return "the node has not armed its watchdog since it last shut down"
	}
	return ""
}
