// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/value"
)

// This file holds the node's part of PCMK_node_start_state. The node asks each DC that it joins to set its attribute
// "standby", until it has seen the result. The request must not outlast that moment, or a later change of DC would
// undo an administrator's "crm node online".

// checkStartState ends the request once the CIB of a partition that may run resources has the requested value.
func (l *Node) checkStartState() {
	if l.startStandby == "" || !l.Joined() || l.Stale || !l.MayRunResources() {
		return
	}
	_, pair := rule.PrecedenceOf(l.Root, l.NodeEntry(l.uuid), "instance_attributes").Unconditional().Source("standby")
	if value.True(document.Get(pair, "value")) == value.True(l.startStandby) {
		l.endStartState()
	}
}

func (l *Node) endStartState() {
	l.startStandby = ""
	l.Emit(step.StartStateDone{})
}
