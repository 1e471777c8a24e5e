// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/messaging"
)

// nodeStates keeps the node states, the quorum flag and the cluster's identity in the CIB up to date.
type nodeStates struct {
	*view.Cluster
	joins       *joins
	transitions *transitions
	writer      *writer

	written    map[messaging.NodeID]string // node_state attributes as last written
	lastQuorum string                      // have-quorum as last written
	attributes map[messaging.NodeID]*attributeLife
	dirty      bool              // the CIB has changed since it was last verified
	removing   map[string]string // for each removed node that may still be in the CIB, the XPath of its entry
}

func newNodeStates(c *view.Cluster) *nodeStates {
	return &nodeStates{
		Cluster:    c,
		written:    map[messaging.NodeID]string{},
		removing:   map[string]string{},
		attributes: map[messaging.NodeID]*attributeLife{},
	}
}

// markDirty schedules a check of the CIB against this DC's own knowledge; see
// [nodeStates.verifyCIB].
func (s *nodeStates) markDirty() { s.dirty = true }

// forgetWritten clears the cache of values that this DC has written. Call it after the CIB was
// replaced, because the new CIB may lack those values.
func (s *nodeStates) forgetWritten() {
	clear(s.written)
	s.lastQuorum = ""
}

// cancelRemoval stops retrying the deletion of a removed node from the CIB. Call it when the node has joined
// again.
func (s *nodeStates) cancelRemoval(name string) { delete(s.removing, name) }
