// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/auth"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/totem"
)

// protocolPrefix is the prefix of the cmap keys about protocol versions. The keys show which version the ring uses, and
// which versions each node supports. They are computed on demand.
const protocolPrefix = "runtime.protocol."

func (e *Engine) protocolEntries() []messaging.CmapEntry {
	out := []messaging.CmapEntry{cmap.Str(fmt.Sprintf("%snode.%d", protocolPrefix, e.cfg.Self), e.guard.Speaks(e.cfg.Self).String())}
	if e.protocol > 0 {
		out = append(out, cmap.Uint(protocolPrefix+"version", 8, uint64(e.protocol)))
	}
	for id := range e.peers {
		if r := e.guard.Speaks(id); r.Valid() {
			out = append(out, cmap.Str(fmt.Sprintf("%snode.%d", protocolPrefix, id), r.String()))
		}
		if why := e.versionMismatch(id); why != "" {
			out = append(out, cmap.Str(fmt.Sprintf("%srefused.%d", protocolPrefix, id), e.nameOf(id)+" "+why))
		}
	}
	return out
}

// versionMismatch returns a message for a node that has no protocol version in common with the
// local node. The message says which of the two nodes needs an upgrade. It is empty if the
// nodes are compatible or if the other node's versions are unknown.
func (e *Engine) versionMismatch(id messaging.NodeID) string {
	theirs := e.guard.Speaks(id)
	if !theirs.Valid() {
		return ""
	}
	return e.guard.Speaks(e.cfg.Self).Refusal(e.nameOf(id), theirs)
}

// nameOf returns a node's name for use in messages.
func (e *Engine) nameOf(id messaging.NodeID) string {
	name := e.names[id]
	if i := slices.IndexFunc(e.cfg.Nodes, func(n Node) bool { return n.ID == id }); i >= 0 {
		name = cmp.Or(e.cfg.Nodes[i].Name, name)
	}
	return cmp.Or(name, fmt.Sprintf("node %d", id))
}

// excludeIncompatible logs that a peer's protocol version is too old or too new, and tells the Totem state machine that
// the peer is down. Totem passes that report on to the other nodes. The report matters if a third node is compatible
// with both this node and the peer. Without the report, that third node would try to bring both into one ring.
func (e *Engine) excludeIncompatible(id messaging.NodeID) {
	why := e.versionMismatch(id)
	if why == "" {
		return // the node has been upgraded meanwhile
	}
	e.cfg.Log.Warn("excluding a node because it has no protocol version in common with the ring",
		"node", uint32(id), "reason", string(auth.NoProtocol), "explanation", e.nameOf(id)+" "+why)
	e.step(&totem.SuspectDown{Nodes: []messaging.NodeID{id}})
}
