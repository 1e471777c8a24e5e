// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/wire"
)

// noteEvacuationProgress extends the evacuation of a node that still has resources, provided that operations are
// running or have completed. Operations on other nodes count, because the node's stops may be ordered after them.
//
// The node's own operations are taken from its join report. Its history in the CIB could show an operation as
// pending forever, if each controller dies before it can write.
func (c *Core) noteEvacuationProgress(n *peer.Node, report *wire.JoinConfirm) {
	v := c.view
	if !v.Record(n).Evacuating() || !c.mayRun(n.UUID()) {
		return
	}
	own, err := document.Parse(report.LRM)
	if err != nil {
		return
	}
	histories := []*etree.Element{own}
	for _, other := range v.Peers.All() {
		if r := v.Record(other); r.Working() && !r.Evacuating() {
			histories = append(histories, v.NodeState(other.UUID()))
		}
	}
	running := false
	var completed []string
	for _, h := range histories {
		for resource := range document.All(h, "lrm_resource") {
			last := history.Last(resource)
			running = running || history.IsPending(last)
			completed = append(completed, document.Get(last, "transition-key"))
		}
	}
	slices.Sort(completed)
	r := v.Record(n)
	if changed := r.NoteOperations(strings.Join(completed, " ")); changed || running {
		r.ExtendEvacuation(v.Now.Mono)
	}
}

// noteImmovableResources extends the evacuation of a node whose resources the DC has decided to leave in place,
// for example because they are unmanaged or blocked. An idle DC shows that the node holds up no recovery.
func (c *Core) noteImmovableResources() {
	v := c.view
	for _, n := range v.Peers.All() {
		if r := v.Record(n); c.dcState.Idle && r.Evacuating() && n.Online() && c.mayRun(n.UUID()) {
			r.ExtendEvacuation(v.Now.Mono)
		}
	}
}
