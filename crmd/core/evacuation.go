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

// noteEvacuationProgress extends the time allowed for an evacuation, which moves all resources off a node whose
// controller keeps crashing. It does so if the node still has resources and the cluster is making progress. Progress
// means that an operation is running or has completed. Operations on other nodes count too, because the node's stops
// may have to wait for them.
//
// The node's own operations are taken from its join report, not from the CIB. If the node's controller always crashes
// before it can write a result, the CIB shows an operation as pending forever.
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

// noteImmovableResources extends the deadline for moving resources off a node if the DC is idle and resources remain
// there. An idle DC has decided to leave those resources in place, for example because they are unmanaged or blocked.
// No recovery is waiting for the node, so the deadline should not expire.
func (c *Core) noteImmovableResources() {
	v := c.view
	for _, n := range v.Peers.All() {
		if r := v.Record(n); c.dcState.Idle && r.Evacuating() && n.Online() && c.mayRun(n.UUID()) {
			r.ExtendEvacuation(v.Now.Mono)
		}
	}
}
