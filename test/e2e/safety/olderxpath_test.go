// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// This test checks that the revocation of a ticket is not lost in a cluster with mixed releases. The request uses an
// XPath function that the older release does not support. The revocation must either fail or stay in effect.
func TestTicketRevocationWithUnsupportedXPathIsNotLost(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	for title, tc := range map[string]struct{ first, others, function string }{
		"scenario":                       {present, old, "ends-with"},
		"control with XPath 1.0":         {present, old, "contains"},
		"control with this build":        {present, present, "ends-with"},
		"control with the older release": {old, old, "ends-with"},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.bin = tc.first
			c.start(1)
			c.startFrom(tc.others, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+service+"\nrsc_ticket needs site: svc loss-policy=stop")
			c.run(1, "crm_ticket -t site --grant --force")
			c.awaitService(1, 2, 3)
			if _, err := c.try(1, "cibadmin --delete --xpath //ticket_state["+tc.function+"(@id,'site')]"); err != nil {
				t.Log("the revocation was refused: ", err)
				return
			}
			c.pause(3 * time.Second)
			c.awaitIdle(1)
			if tickets := c.run(1, "crm_ticket -l"); strings.Contains(tickets, "granted") || len(c.activeNodes()) > 0 {
				t.Errorf("the acknowledged revocation is lost, and the service runs on %v:\n%s", c.activeNodes(), tickets)
			}
		})
	}
}
