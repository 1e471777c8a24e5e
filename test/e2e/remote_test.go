// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// installRemoteKey installs the authentication key for remote nodes on all machines.
func (c *cluster) installRemoteKey() {
	c.t.Helper()
	c.run(c.Node(1), "quorate", "remote", "authkey")
	key, err := c.Node(1).ReadFile("/etc/pacemaker/authkey")
	for _, n := range c.Nodes()[1:] {
		if err = errors.Join(err, n.WriteFile("/etc/pacemaker/authkey", 0o600, key)); err == nil && n.Running() {
			c.run(n, "quorate", "remote", "authkey")
		}
	}
	if err != nil {
		c.t.Fatal(err)
	}
}

// awaitLine retries a shell command until its output matches a pattern.
func (c *cluster) awaitLine(n *lab.Node, command, pattern string) time.Duration {
	c.t.Helper()
	return lab.Until(c.t, 2*formTimeout, pattern, func() error {
		if r := c.try(n, "sh", "-c", command); !regexp.MustCompile(pattern).MatchString(r.Stdout) {
			return errors.New(r.String())
		}
		return nil
	})
}

func (c *cluster) crmConfigure(n *lab.Node, text string) {
	c.t.Helper()
	if r := n.ExecInput(c.t.Context(), strings.NewReader(text), "crm", "-F", "configure", "load", "update", "-"); r.Code != 0 {
		c.t.Fatal(r)
	}
}

func TestRemoteConnectionCanMoveAndFailOver(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 2, "two_node: 1")
	one, far := c.Node(1), c.Node(3)
	if err := far.Boot(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.installRemoteKey()
	c.run(far, "systemctl", "enable", "--now", "pacemaker_remote")
	c.startWeb(options{"stonith-enabled": "true"}, fenceDevice)
	c.runManualPage("remote")
	c.crmConfigure(one, `location there web 100: node3
primitive db ocf:quorate:Stateful op monitor interval=2s role=Promoted op monitor interval=3s
clone dbs db meta promotable=true
location db-there dbs role=Promoted 1000: node3`)
	c.awaitLine(far, "crm_mon -1", `Promoted: \[ node3 \]`)
	c.awaitStatus(one, settleTimeout, "the group is on the remote node", webRunsOn(far))
	c.awaitLine(far, "attrd_updater -n colour -U red && crm_node -n && crm_attribute -l reboot -n colour -Gq", "node3\nred")
	started := c.run(far, "systemctl", "show", "-p", "InvocationID", lab.WebUnit)

	attachments := func(n *lab.Node) int {
		return strings.Count(n.Journal(t.Context(), "-u", "quorate-crmd"), "remote node attached")
	}
	attaches := func(n *lab.Node, after func()) {
		t.Helper()
		before := attachments(n)
		after()
		c.awaitLine(n, "journalctl -u quorate-crmd | grep -c 'remote node attached'", fmt.Sprintf("^%d\n", before+1))
		c.awaitIdle()
	}
	hold, _ := strings.CutPrefix(c.run(far, "cat", "/run/quorate/remote.hold"), "node3\n")
	first := c.ByName(hold)
	second := c.otherNode(first)
	attaches(second, func() { c.run(one, "crm_resource", "--move", "-r", "node3", "-N", second.Name) })
	attaches(second, func() { second.Signal("crmd", syscall.SIGKILL) })
	far.Signal("remoted", syscall.SIGKILL)
	c.awaitLine(second, "journalctl -u quorate-crmd", "the executor restarted")
	c.run(one, "crm_resource", "--refresh")
	c.awaitIdle()
	attaches(first, second.Kill)
	if now := c.run(far, "systemctl", "show", "-p", "InvocationID", lab.WebUnit); now != started {
		t.Fatal("the service on the remote node was restarted")
	}

	c.run(first, "crm_attribute", "-n", "enable-acl", "-v", "true")
	c.run(far, "crm_attribute", "-l", "reboot", "-n", "colour", "-v", "blue")
	for _, line := range []string{
		"CIB_user=root crm_attribute -n enable-acl -v false",
		"cibadmin -Q | grep fence-hosts", "stonith_admin --reboot " + first.Name,
	} {
		if r := c.try(far, "sh", "-c", line); r.Code == 0 {
			t.Errorf("a command on the remote node succeeded although ACLs are enabled: %v", r)
		}
	}

	c.run(far, "systemctl", "stop", "pacemaker_remote")
	if r := c.try(far, "systemctl", "is-active", lab.WebUnit); r.Code == 0 {
		t.Error("the remote daemon stopped while its resources were still running")
	}
	c.awaitMove(far, settleTimeout)
	c.run(far, "systemctl", "start", "pacemaker_remote")
	c.awaitMove(first, settleTimeout)
	c.awaitIdle()
	cut := time.Now()
	if err := far.Silence(); err != nil {
		t.Fatal(err)
	}
	c.awaitMove(far, formTimeout)
	c.logMeasurement("remote node stops responding, monitor timeout 10 s: time until the group runs elsewhere", time.Since(cut))
	if r := c.Fence().Records(); len(r) != 2 || r[1].Node != far.Name {
		t.Errorf("got fencing operations %+v, want one for the connection's host and one for the remote node", r)
	}
	c.remoteReturnsAndIsRemoved(first, far)
}

