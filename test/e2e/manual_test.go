// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"os"
	"strings"
	"testing"
)

// ipmiDouble has the parameters of fence_ipmilan, and works the lab's power switch.
const ipmiDouble = `#!/bin/sh
said=$(/usr/sbin/fence_lab "$@"); code=$?
echo "$said" | sed 's|<parameters>|&<parameter name="ip"/><parameter name="username"/><parameter name="password"/>|'
exit $code
`

// The commands of the pages are typed in their order. Each succeeds, and prints what a
// comment behind it says that it shows.
func TestPagesOfTheManualWorkAsTyped(t *testing.T) {
	c := startedCluster(t, 3)
	c.configure(c.Node(1), noFencing)
	for _, n := range c.members() {
		if err := n.WriteFile("/usr/sbin/fence_ipmilan", 0o755, ipmiDouble); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"agents", "models", "backup", "troubleshooting", "fencing"} {
		page, err := os.ReadFile("../../docs/operations/" + name + ".md")
		if err != nil || len(steps(string(page))) == 0 {
			t.Fatalf("%s has no commands: %v", name, err)
		}
		for _, s := range steps(string(page)) {
			_, shows, _ := strings.Cut(s.line, "# shows: ")
			if r := c.as(c.Node(1), s.who, s.line); r.Code != 0 || !strings.Contains(r.Stdout, strings.TrimSpace(shows)) {
				t.Errorf("%s: %v", name, r)
			}
		}
	}
	if c.Node(3).Running() {
		t.Error("node3 was not turned off")
	}
}

func TestAFreshMachineLeadsToItsFirstCluster(t *testing.T) {
	c := newCluster(t, 1)
	one := c.Node(1)
	c.run(one, "rm", "/etc/corosync/corosync.conf", "/etc/corosync/authkey")
	if r := c.try(one, "systemctl", "start", "quorate.target"); r.Code == 0 {
		t.Errorf("without a configuration: %v", r)
	}
	if r := c.try(one, "crm_mon", "-1"); !strings.Contains(r.Stderr, "quorate init") {
		t.Errorf("without a configuration: %v", r)
	}
	if out := c.run(one, "quorate", "init", "-y", "-n", "first", "-i", "eth0"); !strings.Contains(out, "Online: [ node1 ]") {
		t.Error(out)
	}
}
