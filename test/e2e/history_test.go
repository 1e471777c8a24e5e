// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"strings"
	"testing"
)

// guardedSwitch is a fence agent that controls the lab's power switch, but only with the right password.
const guardedSwitch = `input=$(cat)
case "$* $input" in
*metadata* | *password=sesame42*) ;;
*) echo "login denied" >&2; exit 1 ;;
esac
said=$(echo "$input" | /usr/sbin/fence_lab "$@"); code=$?
echo "$said" | sed 's|<parameters>|&<parameter name="password"/>|'
exit $code`

// This test breaks and repairs the password of a fence device, and then loses a node.
func TestHistoryAndReadinessWithAFencePassword(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	one := c.Node(1)
	c.installProgram("/usr/sbin/fence_guarded", guardedSwitch)
	c.commitLines(`primitive switch stonith:fence_guarded pcmk_host_list="node1 node2 node3" password=sesame42
primitive first ocf:quorate:Dummy
primitive second ocf:quorate:Dummy
group pair first second
location home pair 100: node3`)
	c.run(one, "crm", "resource", "cleanup", "switch")
	c.awaitOutput(one, "stonith_admin --readiness", "able to fence node1", "able to fence node2", "able to fence node3")

	c.run(one, "crm", "-w", "resource", "param", "switch", "set", "password", "mistaken")
	if r := c.try(one, "stonith_admin", "--readiness"); r.Code != 1 || !strings.Contains(r.Stdout, "login denied") {
		t.Errorf("with a wrong password: %v", r)
	}
	c.run(one, "crm", "resource", "param", "switch", "set", "password", "sesame42")
	c.run(one, "crm", "-w", "resource", "cleanup", "switch")
	c.awaitOutput(one, "stonith_admin --readiness")

	c.run(one, "sh", "-c", "sleep 1; date +%s >/run/since") // the period is given in whole seconds
	c.Node(3).Kill()
	c.awaitOutput(one, "crm_resource -r second -W | grep 'running on: node[12]'")
	c.run(one, "crm_resource", "--wait")
	dc := c.dc()
	since := strings.TrimSpace(c.run(one, "cat", "/run/since"))
	show := "printf 'setnodes " + dc.Name + "\\nlimit @" + since + "\\nevents\\n' | crm history"
	c.awaitOutput(dc, show, "Fence (reboot) node3", "Move first, second ( node3 -> ")
	events := c.run(dc, "sh", "-c", show)
	t.Log(events)
	if strings.Count(events, "\n") > 12 || strings.Contains(events, "Restart") {
		t.Error("the history of the failover is long, or shows a restart")
	}
	t.Log(c.run(dc, "sh", "-c", "printf 'setnodes "+dc.Name+"\\nevents\\nlatest\\n' | crm history"))
}
