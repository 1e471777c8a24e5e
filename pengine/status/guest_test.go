// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status_test

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/status"
)

func TestGuestNodesAreCreatedWithoutReadingStatus(t *testing.T) {
	root, err := terse.CIB("node n1\nprimitive vm meta.remote-node=guest1\n")
	if err != nil {
		t.Fatal(err)
	}
	c, err := status.Unpack(root, status.Settings{LocationOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	if n := c.FindNode("guest1"); n == nil || !n.Remote {
		t.Errorf("guest1 is %+v", n)
	}
}

// This test checks that a disconnected guest node counts as online only if its connection can start again. The
// connection cannot start while the guest's host is in maintenance.
func TestDisconnectedGuestIsOfflineDuringHostMaintenance(t *testing.T) {
	for maintenance, want := range map[string]bool{"false": true, "true": false} {
		root, err := terse.CIB("option dc-version=2.1.5-quorate\nnode n2\nnode n1 attr.maintenance=" + maintenance + `
primitive vm meta.remote-node=g
primitive p
xml status <node_state id="g" uname="g" remote_node="true" in_ccm="false"><lrm id="g" clean_disconnect="true"><lrm_resources/></lrm></node_state>
ran n1 vm start
ran n1 g stop type=remote
ran g p start`)
		if err != nil {
			t.Fatal(err)
		}
		c, err := status.Unpack(root, status.Settings{Now: time.Unix(1_800_000_000, 0)})
		if err != nil {
			t.Fatal(err)
		}
		if n := c.FindNode("g"); n.Online != want || n.RemoteReset || len(n.Running) != 1 {
			t.Errorf("with maintenance=%s, the guest is %+v", maintenance, n)
		}
	}
}
