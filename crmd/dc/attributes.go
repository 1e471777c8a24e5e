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

// outdate begins to doubt a node's transient attributes.
func (d *Controller) outdate(n *peer.Node) {
	a := &d.Record(n).Attributes
	if a.Expiry.Set {
		return
	}
	a.Expiry = nodes.MarkAt(d.Now.Mono + d.Cfg.Grace)
	d.armAttributes()
}

// revive decides on a node's transient attributes when its controller joins again.
func (d *Controller) revive(n *peer.Node, boot string) {
	r := d.Record(n)
	if !r.Attributes.Expiry.Set {
		return
	}
	r.Attributes.Expiry = nodes.Mark{}
	if !r.SameController(boot) && d.hasAttributes(n) {
		d.eraseAttributes(n, nil)
	}
}

// attributesOver drops the attributes of nodes that did not come back.
func (d *Controller) attributesOver() {
	for _, n := range d.Peers.All() {
		a := &d.Record(n).Attributes
		if !a.Expiry.Set || a.Expiry.At > d.Now.Mono {
			continue
		}
		a.Expiry = nodes.Mark{}
		if !n.Online() && d.hasAttributes(n) {
			d.eraseAttributes(n, nil)
		}
	}
	d.armAttributes()
}

// armAttributes sets the timer for the node whose time is over first.
func (d *Controller) armAttributes() {
	var next nodes.Mark
	for _, r := range d.Nodes.All() {
		if at := r.Attributes.Expiry; at.Set && (!next.Set || at.At < next.At) {
			next = at
		}
	}
	if next.Set {
		d.Emit(step.SetTimer{Name: timerAttributes, At: next.At})
	}
}

// eraseAttributes drops a node's transient attributes. Where the CIB refuses that, they
// go before the node is a member again.
func (d *Controller) eraseAttributes(n *peer.Node, then func(error)) {
	d.Record(n).Attributes.Stale = true
	d.deleteOwn(n.UUID(), fmt.Sprintf("//node_state[@id='%s']/transient_attributes", n.UUID()), func(err error) {
		if err == nil {
			d.Record(n).Attributes.Stale = false
		}
		if then != nil {
			then(err)
		}
	})
}

func (d *Controller) hasAttributes(n *peer.Node) bool {
	return document.Child(d.NodeState(n.UUID()), "transient_attributes") != nil
}
