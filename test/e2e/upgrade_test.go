// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
	"github.com/quorate/quorate/test/release"
)

// A build is one version of Quorate that is installed in a directory.
type build struct{ name, image string }

// installBuilds installs the latest release and the current source tree into temporary directories.
func installBuilds(t *testing.T) (old, present build) {
	t.Helper()
	old = build{release.Latest, t.TempDir()}
	err := release.Install(t.Context(), "../..", old.name, old.image)
	if errors.Is(err, release.ErrHistory) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	present = build{"present build", t.TempDir()}
	cmd := exec.CommandContext(t.Context(), "make", "-s", "-C", "../..", "install", "DESTDIR="+present.image, "PREFIX=/usr")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return old, present
}

// install copies a build over the files that are installed on a node.
func (c *cluster) install(n *lab.Node, b build) {
	c.t.Helper()
	if out, err := exec.CommandContext(c.t.Context(), "cp", "-a", "--remove-destination", b.image+"/.", n.Root()).CombinedOutput(); err != nil {
		c.t.Fatalf("%v\n%s", err, out)
	}
	c.run(n, "systemctl", "daemon-reload")
}

// This test types the commands of the upgrade guide. The service must keep running on its node, and be managed afterward. After
// each step, every node writes to the CIB, and all nodes must end up with the same CIB.
func TestUpgradeKeepsServiceRunning(t *testing.T) {
	requireTier(t)
	t.Parallel()
	old, present := installBuilds(t)
	c := newCluster(t, 3)
	nodes := c.members()
	for _, n := range nodes {
		c.install(n, old)
		c.configureNode(n, lab.DefaultCorosyncConf(3)) // The default timers of the two builds can differ.
	}
	c.start(nodes...)
	c.awaitOnline(nodes...)
	active := c.startWeb(noFencing)
	client := c.Fetch(floatingIP)
	defer client.Stop()
	serverPIDs := func() []string {
		return regexp.MustCompile(`pid=\d+`).FindAllString(c.run(active, "ss", "-Hltnp", "sport = :80"), -1)
	}
	server := serverPIDs()

	c.run(nodes[0], "crm", "-w", "maintenance", "on")
	for i, n := range nodes {
		c.run(n, "systemctl", "stop", "pacemaker", "corosync")
		c.install(n, present)
		c.run(n, "systemctl", "start", "quorate.target")
		if rest := names(nodes[i+1:]); len(rest) > 0 {
			lab.Until(t, formTimeout, n.Name+" names the remaining nodes", func() error {
				if r := c.try(n, "crm", "status"); !strings.Contains(r.Stdout, "upgrade "+strings.Join(rest, " and ")+",") {
					return errors.New(r.Stdout + r.Stderr)
				}
				return nil
			})
		}
		c.writeFromEveryNode(n.Name + "-upgraded")
	}
	c.awaitOnline(nodes...)
	c.run(nodes[0], "crm", "-w", "maintenance", "off")

	c.awaitStatus(nodes[0], settleTimeout, "the service has stayed", webRunsOn(active))
	if now := serverPIDs(); len(now) == 0 || !slices.Equal(now, server) {
		t.Errorf("the server's processes were %v, and are now %v", server, now)
	}
	c.logMeasurement("upgrade in maintenance mode: longest downtime", client.Longest().Duration())
	c.run(nodes[0], "crm", "-w", "node", "standby", active.Name)
	if c.awaitWebNode(settleTimeout) == active {
		t.Error("the service has not left a node in standby")
	}
}

// writeFromEveryNode makes every node write the given value to the CIB, once with
// crm_attribute and once with attrd_updater. It then waits until every node has all of
// these writes.
func (c *cluster) writeFromEveryNode(mark string) {
	c.t.Helper()
	for _, n := range c.members() {
		c.run(n, "crm_attribute", "-n", "by-"+n.Name, "-v", mark)
		c.run(n, "attrd_updater", "-n", "at", "-U", mark)
	}
	lab.Until(c.t, settleTimeout, "all nodes have the same CIB", func() error {
		first := c.run(c.members()[0], "cibadmin", "-Q")
		if got := strings.Count(first, `value="`+mark+`"`); got != 2*len(c.members()) {
			return errors.New("some writes are missing from the CIB")
		}
		for _, n := range c.members()[1:] {
			if other := c.run(n, "cibadmin", "-Q"); other != first {
				return errors.New(firstDifference(first, other))
			}
		}
		return nil
	})
}
