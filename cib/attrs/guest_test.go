// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
)

func TestAttributeUpdatePreservesGuestNodeType(t *testing.T) {
	root := document.Empty("")
	document.Add(document.Section(root, "status"), "node_state", "id", "guest1", "uname", "guest1", "remote_node", "true")
	document.Add(document.Section(root, "status"), "node_state", "id", "1", "uname", "node1")
	for id, want := range map[string]string{"guest1": "remote", "1": ""} {
		if _, node := (Place{Scope: ScopeNodes, NodeID: id, Name: "standby"}).Update(root, "on"); document.Get(node, "type") != want {
			t.Errorf("want the type %q: %s", want, document.Compact(node))
		}
	}
}
