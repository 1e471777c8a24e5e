// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// These units hold the floating address, so the witness fails a test if one of them is in effect on two nodes.
var (
	addAddressCommand    = "ip address add " + floatingIP.String() + "/32 dev lo"
	deleteAddressCommand = "ip address del " + floatingIP.String() + "/32 dev lo"
)

func addressUnit(typ, stop string) string {
	return "[Service]\nType=" + typ + "\nRemainAfterExit=yes\nExecStart=" + addAddressCommand + "\nExecStop=" + stop + "\n"
}

// moveAddressUnit starts the unit on node1, runs a command there, and moves the unit. The node may get fenced.
func moveAddressUnit(t *testing.T, files map[string]string, command string) (fenced bool) {
	t.Helper()
	c := clusterWithUnits(t, files)
	c.startGroupOnNode1("systemd:vip")
	c.run(c.Node(1), "sh", "-c", command)
	c.run(c.Node(2), "crm_standby", "-N", "node1", "-v", "on")
	c.awaitResourceOn("r0", c.Node(2))
	time.Sleep(time.Second) // Let the witness take a sample.
	return len(c.Fence().Records()) > 0
}

// systemd can make a unit inactive without running its ExecStop= command.
func TestUnitRunsOnceIfItsStopCommandIsSkipped(t *testing.T) {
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

// With RemainAfterExit=yes, a service of any type can lack a main process. So do the units that systemd
// generates for init scripts.
func TestUnitWithoutMainProcessRunsOnceIfItsStopFails(t *testing.T) {
	for _, typ := range []string{"oneshot", "simple", "forking"} {
		t.Run(typ, func(t *testing.T) {
			moveAddressUnit(t, map[string]string{"vip.service": addressUnit(typ, "/bin/false")}, "true")
		})
	}
	t.Run("generated", func(t *testing.T) {
		moveAddressUnit(t, map[string]string{"/etc/init.d/vip": "#!/bin/sh\n[ $1 = start ] && " + addAddressCommand + "\n"}, "true")
	})
}

// BindsTo= and Requires= pass a stop on to a worker just as PartOf= does.
func TestSystemdStopWaitsForBoundUnits(t *testing.T) {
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

// A clean restart of the executor leads to a probe, which must not take a unit whose stop has failed for stopped.
func TestFailedUnitStopOutlastsExecutorRestart(t *testing.T) {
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

// systemd skips ExecStop= if it stops a unit during a reload, so the stop has to wait for the reload.
func TestStopOfReloadingUnitCausesNoFencing(t *testing.T) {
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
