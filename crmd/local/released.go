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

// A merge keeps the status section of only one partition. If this node disconnected a remote node in the partition whose
// status is discarded, the CIB no longer shows that the remote node is idle or left during maintenance. The scheduler
// would fence the remote node if no connection succeeds. This node therefore writes the remote node's final state again
// after a merge.

// A releasedRemote is the final state of a remote node that this node has disconnected cleanly, or while it was idle.
type releasedRemote struct {
	attachment string
	state      *etree.Element // the update of its node_state
	history    *etree.Element // its lrm element
}

// restoreReleased records the released remote nodes as disconnected again if the CIB has lost that fact.
//
// Each write requires that the CIB still describes this node's own attachment. A later connection or a fencing is
// therefore never overwritten.
func (l *Node) restoreReleased() {
	if l.Speakers.Version() < machineRecordsSince {
		clear(l.released)
	}
	for _, name := range slices.Sorted(maps.Keys(l.released)) {
		r, state := l.released[name], l.NodeState(name)
		if document.Get(state, attachmentAttr) != r.attachment || document.Get(state, "in_ccm") != "true" || l.heldElsewhere(name) {
			continue
		}
		l.Log(step.Info, "recording a remote node as disconnected again because a CIB merge discarded that record", "node", name)
		path := fmt.Sprintf("/cib/status/node_state[@id=%s and @%s=%s and @in_ccm='true']",
			xpath.Literal(name), attachmentAttr, xpath.Literal(r.attachment))
		l.ownWrite(cib.Request{Op: cib.OpReplace, XPath: path + "/lrm", Data: document.Compact(r.history)}, nil)
		l.ownWrite(cib.Request{Op: cib.OpModify, XPath: path, Data: document.Compact(r.state)}, nil)
	}
}