func (c *cluster) remoteReturnsAndIsRemoved(member, far *lab.Node) {
	c.run(member, "crm_attribute", "-n", "enable-acl", "-v", "false")
	c.doManualStep("restore the power of " + far.Name)
	// The cluster reconnects to the remote node by itself, because the connection has a reconnect_interval.
	c.awaitMove(member, formTimeout)
	if r := c.try(far, "crm_attribute", "-l", "reboot", "-n", "colour", "-Gq"); r.Code == 0 {
		c.t.Errorf("a transient attribute survived the fencing: %v", r)
	}
	c.run(far, "sh", "-ec", "crm_resource --wait; crm_resource --cleanup; crm -w node standby")
	c.awaitMove(far, settleTimeout)
	c.run(member, "sh", "-ec", "crm -w resource stop node3; crm -w configure delete there db-there node3; crm_node --force -R node3")
	if out := c.run(member, "cibadmin", "-Q"); strings.Contains(out, `uname="node3"`) || len(c.Fence().Records()) != 2 {
		c.t.Errorf("node3 is still in the CIB, or was fenced again: %+v\n%s", c.Fence().Records(), out)
	}
}

func needLongRemoteTests(t *testing.T) {
	t.Helper()
}

// This test checks that the resources on 50 remote nodes keep running when one of the two cluster nodes is lost.
// All the remote daemons run on one machine, and each daemon has its own root directory and key.
func TestFiftyRemoteNodesSurviveLossOfClusterNode(t *testing.T) {
	needLongRemoteTests(t)
	const count = 50
	c := startedCluster(t, 2, "two_node: 1")
	one, far := c.Node(1), c.Node(3)
	if err := far.Boot(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.configure(one, options{"stonith-enabled": "true"}, fenceDevice)
	trusted := c.run(one, "quorate", "remote", "fingerprint") + c.run(c.Node(2), "quorate", "remote", "fingerprint")
	var config strings.Builder
	config.WriteString("primitive d ocf:quorate:Dummy op monitor interval=30s\nclone all d\n")
	for i := range count {
		pin := c.run(far, "sh", "-c", fmt.Sprintf(`export QUORATE_ROOT=/srv/r%d; quorate remote fingerprint && echo '%s' >$QUORATE_ROOT/etc/pacemaker/remote.trusted &&
			systemd-run -q /usr/libexec/quorate/remoted --root $QUORATE_ROOT --port %d`, i, trusted, 4000+i))
		fmt.Fprintf(&config, "primitive r%d ocf:pacemaker:remote server=%s port=%d fingerprint=%s op monitor interval=30s timeout=30s\n",
			i, far.Address(), 4000+i, strings.TrimSpace(pin))
	}
	c.crmConfigure(one, config.String())
	all := fmt.Sprintf("^%d\n", count)
	c.logMeasurement("50 remote nodes connected, with a resource each", c.awaitLine(far, "ls /srv/r*/run/resource-agents/Dummy* | wc -l", all))
	c.awaitIdle()
	const states = "stat -c '%n %y' /srv/r*/run/resource-agents/Dummy*"
	before := c.run(far, "sh", "-c", states)
	c.Node(2).Kill()
	c.logMeasurement("25 connections taken over from a dead node", c.awaitLine(far, "grep -l node1 /srv/r*/run/quorate/remote.hold | wc -l", all))
	c.awaitIdle()
	if c.run(far, "sh", "-c", states) != before || len(c.Fence().Records()) != 1 {
		t.Errorf("resources were restarted, or a node other than node2 was fenced: %+v", c.Fence().Records())
	}
}
