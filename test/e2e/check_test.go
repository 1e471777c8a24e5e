// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// awaitCheck waits until "quorate check" on a node has the exit code, and prints one line for each pattern and no others.
// It runs the command as a member of haclient, as a monitoring system would.
func (c *cluster) awaitCheck(n *lab.Node, code int, patterns ...string) {
	c.t.Helper()
	var r lab.Result
	lab.Until(c.t, formTimeout, "quorate check reports "+strings.Join(patterns, " and "), func() error {
		r = c.try(n, "setpriv", "--reuid=nobody", "--regid=haclient", "--clear-groups", "quorate", "check", "--ignore=no-fencing")
		if r.Code != code || !regexp.MustCompile(`^`+strings.Join(patterns, ".*\n")+".*\n$").MatchString(r.Stdout) {
			return fmt.Errorf("%v", r)
		}
		return nil
	})
	c.t.Logf("on %s, exit code %d:\n%s", n.Name, r.Code, r.Stdout)
}

func (c *cluster) onAllNodes(script string) {
	c.t.Helper()
	for _, n := range c.members() {
		c.run(n, "sh", "-ec", script)
	}
}

func TestCheckFindsTheCauseOfEachBreakage(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	node1, node3 := c.Node(1), c.Node(3)
	c.startWeb(noFencing)
	repair := func(n *lab.Node, script string) {
		t.Helper()
		c.run(n, "sh", "-ec", script)
		c.awaitCheck(node1, 0, "OK: no problems found")
	}
	// Keep the service away from node3, which the later steps cut off.
	repair(node1, "crm -w configure location home web 100: node1")

	c.onAllNodes("sed -i s/access_log/acess_log/ /etc/labweb.conf")
	c.run(node1, "crm", "-w", "resource", "stop", "webserver")
	c.awaitCheck(node1, 0, "OK")
	c.run(node1, "crm", "resource", "start", "webserver")
	c.awaitCheck(node1, 2, `CRITICAL \[service-down\] web is down: .*webserver .*unknown directive "acess_log"`)
	c.onAllNodes("sed -i s/acess_log/access_log/ /etc/labweb.conf")
	repair(node1, "crm resource cleanup webserver")

	c.run(node1, "sh", "-ec", "crm -w resource ban web node2; crm -w resource ban web node3")
	c.awaitCheck(node1, 1, `WARNING \[leftover-ban\] .*web away from node2 and node3.*crm resource clear web`)
	c.run(node1, "crm", "-F", "node", "standby", "node1")
	c.awaitCheck(node1, 2, `CRITICAL \[service-down\] .*web`, `WARNING \[standby\]`, `WARNING \[leftover-ban\]`)
	repair(node1, "crm resource clear web; crm -w node online node1")

	// The agent disappears after its probe, so the CIB shows nothing.
	const agent = "/usr/lib/ocf/resource.d/lab/Extra"
	c.onAllNodes("cp /usr/lib/ocf/resource.d/heartbeat/Dummy " + agent)
	repair(node1, "printf 'primitive extra ocf:lab:Extra op monitor interval=5s\\nlocation near extra 100: node1\\n' | crm -w configure")
	c.run(node3, "mv", agent, "/root/Extra")
	c.awaitCheck(node1, 1, `WARNING \[agent-missing\] extra cannot run on node3.*ocf:lab:Extra`)
	repair(node3, "mv /root/Extra "+agent)

	c.run(node3, "sh", "-c", "mount -t tmpfs -o size=1m full /var/lib/pacemaker/pengine; cat /dev/zero >/var/lib/pacemaker/pengine/x; true")
	c.awaitCheck(node1, 2, `CRITICAL \[disk\] node3: .*/var/lib/pacemaker/pengine is 100% full`)
	repair(node3, "umount /var/lib/pacemaker/pengine")

	c.run(node3, "systemctl", "stop", "quorate-pengined")
	c.awaitCheck(node1, 2, `CRITICAL \[daemon\] node3: .*: pengined\. Next, on node3: systemctl status quorate-pengined`)
	repair(node3, "systemctl start quorate-pengined")

	const noQuorum, stranded = `CRITICAL \[no-quorum\]`, `CRITICAL \[service-down\] web and extra .*may be running on the absent nodes`
	c.run(node3, "nft", "add table inet check; add chain inet check in { type filter hook input priority 0; }; add rule inet check in udp dport 5405 drop")
	c.awaitCheck(node1, 1, `WARNING \[node-offline\] node3 .*firewall blocks UDP port 5405`)
	c.awaitCheck(node3, 2, `CRITICAL \[node-offline\] node1 and node2 .*UDP port 5405.*firewall`, noQuorum, stranded)
	repair(node3, "nft delete table inet check")

	c.stop(node3)
	c.awaitCheck(node1, 1, `WARNING \[node-offline\] node3 .*messagingd is not running`)
	c.awaitCheck(node3, 2, `CRITICAL \[daemon\] node3: .*messagingd.*systemctl start pacemaker`, "UNKNOWN")
	c.run(node3, "sh", "-ec", "cp /etc/corosync/authkey /root/key; corosync-keygen")
	c.start(node3)
	c.awaitCheck(node1, 1, `WARNING \[node-offline\] node3 .*authkey`)
	c.awaitCheck(node3, 2, `CRITICAL \[node-offline\] node1 and node2 .*authkey`, noQuorum, stranded)
}

func TestCheckFindsAWrongFencePassword(t *testing.T) {
	t.Parallel()
	needServers(t)
	c := startedCluster(t, 3)
	node1, device := c.Node(1), c.Node(2)
	if err := device.WriteFile("/root/power.py", 0o644, powerServer); err != nil {
		t.Fatal(err)
	}
	c.run(device, "sh", "-ec", fakeFenceDevices)
	c.awaitOutput(device, "ss -lntu", ":623")
	c.run(node1, "sh", "-ec", "for n in 1 2 3; do crm configure primitive bmc$n stonith:fence_ipmilan params ip=198.51.100.12 "+
		"username=admin password=secret pcmk_host_list=node$n op monitor interval=60s; done; crm configure property stonith-enabled=true")
	c.awaitCheck(node1, 0, "OK")
	c.run(node1, "crm", "resource", "param", "bmc1", "set", "password", "hunter2")
	c.awaitCheck(node1, 2, `CRITICAL \[fence-device\] the fence device bmc1 .*password`, `CRITICAL \[unfenceable\] (?s:.*)`)
}
