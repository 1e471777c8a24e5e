// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"context"
	_ "embed"
	"strings"
	"testing"
)

var (
	//go:embed testdata/power.py
	powerServer string
	//go:embed testdata/power.sh
	fakeFenceDevices string
)

const testTarget = "iqn.2026-01.org.example:t"

// debianAgents lists agents from the resource-agents package, each with its arguments and a setup command.
var debianAgents = []struct{ args, before string }{
	{args: "Dummy"},
	{args: "dummypy state=/run/dummypy"},
	{args: "Stateful --promotable"},
	{args: "Delay startdelay=1 stopdelay=0 mondelay=0"},
	{args: "anything binfile=/bin/sleep cmdline_options=600"},
	{args: "symlink link=/srv/link target=/srv/source"},
	{args: "IPaddr2 ip=198.51.100.120"},
	{args: "SendArp ip=198.51.100.11 nic=eth0"},
	{args: "Route destination=192.0.2.0/24 device=eth0"},
	{args: "NodeUtilization"},
	{args: "ethmonitor interface=eth0"},
	{args: "Filesystem device=/dev/disk/by-id/shared directory=/mnt fstype=ext4", before: "mkfs.ext4 -q /dev/disk/by-id/shared"},
	{args: "nginx status10url=http://localhost/"},
	{args: "apache"},
	{args: "pgsql pgctl=/usr/lib/postgresql/15/bin/pg_ctl pgdata=/var/lib/postgresql/15/main " +
		"config=/etc/postgresql/15/main/postgresql.conf socketdir=/run/postgresql"},
	{args: "mysql", before: "install -d -o mysql /var/log/mysql"},
	{args: "redis --promotable"},
	{args: "rsyncd binpath=/usr/bin/rsync conffile=/etc/rsyncd.conf", before: "echo 'pid file = /run/rsyncd.pid' >/etc/rsyncd.conf"},
	{args: "iSCSITarget implementation=tgt tid=1 iqn=" + testTarget, before: "systemctl start tgt"},
	{
		args:   "iSCSILogicalUnit implementation=tgt lun=1 path=/dev/disk/by-id/shared target_iqn=" + testTarget,
		before: "systemctl start tgt && tgtadm --lld iscsi --op new --mode target --tid 9 --targetname " + testTarget,
	},
}

func (c *cluster) testAgent(t *testing.T, args string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), pageTimeout)
	defer cancel()
	r := c.Node(1).Shell(ctx, "quorate agent test "+args)
	t.Log(r)
	if r.Code != 0 || !strings.Contains(r.Stdout, "after the timeout") {
		t.Fail()
	}
}

func TestDebianResourceAgentsPassAgentChecks(t *testing.T) {
	t.Parallel()
	needServers(t)
	c := recipeCluster(t)
	for _, a := range debianAgents {
		c.run(c.Node(1), "sh", "-c", a.before)
		t.Run(strings.Fields(a.args)[0], func(t *testing.T) { c.testAgent(t, "ocf:heartbeat:"+a.args) })
	}
}

func TestDebianFenceAgentsPassAgentChecks(t *testing.T) {
	t.Parallel()
	needServers(t)
	c := newUnconfiguredCluster(t)
	device := c.Node(2)
	if err := device.WriteFile("/root/power.py", 0o644, powerServer); err != nil {
		t.Fatal(err)
	}
	c.run(device, "sh", "-ec", fakeFenceDevices)
	c.awaitOutput(device, "ss -lntu", ":443", ":623")
	const web = " username=admin password=secret ssl_insecure=1 ipport=443"
	for _, args := range []string{
		"fence_ipmilan username=admin password=secret",
		"fence_redfish" + web,
		"fence_vmware_rest" + web,
		"fence_pve pve_node=host pcmk_host_map=node3:103" + web,
		"fence_virsh username=root identity_file=/run/lab/key login_timeout=30",
	} {
		c.run(device, "sh", "-c", "echo 1 >/run/power")
		t.Run(strings.Fields(args)[0], func(t *testing.T) {
			c.testAgent(t, "stonith:"+args+" ip=198.51.100.12 --node node3 --power-cycle")
			if r := c.try(device, "cat", "/run/power"); r.Stdout != "1\n0\n1\n0\n1\n" {
				t.Errorf("the power did not go off and on twice: %v", r)
			}
		})
	}
}
