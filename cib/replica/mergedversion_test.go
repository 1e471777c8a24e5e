// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/patch"
)

// This test checks that the configuration that wins a merge gets a higher epoch than the discarded configuration. Each
// side of a split makes one change, so both sides reach the same epoch. The merge must raise the epoch, because clients
// compare versions to detect a concurrent change.
func TestMergeRaisesEpochAboveDiscardedConfiguration(t *testing.T) {
	w := newRunningCluster(t, 3)
	w.quiet = true
	loser := w.nodes[2]
	w.isolate(loser)
	w.drain()
	w.commit(loser, 1)
	w.commit(w.nodes[0], 1)
	before := operation.VersionOf(loser.core.Root())
	w.healAndDrain()
	if after := operation.VersionOf(loser.core.Root()); compareEpochs(after, before) <= 0 {
		t.Errorf("the configuration was replaced, and its version went from %v to %v", before, after)
	}
}

// This test checks that an abandoned request to grant a ticket cannot undo a later revocation of the ticket. Node 3's
// replica joins and hangs, which stalls the synchronization. A request on node 2 to grant the ticket is queued, and the
// request times out. A client on node 1 then revokes the ticket. When the synchronization restarts, node 2 must not
// send the abandoned request again.
func TestTimedOutRequestDoesNotGrantRevokedTicket(t *testing.T) {
	w := newRunningCluster(t, 3)
	w.quiet = true
	revoker, granter, hanging := w.nodes[0], w.nodes[1], w.nodes[2]
	w.kill(hanging)
	w.drain()
	w.start(hanging)
	hanging.inbox, hanging.paused = nil, true
	run := func() {
		for range 10 {
			for _, n := range w.nodes[:2] {
				w.run(n, -1)
				w.deliverNext(n)
			}
		}
	}
	run()
	w.setTicket(granter, true)
	run()
	w.handle(granter, &GiveUp{ID: granter.next})
	revoker.asked[revoker.next+1] = "revocation"
	w.setTicket(revoker, false)
	run()
	w.kill(hanging)
	w.drain()
	if !w.acked["revocation"] || isGranted(revoker.core) {
		t.Errorf("revocation acknowledged: %t, granted: %t", w.acked["revocation"], isGranted(revoker.core))
	}
}

// This test checks that a patchset is refused if it was computed from a configuration that a merge has discarded.
// Node 3 is isolated. Node 3 and the majority each change the configuration once, so both reach the same epoch. A
// client computes a patchset from node 3's configuration and submits it after the merge. Applying the patchset
// would undo the majority's acknowledged write.
func TestPatchsetForDiscardedConfigurationIsRefused(t *testing.T) {
	w := newRunningCluster(t, 3)
	w.quiet = true
	first, loser := w.nodes[0], w.nodes[2]
	w.request(first, cib.Request{Op: cib.OpCreate, Section: "resources", Data: []byte(`<primitive id="db" class="lsb" type="old"/>`)})
	w.drain()
	w.isolate(loser)
	w.drain()
	w.request(loser, cib.Request{Op: cib.OpCreate, Section: "nodes", HeldOnly: true, Data: []byte(`<node id="3" uname="c"/>`)})
	w.request(first, cib.Request{Op: cib.OpModify, Section: "resources", Data: []byte(`<primitive id="db" type="new"/>`)})
	w.drain()
	read := loser.core.Root()
	next := document.Clone(read)
	document.Set(document.ByID(next, "primitive", "db"), "description", "database")
	diff := patch.Make(read, next)
	patch.IgnoreStatusVersion(diff, read)
	w.healAndDrain()
	w.request(loser, cib.Request{Op: cib.OpApplyPatch, Data: document.Compact(diff)})
	w.drain()
	if got := document.Get(document.ByID(first.core.Root(), "primitive", "db"), "type"); got != "new" {
		t.Errorf("the type is %q, so the acknowledged write is lost", got)
	}
}
