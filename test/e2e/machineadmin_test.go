// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"bytes"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// clusterWithRemoteMachine starts two cluster nodes with fencing and connects node3 as a remote node. All machines get
// the given units.
func clusterWithRemoteMachine(t *testing.T, files map[string]string) (*cluster, *lab.Node) {
	t.Helper()
	c := clusterWithUnits(t, files)
	far := c.Node(3)
	for name, text := range files {
		c.must(far.WriteFile("/etc/systemd/system/"+name, 0o644, text))
	}
	c.must(far.Boot(t.Context()))
	c.installRemoteKey()
	c.run(far, "systemctl", "enable", "--now", "pacemaker_remote")
	c.crmConfigure(c.Node(1), "primitive node3 ocf:pacemaker:remote params server="+far.Address().String()+" op monitor interval=5s")
	c.awaitLine(c.Node(1), "crm_mon -1", `RemoteOnline: \[ node3 \]`)
	return c, far
}

// copyBuiltTree copies what dist/install.sh needs to /root/tree on the node.
func (c *cluster) copyBuiltTree(n *lab.Node) {
	c.t.Helper()
	tree, err := exec.CommandContext(c.t.Context(), "tar", "-c", "-C", "../..", "--exclude=bin/tools", "--exclude=bin/arm64",
		"bin", "dist", "docs", "agents/scripts").Output()
	c.must(err)
	c.must(n.ExecInput(c.t.Context(), bytes.NewReader(tree), "sh", "-c", "mkdir -p /root/tree && tar -x -C /root/tree").Err())
}

// This test checks that installing the same release again on a running node does not make any resource fail. The
// monitors are frequent so that one of them runs while a program is being replaced.
func TestReinstallationDoesNotFailResources(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, command string }{
		{"control", "DESTDIR=/root/image /root/tree/dist/install.sh"},
		{"running node", "/root/tree/dist/install.sh"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, nil)
			n := c.Node(2)
			c.copyBuiltTree(n)
			var text strings.Builder
			for i := range 6 {
				fmt.Fprintf(&text, "primitive d%[1]d ocf:quorate:Dummy op monitor interval=1s\nlocation l%[1]d d%[1]d 100: node2\n", i)
			}
			c.crmConfigure(n, text.String())
			c.awaitResourceOn("d5", n)
			c.awaitIdle()
			for i := range 3 {
				c.must(n.Shell(t.Context(), tc.command).Err()) // An installation can outlast the time limit of c.run.
				if status := c.run(c.Node(1), "crm_mon", "-1f"); strings.Contains(status, "fail-count") || len(c.Fence().Records()) > 0 {
					t.Errorf("resources failed during installation %d:\n%s", i+1, status)
					break
				}
			}
			c.expectNoFencing(3 * time.Second)
		})
	}
}

// This test checks that the uninstaller refuses to run on an active remote node, just as it
// refuses to run on an active cluster node.
func TestUninstallerRefusesToRunOnAnActiveRemoteNode(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"control", "remote node"} {
		t.Run(name, func(t *testing.T) {
			c, n := clusterWithRemoteMachine(t, nil)
			if name == "control" {
				n = c.Node(2)
			}
			c.copyBuiltTree(n)
			c.crmConfigure(n, "primitive d ocf:quorate:Dummy op monitor interval=2s\nlocation home d 100: "+n.Name)
			c.awaitResourceOn("d", n)
			if r := n.Shell(t.Context(), "/root/tree/dist/install.sh remove"); r.Code == 0 {
				t.Error("the programs were removed from a running node")
			}
			c.expectNoFencing(6 * time.Second)
		})
	}
}
