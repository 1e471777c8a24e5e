// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that the commands in docs/operations/access.md work, by running them in order. The page also
// has a table of commands that the cluster must deny. Each of those commands must fail with the documented
// message.
func TestDocumentedAccessControlCommandsWork(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/operations/access.md")
	if err != nil {
		t.Fatal(err)
	}
	c := startedCluster(t, 2)
	one := c.Node(1)
	c.configure(one, options{"stonith-enabled": "false"}, `<primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>
<primitive id="db" class="ocf" provider="heartbeat" type="Dummy"><instance_attributes id="db-ia"><nvpair id="db-pw" name="password" value="CANARY"/></instance_attributes></primitive>`)
	c.awaitIdle()
	c.onAll("useradd --groups haclient carol")
	userCommands := 0
	for _, s := range steps(string(page)) {
		if s.who == "root@all" {
			c.onAll(s.line)
			continue
		}
		r := c.runAs(one, s.who, s.line)
		if r.Code != 0 {
			t.Errorf("%s$ %v", s.who, r)
		}
		if strings.Contains(r.Stdout, "CANARY") && !strings.Contains(s.line, "--show-access") {
			t.Errorf("user %s can see a password with %s", s.who, s.line)
		}
		if s.who != "root" {
			userCommands++
		}
	}
	for _, row := range parseDeniedCommands(string(page)) {
		if r := c.runAs(one, row[0], row[1]); r.Code != 4 || !strings.Contains(r.Stdout+r.Stderr, row[2]) {
			t.Errorf("%s$ %v\nwant exit code 4 and the message %q", row[0], r, row[2])
		}
		userCommands++
	}
	if userCommands < 15 {
		t.Errorf("found only %d commands for unprivileged users on the page", userCommands)
	}
}

func (c *cluster) onAll(line string) {
	c.t.Helper()
	for _, n := range c.members() {
		c.run(n, "/bin/sh", "-c", line)
	}
}

// runAs runs a shell command as the given user, with the user's current groups.
func (c *cluster) runAs(n *lab.Node, user, line string) lab.Result {
	c.t.Helper()
	if user == "root" {
		return c.try(n, "/bin/sh", "-c", line)
	}
	return c.try(n, "runuser", "-u", user, "--", "/bin/sh", "-c", line)
}

// A step holds one command from the manual and the user who runs that command. The manual shows each command after a
// prompt such as root@all#, root# or alice$.
type step struct{ who, line string }

func steps(page string) []step {
	var list []step
	for i, block := range strings.Split(page, "```\n") {
		if i%2 == 0 {
			continue
		}
		for line := range strings.Lines(block) {
			prompt, command, ok := strings.Cut(line, " ")
			who := strings.TrimRight(prompt, "#$")
			if ok && who != "" && who != prompt {
				list = append(list, step{who, command})
			} else if len(list) > 0 {
				list[len(list)-1].line += line // a line without a prompt continues the previous command
			}
		}
	}
	return list
}

// parseDeniedCommands parses the page's table of denied commands. Each row has a user, a command and a message.
func parseDeniedCommands(page string) [][3]string {
	_, table, _ := strings.Cut(page, "| who | command | what it says |\n|---|---|---|\n")
	table, _, _ = strings.Cut(table, "\n\n")
	var rows [][3]string
	for line := range strings.Lines(table) {
		f := strings.Split(strings.Trim(line, "| \n"), " | ")
		rows = append(rows, [3]string{f[0], strings.Trim(f[1], "`"), strings.Trim(f[2], "`")})
	}
	return rows
}

func TestNoFileRevealsPasswordWhileACLsAreEnabled(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	one, three := c.Node(1), c.Node(3)
	c.configure(one, options{"stonith-enabled": "false"}, `<primitive id="db" class="ocf" provider="heartbeat" type="Dummy">
<instance_attributes id="db-ia"><nvpair id="db-pw" name="password" value="CANARY"/></instance_attributes></primitive>`)
	c.awaitIdle()
	c.onAll("useradd --groups haclient carol")
	// Give every node the files of a former DC, and a copy that an administrator has left.
	c.onAll(`cd /var/lib/pacemaker && crm_simulate -QL -I pengine/pe-input-99.bz2 && cibadmin -Q >cib/copy.xml &&
chgrp haclient pengine/pe-input-99.bz2 cib/copy.xml && chmod 640 pengine/pe-input-99.bz2 cib/copy.xml`)
	c.run(one, "crm_shadow", "--batch", "--create", "mine")
	const search = `find /var/lib/pacemaker /var/lib/corosync /var/log /run/quorate /run/crm /etc/corosync /tmp -type f -readable 2>/dev/null |
while read -r f; do if bzip2 -cdf "$f" 2>/dev/null | grep -q CANARY; then echo "$f"; fi; done`
	leaks := func(n *lab.Node) string { return c.runAs(n, "carol", search).Stdout }
	wantClosed := func(when string, nodes ...*lab.Node) {
		t.Helper()
		for _, n := range nodes {
			if files := leaks(n); files != "" {
				t.Errorf("%s, carol can read the password on %s in:\n%s", when, n.Name, files)
			}
		}
	}
	// The directories are closed at first, and cibd opens them within a second of its start.
	lab.Until(t, settleTimeout, "without ACLs, carol can read the scheduler inputs", func() error {
		if files := leaks(three); !strings.Contains(files, "pe-input-99.bz2") {
			return fmt.Errorf("she finds only %q", files)
		}
		return nil
	})
	c.stop(three)
	c.run(one, "crm_attribute", "--name", "enable-acl", "--update", "true")
	c.awaitIdle()
	c.run(one, "crm_simulate", "-QLS", "-O", "/tmp/after.xml", "-G", "/tmp/graph.xml")
	wantClosed("after ACLs were enabled", c.members()...)
	c.start(three)
	c.awaitOnline(c.members()...)
	wantClosed("after a late start", three)
	c.stop(three)
	c.run(three, "systemd-tmpfiles", "--create", "quorate.conf")
	c.run(three, "systemctl", "start", "quorate-pengined.service")
	wantClosed("without cibd", three)
}
