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

// noteEvacuationProgress extends the deadline of a node's evacuation. An evacuation moves all resources off a node
// whose controller keeps crashing. The deadline is extended if the node still has resources and the cluster is
// making progress, which means that an operation is running or has completed since the last call. Operations on
// other nodes count too, because the stops on the evacuated node might have to wait for those operations.
//
// The operations of the evacuated node are read from its join report, not from the CIB. The CIB would show an
// operation as pending forever if the node's controller always crashed before it could write the result.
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

// noteImmovableResources extends the deadline of a node's evacuation if the DC is idle although the node still has
// resources. In that case, the DC has decided to leave those resources in place, for example because they are
// unmanaged or blocked. No recovery is waiting for the node, so the deadline should not expire.
func (c *Core) noteImmovableResources() {
	v := c.view
	for _, n := range v.Peers.All() {
		if r := v.Record(n); c.dcState.Idle && r.Evacuating() && n.Online() && c.mayRun(n.UUID()) {
			r.ExtendEvacuation(v.Now.Mono)
		}
	}
}
