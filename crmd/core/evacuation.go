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

// noteEvacuationProgress extends the deadline for the evacuation of a node if the cluster is making progress. An
// evacuation moves all resources off a node whose controller keeps crashing. The deadline is extended only while
// the node still has resources.
//
// The cluster is making progress if an operation is running, or if an operation has completed after the previous
// call of this method. Operations on other nodes count too, because the stop actions on the evacuated node might
// have to wait for them.
//
// The operations of the evacuated node are read from its join report, not from the CIB. The CIB is unreliable here: if
// the node's controller always crashes before writing a result, the operation stays pending in the CIB forever.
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

// noteImmovableResources extends the deadline for the evacuation of a node if the node still has resources but the
// DC is idle. An idle DC has decided not to move these resources, for example because they are unmanaged or
// blocked. The node is then not delaying any recovery, so the deadline should not expire.
func (c *Core) noteImmovableResources() {
	v := c.view
	for _, n := range v.Peers.All() {
		if r := v.Record(n); c.dcState.Idle && r.Evacuating() && n.Online() && c.mayRun(n.UUID()) {
			r.ExtendEvacuation(v.Now.Mono)
		}
	}
}
