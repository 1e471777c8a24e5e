// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
	"github.com/quorate/quorate/test/release"
)

// moveLimit is the longest acceptable downtime for a planned move of the service. It allows for a
// busy machine.
const moveLimit = 10 * time.Second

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

// switchBuild upgrades or downgrades one node of a running cluster, following the steps in the upgrade guide.
func (c *cluster) switchBuild(n *lab.Node, to build) {
	c.t.Helper()
	c.stop(n)
	c.install(n, to)
	c.start(n)
	c.awaitOnline(c.members()...)
}

// Nodes of the latest release and of this build must work in one cluster. A service keeps running
// while the nodes are upgraded one by one and then downgraded again. After each step,
// every node writes to the CIB, and all nodes must end up with the same CIB.
func TestUpgradeKeepsServiceRunning(t *testing.T) {
	requireTier(t)
	t.Parallel()
	old, present := installBuilds(t)
	c := newCluster(t, 3)
	for _, n := range c.members() {
		c.install(n, old)
		c.configureNode(n, lab.DefaultCorosyncConf(3)) // The default timers of the two builds can differ.
	}
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	c.startWeb(noFencing)
	client := c.Fetch(floatingIP)
	defer client.Stop()
	for _, to := range []build{present, old} {
		for _, n := range c.members() {
			c.switchBuild(n, to)
			active := c.awaitWebNode(settleTimeout)
			lab.Until(t, settleTimeout, "the web page is available", func() error { return checkServedBy(client, active.Name) })
			c.awaitStatus(n, settleTimeout, n.Name+" sees the service", webRunsOn(active))
			c.writeFromEveryNode(strings.ReplaceAll(to.name, " ", "-") + "-" + n.Name)
		}
		away := client.Longest().Duration()
		c.logMeasurement("nodes switched to "+to.name+" one by one: longest downtime", away)
		if limit := scaleTimeout(moveLimit); away > limit {
			t.Errorf("the web page was unavailable for %v, want at most %v", away, limit)
		}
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
