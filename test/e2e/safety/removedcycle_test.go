// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that the order constraints of a deleted resource do not form a cycle with a new order constraint.
// The resources start in the order db, mid, app, where db is a clone with notifications. In maintenance mode, an
// administrator deletes mid, orders db after app, and changes a parameter of app. After the maintenance, app and db
// must restart. In the control case, the clone has no notifications.
func TestDeletedResourceCausesNoOrderingCycle(t *testing.T) {
	script := func(notify string) string {
		return "primitive db ocf:test:traced params many=1\nclone c db meta notify=" + notify + "\n" +
			"primitive mid ocf:test:traced params size=2\nprimitive app ocf:test:traced params size=111\n" +
			"order o Mandatory: c mid\norder p Mandatory: mid app" +
			"|crm configure property maintenance-mode=true|idle" +
			`|cibadmin --delete-all --force --xpath //configuration/*/*[(@id="mid")or(@id="o")or(@id="p")]` +
			"|load order q Mandatory: app c|crm resource param app set size 3" +
			"|crm configure property maintenance-mode=false|event start db|idle|calm"
	}
	runWalkCases(t, map[string]string{"control": script("false"), "notifications": script("true")})
}
