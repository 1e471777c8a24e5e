// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
)

// This test checks that the DC does not admit a rebooted node while the node's old "terminate"
// attribute is still in the CIB. The DC's deletions apply only if dc-uuid names that DC. After
// a merge or a failed write, dc-uuid can briefly name another node. The deletion of the
// attribute then reports success but has no effect.
func TestJoinWaitsForDeletionOfOldAttributes(t *testing.T) {
	for dc, erased := range map[string]bool{"1": true, "3": false} {
		d := controllerWith(t, `<node_state id="2" uname="node2"><transient_attributes id="2"><instance_attributes id="status-2">`+
			`<nvpair id="status-2-terminate" name="terminate" value="true"/></instance_attributes></transient_attributes></node_state>`)
		document.Set(d.Root, "validate-with", "none")
		document.Set(d.Root, "dc-uuid", dc)
		n := d.Peers.Get(2)
		n.Name = "node2"
		d.states.lifeOf(n).isStale = true
		admitted := false
		d.joins.register(n, false, func(err error) { admitted = err == nil })
		sent := d.Take()
		d.Root = afterWrites(d.Root, sent)
		for _, w := range actionsOf[step.Write](sent) {
			d.WriteDone(w.Token, cib.Version{}, nil)
		}
		if d.states.hasAttributes(n) == erased {
			t.Fatalf("DC %s: the scenario has not been set up", dc)
		}
		if stale := d.states.lifeOf(n).isStale; admitted != erased || stale == erased {
			t.Errorf("DC %s: admitted is %t, and to be erased again is %t", dc, admitted, stale)
		}
	}
}
