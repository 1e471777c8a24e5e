// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"fmt"
	"maps"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/xpath"
	"github.com/quorate/quorate/crmd/step"
)

// When partitions merge, the CIB keeps the status section of only one partition. Suppose that this node
// disconnected a remote node during the split, and the status section of this node's partition is discarded. The
// merged CIB then does not show that the remote node is idle, or that it was disconnected during maintenance. If
// no cluster node could connect to the remote node, the scheduler would fence it. This node therefore writes the
// remote node's final state again after a merge.

// A releasedRemote holds the final state of a remote node that this node has disconnected. The state is saved only
// if the disconnect was clean or the remote node was idle.
type releasedRemote struct {
	attachment string
	state      *etree.Element // the update of its node_state
	history    *etree.Element // its lrm element
}

// restoreReleased corrects the CIB if it wrongly shows a remote node as connected after this
// node has disconnected it. The method writes the remote node's saved final state again.
//
// The write takes effect only if this node's connection is still the latest one that the CIB
// records for the remote node. It therefore never overwrites the record of a later connection
// or of a fencing.
func (l *Node) restoreReleased() {
	for _, name := range slices.Sorted(maps.Keys(l.released)) {
		r, state := l.released[name], l.NodeState(name)
		if document.Get(state, attachmentAttr) != r.attachment || document.Get(state, "in_ccm") != "true" || l.heldElsewhere(name) {
			continue
		}
		l.Log(step.Info, "marking a remote node as disconnected again, because that state was lost in a CIB merge",
			"node", name)
		path := fmt.Sprintf("/cib/status/node_state[@id=%s and @%s=%s and @in_ccm='true']",
			xpath.Literal(name), attachmentAttr, xpath.Literal(r.attachment))
		l.ownWrite(cib.Request{Op: cib.OpReplace, XPath: path + "/lrm", Data: document.Compact(r.history)}, nil)
		l.ownWrite(cib.Request{Op: cib.OpModify, XPath: path, Data: document.Compact(r.state)}, nil)
	}
}
