// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
)

// The transient attributes of a node are those of its present life. When a node
// leaves the ring nobody knows yet whether its life is over: its messaging daemon
// may have been restarted alone. So they stay for a while. They go when the node
// does not come back in time, when it comes back with another controller, or when
// it was fenced.

// startExpiry begins to doubt a node's transient attributes.
func (s *nodeStates) startExpiry(n *peer.Node) {
	a := &s.Record(n).Attributes
	if a.Expiry.Set {
		return
	}
	a.Expiry = nodes.MarkAt(s.Now.Mono + s.Cfg.Grace)
	s.armAttributes()
}

// cancelExpiry decides on a node's transient attributes when its controller joins again.
func (s *nodeStates) cancelExpiry(n *peer.Node, boot string) {
	r := s.Record(n)
	if !r.Attributes.Expiry.Set {
		return
	}
	r.Attributes.Expiry = nodes.Mark{}
	if !r.SameController(boot) && s.hasAttributes(n) {
		s.eraseAttributes(n, nil)
	}
}

// expireAttributes drops the attributes of nodes that did not come back.
func (s *nodeStates) expireAttributes() {
	for _, n := range s.Peers.All() {
		a := &s.Record(n).Attributes
		if !a.Expiry.Set || a.Expiry.At > s.Now.Mono {
			continue
		}
		a.Expiry = nodes.Mark{}
		if !n.Online() && s.hasAttributes(n) {
			s.eraseAttributes(n, nil)
		}
	}
	s.armAttributes()
}

// armAttributes sets the timer for the node whose time is over first.
func (s *nodeStates) armAttributes() {
	var next nodes.Mark
	for _, r := range s.Nodes.All() {
		if at := r.Attributes.Expiry; at.Set && (!next.Set || at.At < next.At) {
			next = at
		}
	}
	if next.Set {
		s.Emit(step.SetTimer{Name: timerAttributes, At: next.At})
	}
}

// eraseAttributes drops a node's transient attributes. Where the CIB refuses that, they
// go before the node is a member again.
func (s *nodeStates) eraseAttributes(n *peer.Node, then func(error)) {
	s.Record(n).Attributes.Stale = true
	s.writer.deleteStatus(n.UUID(), fmt.Sprintf("//node_state[@id='%s']/transient_attributes", n.UUID()), func(err error) {
		if err == nil {
			s.Record(n).Attributes.Stale = false
		}
		if then != nil {
			then(err)
		}
	})
}

func (s *nodeStates) hasAttributes(n *peer.Node) bool {
	return document.Child(s.NodeState(n.UUID()), "transient_attributes") != nil
}
