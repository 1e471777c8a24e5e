// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/messaging"
)

// nodeStates keeps the node states, the quorum flag and the cluster's identity in the CIB up to date.
type nodeStates struct {
	*view.Cluster
	joins       stateJoins
	transitions stateTransitions
	writer      stateWriter

	tenure     step.Token                  // changes each time this controller wins an election
	written    map[messaging.NodeID]string // node_state attributes as last written
	lastQuorum string                      // have-quorum as last written
	dirty      bool                        // the CIB has changed since it was last verified
	removing   map[string]string           // for each removed node that may still be in the CIB, the XPath of its entry
	disarmed   map[messaging.NodeID]bool   // nodes whose watchdog record has been cleared
	migrations []migration                 // migrations whose target may need a probe
	unfinished []migration                 // migrations that are recorded only in the source node's history
	scanned    bool                        // the CIB has been searched for unfinished migrations
}

// stateJoins lists the methods of [joins] that [nodeStates] calls.
type stateJoins interface {
	isWaived(m messaging.MemberID) bool
	phase(m messaging.MemberID) join.Phase
	restoreMembers()
}

// stateTransitions lists the methods of [transitions] that [nodeStates] calls.
type stateTransitions interface {
	invalidate(why string)
	schedule(why string)
}

// stateWriter lists the methods of the CIB [writer] that [nodeStates] calls.
type stateWriter interface {
	claimRole()
	forgetRefusals()
	isCIBBehind() bool
	mergeInto(what, xpath string, e *etree.Element)
	deleteStatus(uuid, xpath string, then func(error))
	eraseHistory(uuid string, then func(error))
	write(what string, req cib.Request)
	replaceIfUnchanged(what, path string, e *etree.Element, then func(cib.Version, error))
	writeStatus(what string, nodeState *etree.Element)
	removeEntries(what, path string, then func(cib.Version, error))
	repeatAttrs()
	isWriting() bool
}

func newNodeStates(c *view.Cluster) *nodeStates {
	return &nodeStates{
		Cluster:  c,
		tenure:   c.NextToken(),
		written:  map[messaging.NodeID]string{},
		removing: map[string]string{},
		disarmed: map[messaging.NodeID]bool{},
	}
}

// markDirty schedules a check of the CIB against this DC's own knowledge; see
// [nodeStates.verifyCIB].
func (s *nodeStates) markDirty() { s.dirty = true }

// forgetWritten clears the cache of values that this DC has written. Call it after the CIB was
// replaced, because the new CIB may lack those values.
func (s *nodeStates) forgetWritten() {
	clear(s.written)
	clear(s.disarmed)
	s.lastQuorum = ""
}

// cancelRemoval stops retrying the deletion of a removed node from the CIB. Call it when the node has joined
// again.
func (s *nodeStates) cancelRemoval(name string) { delete(s.removing, name) }
