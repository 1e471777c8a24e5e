// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test revokes a ticket with loss-policy=fence while a clone instance on node3 is still promoted. A failed
// demotion must not exempt node3 from fencing. When the ticket is revoked, the demotion has failed and a slow stop is
// running. In the control case, the demotion is still running. Node3 must be fenced in both cases.
func TestTicketRevocationFencesNodeAfterFailedDemotion(t *testing.T) {
	script := func(fault, moment string) string {
		return tracedService + "|crm_ticket -t site --grant --force|load " +
			"primitive db ocf:test:traced params many=1 op monitor interval=3s op monitor interval=2s role=Promoted " +
			"op stop interval=0 timeout=120s op demote interval=0 timeout=120s\n" +
			"clone dbs db meta promotable=true\nlocation top dbs role=Promoted 200: node3\nlocation never dbs role=Promoted rule -inf: #uname ne node3\n" +
			"rsc_ticket k site: dbs:Promoted loss-policy=fence|file top.db.node3|idle|sh " + fault +
			"|crm_ticket -t site --standby|event " + moment + "|crm_ticket -t site --revoke --force|sleep 15" +
			"|sh grep -q 'fencing node3' events.log"
	}
	runWalkCases(t, map[string]string{
		"control":         script("echo 30 >slow.demote.db", "demote db node3 begins"),
		"failed demotion": script("touch fail.demote.db; echo 30 >slow.stop.db", "stop db node3 begins"),
	})
}
