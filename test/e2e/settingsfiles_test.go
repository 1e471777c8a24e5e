// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"strings"
	"syscall"
	"testing"
)

// environmentAgent is a resource agent that saves its environment when it starts.
const environmentAgent = `#!/bin/sh
[ "$1" != start ] || env >/run/agent-environment
exec /usr/lib/ocf/resource.d/heartbeat/Dummy "$@"
`

func TestPacemakerSettingsFileTakesEffect(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	node := c.Node(2)
	for _, n := range c.members() {
		if err := n.WriteFile("/usr/lib/ocf/resource.d/heartbeat/Environment", 0o755, environmentAgent); err != nil {
			t.Fatal(err)
		}
	}
	for file, text := range map[string]string{
		"/etc/default/pacemaker": "export PCMK_node_start_state=standby # until checked\nPATH=$PATH:/opt/bin\nPCMK_fail_fast=yes\n",
		"/etc/default/sbd":       "SBD_DEVICE=\"/dev/a;/dev/b\"\n",
	} {
		if err := node.WriteFile(file, 0o644, text); err != nil {
			t.Fatal(err)
		}
	}
	c.start(c.members()...)
	c.awaitLine(node, "crm_standby -G -q", "^on")
	c.configure(node, options{}, fenceDevice)
	c.run(node, "crm", "-F", "configure", "primitive", "probe", "ocf:heartbeat:Environment")
	c.run(node, "crm", "-w", "configure", "location", "prefer", "probe", "100:", node.Name)
	expectStarted := func(when string, want bool) {
		t.Helper()
		c.awaitIdle()
		if started := c.try(node, "test", "-e", "/run/agent-environment").Code == 0; started != want {
			t.Fatalf("%s: got started=%t on %s, want %t", when, started, node.Name, want)
		}
	}
	expectStarted("after the first start", false)

	c.run(node, "crm", "-w", "node", "online")
	expectStarted("after crm node online", true)
	environment := c.run(node, "cat", "/run/agent-environment") + "\n"
	for _, want := range []string{":/bin:/opt/bin\n", "SBD_DEVICE=/dev/a;/dev/b\n"} {
		if !strings.Contains(environment, want) {
			t.Errorf("the agent's environment lacks %q:\n%s", want, environment)
		}
	}
	if log := node.Journal(t.Context(), "-u", "quorate-lrmd"); !strings.Contains(log, "PCMK_fail_fast") {
		t.Errorf("no warning names the setting without effect:\n%s", log)
	}

	node.Signal("crmd", syscall.SIGKILL)
	c.awaitLine(node, "crmadmin -S "+node.Name, "S_IDLE|S_NOT_DC")
	c.awaitIdle()
	c.awaitLine(node, "crm_standby -G -q", "^off")

	other := c.otherNode(node)
	c.run(other, "stonith_admin", "--reboot", node.Name)
	c.boot(node)
	c.awaitLine(other, "crm_standby -G -q -N "+node.Name, "^on")
	c.awaitLine(other, "crm resource locate probe", "running on: node[13]")
	expectStarted("after a fencing", false)
}
