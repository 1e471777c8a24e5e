// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// The test units run these commands to add and remove the floating IP address. The test harness watches that address,
// so a test fails if its unit is ever active on two nodes.
var (
	addAddressCommand    = "ip address add " + floatingIP.String() + "/32 dev lo"
	deleteAddressCommand = "ip address del " + floatingIP.String() + "/32 dev lo"
)

func addressUnit(typ, stop string) string {
	return "[Service]\nType=" + typ + "\nRemainAfterExit=yes\nExecStart=" + addAddressCommand + "\nExecStop=" + stop + "\n"
}

// moveAddressUnit starts the systemd resource "vip" on node1, runs a command there, and then moves the resource to
// node2. It reports whether a node was fenced.
func moveAddressUnit(t *testing.T, files map[string]string, command string) (fenced bool) {
	t.Helper()
	c := clusterWithUnits(t, files)
	c.startGroupOnNode1("systemd:vip")
	c.run(c.Node(1), "sh", "-c", command)
	c.run(c.Node(2), "crm_standby", "-N", "node1", "-v", "on")
	c.awaitResourceOn("r0", c.Node(2))
	time.Sleep(time.Second) // Give the test harness time to notice a duplicate address.
	return len(c.Fence().Records()) > 0
}

// This test checks that a resource does not become active on two nodes if systemd skips its ExecStop= command
// during a move. If a unit has been masked or its file has been removed, systemd marks the unit as inactive
// without running that command.
func TestSkippedStopCommandDoesNotDuplicateService(t *testing.T) {
	t.Parallel()
	unit := addressUnit("oneshot", deleteAddressCommand)
	for name, command := range map[string]string{
		"untouched": "true",
		"masked":    "systemctl mask vip",
		"removed":   "rm /usr/lib/systemd/system/vip.service; systemctl daemon-reload",
	} {
		t.Run(name, func(t *testing.T) {
			moveAddressUnit(t, map[string]string{"/usr/lib/systemd/system/vip.service": unit}, command)
		})
	}
}

// If a service has no main process and its stop command fails, the service must not become active on two nodes. This
// covers services of any type with RemainAfterExit=yes, and the units that systemd generates for init scripts.
func TestStopFailureWithoutMainProcessDoesNotDuplicateService(t *testing.T) {
	t.Parallel()
	for _, typ := range []string{"oneshot", "simple", "forking"} {
		t.Run(typ, func(t *testing.T) {
			moveAddressUnit(t, map[string]string{"vip.service": addressUnit(typ, "/bin/false")}, "true")
		})
	}
	t.Run("generated", func(t *testing.T) {
		moveAddressUnit(t, map[string]string{"/etc/init.d/vip": "#!/bin/sh\n[ $1 = start ] && " + addAddressCommand + "\n"}, "true")
	})
}

// When a unit stops, systemd also stops the units that depend on it through PartOf=, BindsTo= or Requires=. The
// cluster must wait for those units before it starts the resource on another node.
func TestSystemdStopWaitsForBoundUnits(t *testing.T) {
	t.Parallel()
	for _, tie := range []string{"PartOf", "BindsTo", "Requires"} {
		t.Run(tie, func(t *testing.T) {
			moveAddressUnit(t, map[string]string{
				"vip.service": "[Unit]\nWants=worker.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n",
				"worker.service": "[Unit]\nBefore=vip.service\n" + tie + "=vip.service\n" +
					addressUnit("oneshot", "/bin/sh -c 'sleep 6; "+deleteAddressCommand+"'"),
			}, "true")
		})
	}
}

// This test checks that an executor restart does not make the cluster forget a failed stop and start the unit on
// another node. After a clean restart of the executor, the cluster probes the unit. The probe must not report the
// unit as stopped.
func TestExecutorRestartDoesNotHideFailedStopOfUnit(t *testing.T) {
	t.Parallel()
	for name, command := range map[string]string{
		"no restart":    "true",
		"crash":         "systemctl kill --kill-whom=main -s KILL quorate-lrmd",
		"clean restart": "systemctl restart quorate-lrmd",
	} {
		t.Run(name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{"vip.service": addressUnit("oneshot", "/bin/false")})
			c.startGroupOnNode1("systemd:vip")
			c.Fence().Refuse(true)
			c.run(c.Node(2), "crm_standby", "-N", "node1", "-v", "on")
			lab.Until(t, settleTimeout, "a fencing is attempted", func() error {
				if len(c.Fence().Records()) == 0 {
					return errors.New("the device has not been called")
				}
				return nil
			})
			c.run(c.Node(1), "sh", "-c", command)
			time.Sleep(20 * time.Second)
		})
	}
}

// This test checks that stopping a unit while it is reloading does not cause fencing. systemd would skip ExecStop=
// in that state, so the executor has to wait until the reload has ended.
func TestStopOfReloadingUnitCausesNoFencing(t *testing.T) {
	t.Parallel()
	unit := addressUnit("oneshot", deleteAddressCommand) + "ExecReload=/bin/sleep 5\n"
	for name, command := range map[string]string{
		"reloaded":  "systemctl reload vip",
		"reloading": "systemctl reload --no-block vip",
	} {
		t.Run(name, func(t *testing.T) {
			if moveAddressUnit(t, map[string]string{"vip.service": unit}, command) {
				t.Error("a healthy node was fenced")
			}
		})
	}
}

// A oneshot service must not become active on two nodes when its stop command fails, even if systemd unloads failed units.
func TestFailedStopOfGarbageCollectedUnitCausesFencing(t *testing.T) {
	t.Parallel()
	const edit = `d=/etc/systemd/system/vip.service.d; mkdir $d; printf '[Unit]\nCollectMode=inactive-or-failed\n' >$d/override.conf`
	if !moveAddressUnit(t, map[string]string{"vip.service": addressUnit("oneshot", "/bin/false")}, edit+"; systemctl daemon-reload") {
		t.Error("the node whose stop had failed was not fenced")
	}
}
