// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"strings"
	"testing"
)

// The cluster would start the resources of the deleted node elsewhere, although they may still run there.
func TestUnfencedNodeIsNotDeletedWithoutConfirmation(t *testing.T) {
	for expected, refuses := range map[string]bool{"member": true, "down": false} {
		store := storeWith(t, `<configuration><nodes><node id="1" uname="node1"/></nodes></configuration><status>`+
			`<node_state id="1" uname="node1" in_ccm="false" crmd="offline" join="down" expected="`+expected+`"/></status>`)
		out, _ := runOn(t, &startingDaemon{Store: store, outdated: store}, "crm node delete node1", "")
		if strings.Contains(out, "has not been fenced") != refuses {
			t.Errorf("with expected=%s, the output is %q", expected, out)
		}
	}
}
