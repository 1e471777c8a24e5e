// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// fakeIPMITool simulates one management controller for each address, and sends no packets. A power-off takes the number
// of seconds in the file slow-off, and is recorded in ipmi.log.
const fakeIPMITool = `#!/bin/sh
cd @DIR@
while [ "$1" != -H ]; do shift; done
case $* in
*" status") if [ -e "off-$2" ]; then echo Chassis Power is off; else echo Chassis Power is on; fi ;;
*" off") sleep "$(cat slow-off)" >/dev/null 2>&1; touch "off-$2"; echo "off $2" >>ipmi.log ;;
*" on") rm -f "off-$2" ;;
esac
`

// ipmiCluster starts a cluster that fences node2 and node3 with Debian's fence_ipmilan agent. Both fence
// devices get the extra parameters in params.
func ipmiCluster(t *testing.T, params string) *cluster {
	t.Helper()
	c := outletCluster(t, noFencing)
	c.write("ipmitool", 0o755, strings.ReplaceAll(fakeIPMITool, "@DIR@", c.dir))
	c.write("slow-off", 0o644, "0")
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_ipmilan", 0o755, c.debianFenceAgent("fence_ipmilan"))
	}
	shared := " stonith:fence_ipmilan params ipmitool_path=" + c.path("ipmitool") + " " + params
	c.loadConfig(1, "primitive bmc2"+shared+" ip=192.0.2.2 pcmk_host_list=node2\n"+
		"primitive bmc3"+shared+" ip=192.0.2.3 pcmk_host_list=node3\nproperty stonith-enabled=true")
	c.awaitIdle(1)
	return c
}

// This test checks that fence_ipmilan can use the whole fencing timeout if the management controller is slow.
// Under Pacemaker, fence agents disable their own timeouts, so that only the cluster's timeout applies.
func TestSlowIPMIControllerGetsFullFencingTimeout(t *testing.T) {
	for title, params := range map[string]string{"default": "", "agent timeouts disabled": "disable_timeout=true"} {
		t.Run(title, func(t *testing.T) {
			c := ipmiCluster(t, "pcmk_reboot_timeout=120s "+params)
			c.write("slow-off", 0o644, "23")
			c.powerOff(3)
			c.awaitService(1)
		})
	}
}
