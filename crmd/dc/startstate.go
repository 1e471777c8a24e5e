// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/messaging"
)

// applyStartStates sets the attribute "standby" of each member that has asked for that in its join. It returns the
// members that must be treated as in standby because the CIB does not show the attribute yet.
//
// Call it before each scheduler run. The run does not wait for these writes, so that a refused write cannot block a
// recovery. The writes wait for quorum, because a merge would discard them.
func (j *joins) applyStartStates() (standby []*peer.Node) {
	for _, m := range j.Members {
		n, wanted := j.Peers.ByMember(m), j.startStandby[m]
		if n == nil || wanted == "" {
			continue
		}
		if value.True(wanted) {
			standby = append(standby, n)
		}
		if j.MayRunResources() && !j.DistrustsCIB() {
			j.storeStandby(m, n, wanted)
		}
	}
	return standby
}

func (j *joins) storeStandby(m messaging.MemberID, n *peer.Node, wanted string) {
	place := attrs.Place{Scope: attrs.ScopeNodes, NodeID: n.UUID(), NodeName: n.Name, Name: "standby"}
	section, data := place.Update(j.Root, wanted)
	j.Log(step.Info, "setting the standby attribute of a node as its PCMK_node_start_state requires", "node", n.Name, "standby", wanted)
	req := cib.Request{Op: cib.OpModify, Section: section, Data: document.Compact(data)}
	j.writer.writeThen("start state of "+n.Name, req, func(_ cib.Version, err error) {
		if err == nil {
			delete(j.startStandby, m)
		}
	})
}
