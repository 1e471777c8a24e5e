// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a restart of the whole cluster does not cause the promotion of a second clone instance.
// The promoted instance runs on the remote node node4. The connection to node4 depends on a running instance of
// the clone, which does not have to be promoted. The resource "app" is ordered after the promotion, but no
// connection resource depends on app.
func TestUnrelatedOrderingDoesNotCauseSecondPromotion(t *testing.T) {
	steps := func(meta, order string) string {
		return tracedRemote + tracedDatabase + "clone dbs db meta promotable=true " + meta + "\nlocation lead dbs role=Promoted 200: node4" +
			"|crm_attribute -n ready -v 1 -N node3|crm_attribute -n ready -v 1 -l reboot -N node4" +
			"|load location usable dbs " + exclusiveRule + "\ncolocation near inf: node4 dbs|idle|file top.db.node4" +
			"|load primitive net ocf:test:traced\nlocation local net -inf: node4|idle|load order route Mandatory: net node4|idle" +
			"|load primitive app ocf:test:traced\nlocation inside app -inf: node4\norder after " + order + "|idle" +
			"|file top.db.node4|never VIOLATION|sh echo 3 >slow.start.net" + stepsColdStart + "|sleep 9"
	}
	runNestedCases(t, map[string]string{
		"control":   steps("", "Mandatory: dbs:promote app:start"),
		"clone-min": steps("clone-min=1", "Mandatory: dbs:promote app:start"),
		"set":       steps("", "Mandatory: [ dbs:promote ] app:start"),
		"optional":  steps("", "Optional: dbs:promote net:start"),
	})
}
