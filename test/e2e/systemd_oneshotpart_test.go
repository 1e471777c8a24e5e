// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import "testing"

// This test checks that the stop commands of a oneshot part count as much as those of the resource's own unit. The
// part holds the floating IP address, so the node has to be fenced exactly if the address might remain.
func TestStopFailsIfOneshotPartMayRemain(t *testing.T) {
	const (
		part     = "[Unit]\nPartOf=app.service\n"
		worker   = "[Unit]\nBindsTo=app.service\nAfter=app.service\n"
		reload   = "; systemctl daemon-reload; "
		leftover = "ExecStart=/bin/sh -c 'trap \"\" TERM; sleep 1000 &'\nTimeoutStopSec=2\n"
	)
	working, failing := addressUnit("oneshot", deleteAddressCommand), addressUnit("oneshot", "/bin/false")
	for _, tc := range []struct {
		name, unit, command string
		wantFencing         bool
	}{
		{"working command", part + working, standbyOfNode1, false},
		{"harmless failure", part + working + "ExecStop=-/bin/false\n", standbyOfNode1, false},
		{"killed leftover process", part + working + leftover, standbyOfNode1, false},
		{"failing command", part + failing, standbyOfNode1, true},
		{"failing command of a worker", worker + failing, standbyOfNode1, true},
		{"failing command after a crash", worker + failing, crashApp, true},
		{"failing command before the stop", part + failing, "systemctl stop worker; " + standbyOfNode1, true},
		{"removed file", part + working, "rm " + workerFile + reload + standbyOfNode1, true},
		{"masked", part + working, "ln -sf /dev/null " + workerFile + reload + standbyOfNode1, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := startAppOnNode1(t, "2s", map[string]string{
				"app.service":    "[Unit]\nWants=worker.service\n" + idleService,
				"worker.service": tc.unit,
			})
			c.run(c.Node(1), "sh", "-ec", tc.command)
			c.checkAddressMovesToNode2()
			if fenced := len(c.Fence().Records()) > 0; fenced != tc.wantFencing {
				t.Errorf("fenced = %v, want %v", fenced, tc.wantFencing)
			}
		})
	}
}

// This test checks that a probe notices the failed stop command of a part after the administrator has stopped the
// resource's unit during maintenance.
func TestProbeNoticesFailedStopCommandOfPart(t *testing.T) {
	c := startAppOnNode1(t, "2s", map[string]string{
		"app.service":    "[Unit]\nWants=worker.service\n" + idleService,
		"worker.service": "[Unit]\nPartOf=app.service\nAfter=app.service\n" + addressUnit("oneshot", "/bin/false"),
	})
	c.run(c.Node(1), "sh", "-ec", "crm -w configure property maintenance-mode=true; systemctl stop app; crm -w resource refresh r0; "+
		standbyOfNode1+"crm_attribute -n maintenance-mode -v false")
	c.checkAddressMovesToNode2()
}
