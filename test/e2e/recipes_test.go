// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	_ "embed"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
)

//go:embed servers.txt
var serverPackages string

// debianServers returns the server packages that the recipes need.
func debianServers() lab.Packages {
	return lab.Packages{Names: strings.Fields(serverPackages), Cache: tier.Software("servers")}
}

// needServers installs Debian's server packages on the test's nodes. The test runs only in the full tier.
func needServers(t *testing.T) {
	t.Helper()
	needPackages(t, debianServers())
}

// recipeCluster returns the cluster that the recipes assume: three nodes with fencing and a shared disk.
func recipeCluster(t *testing.T) *cluster {
	t.Helper()
	c := startedCluster(t, 3)
	c.configure(c.Node(1), options{}, fenceDevice)
	c.run(c.Node(1), "crm", "configure", "rsc_defaults", "resource-stickiness=100")
	disk, err := c.NewDisk(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { disk.Close() })
	for _, n := range c.members() {
		if err := disk.Attach(t.Context(), n, "/dev/disk/by-id/shared"); err != nil {
			t.Fatal(err)
		}
	}
	c.witness.Stop() // stop watching port 80, because a load balancer listens on every node
	c.witness = c.Watch(addressThing, lab.MountedOn("/var/www/html"), lab.MountedOn("/srv/nfs"), lab.ListeningOn(3260))
	return c
}

func TestCommandsInRecipesWork(t *testing.T) {
	t.Parallel()
	needServers(t)
	for _, name := range []string{"web", "nfs", "postgresql", "mariadb", "load-balancer", "iscsi"} {
		t.Run(name, func(t *testing.T) {
			c := recipeCluster(t)
			c.runManualPage("recipes/" + name)
			if fenced := c.Fence().Records(); len(fenced) != 1 {
				t.Errorf("got fencing operations %v, want one for the node that lost power", fenced)
			}
			if s, err := c.otherNode().Status(t.Context()); err != nil || len(s.Failures) > 0 {
				t.Errorf("%v: %+v", err, s)
			}
		})
	}
}

// newUnconfiguredCluster returns three nodes without a cluster configuration.
func newUnconfiguredCluster(t *testing.T) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	c.onAll("rm /etc/corosync/corosync.conf /etc/corosync/authkey")
	c.setUpSSH()
	return c
}

// setUpSSH lets root log in from any node to any other. The key is in the shared directory /run/lab.
func (c *cluster) setUpSSH() {
	c.t.Helper()
	c.run(c.Node(1), "sh", "-ec", `rm -f /run/lab/key*; ssh-keygen -q -t ed25519 -N "" -f /run/lab/key`)
	c.onAll(`install -D -m 600 /run/lab/key.pub /root/.ssh/authorized_keys &&
printf 'IdentityFile /run/lab/key\nStrictHostKeyChecking accept-new\nLogLevel error\n' >/root/.ssh/config && systemctl start ssh`)
}

func TestCommandsInFirstClusterGuideWork(t *testing.T) {
	t.Parallel()
	needServers(t)
	newUnconfiguredCluster(t).runManualPage("first-cluster")
}
