// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"strings"
	"testing"
)

// fakeIPMI is a fence agent that accepts the parameters of fence_ipmilan but controls the lab's power switch.
const fakeIPMI = `#!/bin/sh
said=$(/usr/sbin/fence_lab "$@"); code=$?
echo "$said" | sed 's|<parameters>|&<parameter name="ip"/><parameter name="username"/><parameter name="password"/>|'
exit $code
`

func TestCommandsInManualWork(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	c.configure(c.Node(1), noFencing)
	for _, n := range c.members() {
		if err := n.WriteFile("/usr/sbin/fence_ipmilan", 0o755, fakeIPMI); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"survives", "agents", "models", "troubleshooting", "fencing"} {
		c.runManualPage(name)
	}
	if c.Node(3).Running() {
		t.Error("node3 was not turned off")
	}
}

func TestToolsSuggestInitCommandOnUnconfiguredMachine(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	one := c.Node(1)
	c.run(one, "rm", "/etc/corosync/corosync.conf", "/etc/corosync/authkey")
	if r := c.try(one, "systemctl", "start", "quorate.target"); r.Code == 0 {
		t.Errorf("the systemd target started without a configuration: %v", r)
	}
	if r := c.try(one, "crm_mon", "-1"); !strings.Contains(r.Stderr, "quorate init") {
		t.Errorf("without a configuration, crm_mon does not suggest quorate init: %v", r)
	}
	if out := c.run(one, "quorate", "init", "-y", "-n", "first", "-i", "eth0"); !strings.Contains(out, "Online: [ node1 ]") {
		t.Error(out)
	}
}

func TestDocumentedTicketCommandsWork(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	c.configure(c.Node(1), options{}, fenceDevice)
	c.runManualPage("tickets")
	if fenced := c.Fence().Records(); len(fenced) != 1 || fenced[0].Node != "node3" {
		t.Errorf("got fencing operations %v, want one for node3", fenced)
	}
}

// This test checks the choice of the token timeout on whatever the lab runs on. The nodes are containers, which a
// hypervisor pauses together with their host.
func TestInitChoosesTokenTimeoutForTheRealMachine(t *testing.T) {
	c := newCluster(t, 1)
	one := c.Node(1)
	c.run(one, "rm", "/etc/corosync/corosync.conf", "/etc/corosync/authkey")
	hypervisor := strings.TrimSpace(c.try(one, "systemd-detect-virt", "--vm").Stdout)
	out := c.run(one, "quorate", "init", "-y", "-i", "eth0")
	t.Log(out)
	token := c.run(one, "corosync-cmapctl", "-g", "runtime.config.totem.token")
	isLong := strings.HasSuffix(token, "= 10000\n") || strings.HasSuffix(token, "= 30000\n")
	isExplained := strings.Contains(out, "node1 runs on a virtual machine ("+hypervisor+")")
	if isVirtual := hypervisor != "none"; isLong != isVirtual || isExplained != isVirtual {
		t.Errorf("the hypervisor is %q, but %s", hypervisor, token)
	}
}
