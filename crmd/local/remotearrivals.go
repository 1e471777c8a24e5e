// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/activelist"
	"github.com/quorate/quorate/lrmd"
)

// This file handles interrupted live migrations to a remote node. The remote node's executor
// takes no part in a migration until migrate_from. If the migration is interrupted before
// that, the executor's results show the resource as stopped, even if the resource has arrived.
// To cover this gap, the expected arrival is recorded both in the status section and in the
// executor (see [machine.expectArrival]). However, either record can be missing.

// forgetArrivals erases the history of each resource that might have migrated to a remote node unnoticed, which forces
// a probe. A resource qualifies if it was migrating to the node at either of two moments: when the node was cut off
// from its storage, or when the previous session ended. If the status section has lost the node's history, every
// inactive resource qualifies.
func (l *Node) forgetArrivals(r *remote, snap lrmd.Snapshot) {
	state := l.NodeState(r.name)
	lrm := document.Child(state, "lrm")
	expected := strings.Fields(document.Get(state, activelist.ArrivalsAttr))
	for _, e := range activelist.Parse(document.Get(lrm, activelist.Attr)) {
		if e.Type == "" { // The resource is an expected arrival, or is only suspected to be active.
			expected = append(expected, e.ID)
		}
	}
	for _, rsc := range r.history.Resources() {
		if (lrm == nil || slices.Contains(expected, rsc.ID)) && !rsc.Active() && !history.IsPending(rsc.Last()) {
			l.forgetOnRemote(r, rsc.ID)
			if slices.ContainsFunc(snap.Instances, func(i lrmd.Instance) bool { return i.Resource == rsc.ID && !i.Disowned }) {
				r.strays = append(r.strays, rsc.ID) // The executor's next snapshot will list it too.
			}
		}
	}
	for _, id := range expected {
		r.history.Suspect(id) // The node's new history must still demand the probe, even if probes are turned off.
	}
}

// forgetOnRemote erases a resource's history in a remote executor, which also cancels the resource's monitors. The
// remote node's state is written to the CIB only after the executor has confirmed the erasure. The order matters
// because the erasure might never happen. If the state were already in the CIB, the next cluster node to connect would
// find a history there and trust the executor's old results.
func (l *Node) forgetOnRemote(r *remote, rsc string) {
	r.history.Forget(rsc)
	r.erasures++
	t := r.NextToken()
	r.answers[t] = func(err error, _ int) {
		if err != nil {
			r.history.Suspect(rsc)
		}
		r.erasures--
		if r.live && !r.leaving {
			l.writeRemoteState(r)
		}
	}
	r.Emit(step.ForgetRsc{On: r.on, Token: t, Resource: rsc})
}
