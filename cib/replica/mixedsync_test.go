// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// upgrade reboots a node. After the reboot, the node runs the current release, unless w.releases specifies a different
// release.
func (w *simCluster) upgrade(n *node) {
	w.crash(n)
	w.drain()
	w.start(n)
	w.drain()
}

// This test checks that a dampened attribute value is not written early during a rolling
// upgrade. While the group includes an older release, an administrator's write can trigger a
// synchronization whose only purpose is to compare the members' documents. That
// synchronization must leave the dampened value pending.
func TestWriteDuringUpgradeDoesNotFlushDampenedAttribute(t *testing.T) {
	w := newRunningCluster(t, 3, withoutTerms)
	w.quiet = true
	n := w.nodes[0]
	w.upgrade(n)
	pingd(w, n, "1000")
	w.fireTimers(n)
	w.drain()

	pingd(w, n, "0")
	w.request(n, cib.Request{Op: cib.OpDeleteAll, XPath: "//constraints/rsc_location"})
	w.drain()
	if got := pingdInDocument(n); got != "1000" {
		t.Errorf("pingd is %q before its delay has passed", got)
	}
	w.fireTimers(n)
	w.drain()
	if got := pingdInDocument(n); got != "0" {
		t.Errorf("pingd is %q after its delay", got)
	}
}

// This test checks that a ticket stays granted if it is granted, revoked and granted again during a rolling
// upgrade. The current release tells grants apart by unique names, but an older release omits those names when it
// sends the status section. The upgraded members must then generate a name for the second grant that differs from
// the name of the revoked grant.
func TestTicketCanBeRevokedAndGrantedAgainDuringAnUpgrade(t *testing.T) {
	w := newRunningCluster(t, 3, withoutTerms)
	w.quiet = true
	w.setTicket(w.nodes[0], true)
	w.drain()
	w.mutate = func(m *message) {
		var status statusPart
		if m.Kind == kindPart && m.Part.Status && decode(m.Part.Data, &status) == nil {
			status.Grants = nil
			m.Part.Data = encode(&status)
		}
	}
	w.upgrade(w.nodes[2])
	for _, granted := range []bool{false, true} {
		w.setTicket(w.nodes[0], granted)
		w.drain()
	}
	w.upgrade(w.nodes[1])
	w.mutate = nil // From here on, the status section comes from an upgraded member.
	w.upgrade(w.nodes[0])
	for _, n := range w.nodes {
		if !isGranted(n.core) {
			t.Errorf("the ticket is not granted on node %d", n.id)
		}
	}
}
