// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status_test

import (
	"testing"

	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/status"
)

func TestGuestNodesAreCreatedInLocationOnlyMode(t *testing.T) {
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
