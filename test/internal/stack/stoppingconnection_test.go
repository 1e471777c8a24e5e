// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a resource does not run twice if it prefers a remote node whose
// connection is being stopped. An administrator disables the connection resource, and enables
// it again before its stop has finished. In the control case, the stop finishes first.
func TestNoMigrationToRemoteNodeThatIsDisconnecting(t *testing.T) {
	delayStop := func(root *etree.Element) {
		document.Add(document.Child(document.ByID(root, "primitive", "far"), "operations"), "op",
			"id", "far-stop", "name", "stop", "interval", "0", "timeout", "20s", "start-delay", "6s")
		document.Add(document.Section(root, "constraints"), "rsc_location", "id", "holder", "rsc", "far", "node", "node1", "score", "10000")
	}
	const begin = "cluster nodes=3\nremote\nresource name=vm kind=vm prefer=far migrate_to=100ms\nconnection do=disable for="
	for name, fault := range map[string]string{
		"refresh":            "refresh after=5s",
		"controller crashes": "kill node=node2 daemon=crmd after=5s",
	} {
		t.Run(name, func(t *testing.T) {
			keepsGuarantees(t, variant{text: begin + "20s\n" + fault, edit: delayStop}, variant{text: begin + "3s\n" + fault, edit: delayStop}, nil)
		})
	}
}
