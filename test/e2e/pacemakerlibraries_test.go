// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
)

//go:embed testdata/pcmkclient.py
var pcmkClient string

// installPacemakerClients copies Debian's dlm_stonith and Pacemaker libraries, and the script pcmkclient, to the nodes.
func (c *cluster) installPacemakerClients(packages string) {
	c.t.Helper()
	files := map[string]string{"/usr/local/sbin/dlm_stonith": filepath.Join(packages, "usr/sbin/dlm_stonith")}
	for _, pattern := range []string{"usr/lib/*-linux-*/lib*.so.[0-9]", "usr/lib/*-linux-*/lib*.so.[0-9][0-9]", "usr/lib/*-linux-*/libqb.so.100"} {
		libraries, _ := filepath.Glob(filepath.Join(packages, pattern)) // The patterns are valid.
		for _, library := range libraries {
			files["/usr/local/lib/"+filepath.Base(library)] = library
		}
	}
	for _, n := range c.members() {
		err := n.WriteFile("/usr/local/bin/pcmkclient", 0o755, "#!/usr/bin/python3\n"+pcmkClient)
		for to, from := range files {
			text, readErr := os.ReadFile(from)
			err = errors.Join(err, readErr, n.WriteFile(to, 0o755, string(text)))
		}
		if err != nil {
			c.t.Fatal(err)
		}
		c.run(n, "ldconfig")
	}
}

func pacemakerClientPackages(t *testing.T) string {
	t.Helper()
	return tier.Debian(t, "pacemaker-clients", "dlm-controld", "libstonithd26", "libcib27")
}

// joinLockManagers starts a process that joins dlm_controld's group, and waits until the observer has seen that.
func (c *cluster) joinLockManagers(n, observer *lab.Node) {
	c.t.Helper()
	c.run(n, "systemd-run", "--collect", "--unit=lock-manager", "/usr/local/bin/pcmkclient", "dlm")
	c.awaitLine(observer, "corosync-cpgtool | sed -n '/^dlm:controld/,/^[a-z]/p'", strings.ReplaceAll(n.Address().String(), ".", `\.`))
}

func TestDebiansDLMStonithSucceedsOnlyForTheFailedIncarnation(t *testing.T) {
	packages := pacemakerClientPackages(t)
	t.Parallel()
	c := startedCluster(t, 3)
	c.installPacemakerClients(packages)
	client, target := c.Node(1), c.Node(3)
	c.configure(client, options{"stonith-enabled": "true", "enable-acl": "true"}, fenceDevice)
	c.awaitIdle()
	c.joinLockManagers(client, client)
	c.joinLockManagers(target, client)
	const awaitLoss = "corosync-cmapctl runtime.dlm."
	fence := func(when string, failTime int64, fencings int) {
		t.Helper()
		c.run(client, "dlm_stonith", "-n", "3", "-t", fmt.Sprint(failTime))
		if r := c.Fence().Records(); len(r) != fencings {
			t.Fatalf("%s: got the fencings %+v, want %d", when, r, fencings)
		}
	}

	c.run(client, "useradd", "--groups", "haclient", "operator1")
	for _, user := range []string{"nobody", "operator1"} {
		if r := c.try(client, "runuser", "-u", user, "--", "/usr/local/sbin/dlm_stonith", "-n", "3", "-t", "1"); r.Code == 0 || !target.Running() {
			t.Fatalf("the user %s has fenced a node: %v", user, r)
		}
	}

	c.Fence().Delay(3 * time.Second)
	target.Kill()
	c.awaitLine(client, awaitLoss, "failed_in_ring.3")
	fence("while the cluster is fencing the node", time.Now().Unix(), 1)
	c.Fence().Delay(0)
	c.run(client, "stonith_admin", "--cleanup", "--history", "*")
	fence("after the history was cleared", time.Now().Unix(), 1)
	c.boot(target)
	c.awaitOnline(c.members()...)
	fence("after the node has rejoined", time.Now().Unix(), 1)
	fence("after the clock was set back", time.Now().Add(time.Hour).Unix(), 1)

	// Every earlier fencing is newer than the time of this failure, as if the clock had been set back before it.
	c.installPacemakerClients(packages)
	c.joinLockManagers(target, client)
	c.run(target, "systemctl", "kill", "--signal=KILL", "lock-manager")
	c.awaitLine(client, awaitLoss, "failed_in_ring.3")
	fence("after only the lock manager has died", 1, 2)
	if target.Running() {
		t.Error("dlm_stonith has succeeded although the node is running")
	}
}

func TestDebiansLibrariesReadTheCIBAndPingTheDaemons(t *testing.T) {
	packages := pacemakerClientPackages(t)
	t.Parallel()
	c := startedCluster(t, 1)
	c.installPacemakerClients(packages)
	n := c.Node(1)
	c.awaitLine(n, "pcmkclient ping", "running fresh")
	for _, daemon := range []string{"lrmd", "cibd"} {
		n.Signal(daemon, syscall.SIGSTOP)
		c.awaitLine(n, "pcmkclient ping", "running stale")
		n.Signal(daemon, syscall.SIGCONT)
		c.awaitLine(n, "pcmkclient ping", "running fresh")
	}

	// This CIB is larger than the smallest buffer.
	var padding strings.Builder
	for i := range 16 {
		fmt.Fprintf(&padding, `<nvpair id="padding%d" name="padding%[1]d" value="%s"/>`, i, strings.Repeat("x", 70000))
	}
	if err := n.WriteFile("/root/padding.xml", 0o644, `<meta_attributes id="large">`+padding.String()+`</meta_attributes>`); err != nil {
		t.Fatal(err)
	}
	c.run(n, "cibadmin", "-C", "-o", "rsc_defaults", "-x", "/root/padding.xml")
	if out := c.run(n, "pcmkclient", "cib"); !strings.Contains(out, `validate-with="none"`) || !strings.Contains(out, `name="padding15"`) {
		t.Errorf("root gets %.500s", out)
	}
	c.run(n, "useradd", "--groups", "haclient", "operator1")
	c.run(n, "useradd", "--groups", "haclient", "operator2")
	c.run(n, "cibadmin", "-C", "-o", "configuration", "-X", `<acls>
<acl_role id="observer"><acl_permission id="observer-nodes" kind="read" xpath="//nodes"/></acl_role>
<acl_target id="operator1"><role id="observer"/></acl_target></acls>`)
	c.run(n, "crm_attribute", "--name", "enable-acl", "--update", "true")
	for user, want := range map[string]string{"operator1": `uname="node1"`, "operator2": "error -13", "nobody": "error -107"} {
		if out := c.run(n, "runuser", "-u", user, "--", "/usr/local/bin/pcmkclient", "cib"); !strings.Contains(out, want) || strings.Contains(out, "padding") {
			t.Errorf("%s gets %.500s, want %s", user, out, want)
		}
	}

	const listeners = `ss -Hxl | grep -cE ' @(cib_ro|pacemakerd|stonith-ng)@'; ls /dev/shm`
	if out := c.try(n, "sh", "-c", listeners).Stdout; !strings.HasPrefix(out, "3\n") {
		t.Errorf("want three sockets, got %s", out)
	}
	c.run(n, "systemctl", "stop", "pacemaker")
	if out := c.try(n, "sh", "-c", listeners).Stdout; out != "0\n" {
		t.Errorf("sockets or rings remain after the daemons have stopped: %s", out)
	}
}
