// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"

	"github.com/quorate/quorate/crmd/wire"
)

// remove deletes a node's entries. If the CIB refuses, [nodeStates.retryWrites] tries again.
func (s *nodeStates) remove(name string) {
	b := &batch{then: func(err error) {
		if err == nil {
			delete(s.removing, name)
		}
	}}
	// Delete the node_state only if the node's entry in the nodes section is gone. A node with an entry but no
	// node_state would be subject to startup fencing.
	state := fmt.Sprintf("[not(configuration/nodes/node[@uname='%s'])]/status/node_state[@uname='%[1]s']", xpathSafe(name))
	for _, path := range []string{s.removing[name], state} {
		s.writer.removeEntries("removal of "+name, path, b.add())
	}
}

// removeNode deletes a node's CIB entries after the node was removed from the cluster.
//
// If m.DeletesEntry is set, the sender of the message deletes the node's entry in the nodes
// section itself. The DC then deletes that entry only if it is empty, like the entries that
// [nodeStates.syncAbsentNodes] adds. An entry with attributes must be kept, because an
// administrator might already have added the node again.
func (s *nodeStates) removeNode(m *wire.RemoveNode) {
	name := m.Name
	s.removing[name] = fmt.Sprintf("/configuration/nodes/node[@uname='%s']", xpathSafe(name))
	if m.DeletesEntry {
		s.removing[name] += "[count(*)=0]"
	}
	s.remove(name)
	s.transitions.invalidate("node " + name + " removed")
}
