// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/test/e2e/lab"
)

// awaitStored waits until a node's CIB file contains the given ID and the cluster no longer
// reports a storage problem.
func (c *cluster) awaitStored(n *lab.Node, id string) {
	c.t.Helper()
	lab.Until(c.t, formTimeout, n.Name+" stores the CIB", func() error {
		r := c.try(n, "sh", "-c", "cat /var/lib/pacemaker/cib/cib.xml")
		if !strings.Contains(r.Stdout, id) {
			return fmt.Errorf("%s is not in %s", id, r)
		}
		if out := c.run(c.otherNode(n), "crm_mon", "-1A"); strings.Contains(out, cib.AttrStorage) {
			return errors.New(out)
		}
		return nil
	})
}

// This test checks that the service keeps running and the CIB is written to disk again after the CIB directory is
// deleted. It deletes the directory on the active node twice. After the first deletion, the test recreates the
// directory as the manual describes. After the second deletion, the test leaves the directory missing.
func TestDeletedCIBDirectoryIsRestoredWithoutDowntime(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	active := c.startWeb(noFencing)
	client := c.Fetch(floatingIP)
	defer client.Stop()
	lab.Until(t, settleTimeout, "the web page is available", func() error { return checkServedBy(client, active.Name) })
	for i, repair := range []string{"systemd-tmpfiles --create quorate.conf", "true"} {
		c.run(active, "sh", "-c", "rm -rf /var/lib/pacemaker/cib; "+repair)
		id := fmt.Sprint("after-loss-", i)
		c.run(c.otherNode(active), "crm_attribute", "-n", id, "-v", "1")
		c.awaitStored(active, id)
		c.run(active, "crm_attribute", "-n", id, "-v", "2")
	}
	if now := c.awaitWebNode(settleTimeout); now != active {
		t.Errorf("the service moved from %s to %s", active.Name, now.Name)
	}
	if away := client.Longest().Duration(); away > scaleTimeout(failoverLimit)/4 {
		t.Errorf("the web page was unavailable for %v", away)
	}
}

// This test checks that a node stores the CIB again once its file system becomes writable. The node starts with a
// read-only file system, as it might after a disk error.
func TestNodeSavesCIBWhenDiskBecomesWritable(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	node := c.Node(2)
	c.run(node, "sh", "-c", "mount -t tmpfs tmpfs /var/lib/pacemaker && systemd-tmpfiles --create quorate.conf && "+
		"install -d -m 750 /var/lib/pacemaker/lrmd && mount -o remount,ro /var/lib/pacemaker")
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	c.run(c.Node(1), "crm_attribute", "-n", "while-read-only", "-v", "1")
	lab.Until(t, settleTimeout, "the other nodes report the storage problem", func() error {
		if out := c.run(c.Node(1), "crm_mon", "-1A"); !strings.Contains(out, cib.AttrStorage) {
			return errors.New(out)
		}
		return nil
	})
	c.run(node, "mount", "-o", "remount,rw", "/var/lib/pacemaker")
	c.awaitStored(node, "while-read-only")
	c.run(node, "crm_attribute", "-n", "after", "-v", "1")
	c.awaitStored(node, `name="after"`)
}

// A slow disk on the DC must not delay a failover. The test makes every fsync on the DC take 4 s, and then powers off
// the node that runs the service.
func TestSlowDiskOnDCDoesNotDelayRecovery(t *testing.T) {
	if _, err := exec.LookPath("strace"); err != nil {
		t.Skip("this test requires strace to simulate a slow disk")
	}
	c := startedCluster(t, 3)
	active := c.placeWebGroup(c.startWeb(noFencing), false)
	dc := c.dc()
	client := c.Fetch(floatingIP)
	defer client.Stop()
	lab.Until(t, settleTimeout, "the web page is available", func() error { return checkServedBy(client, active.Name) })
	c.run(dc, "sh", "-c", "systemd-run --unit=slow-disk strace -f -qq -o /run/slow-disk -p $(pidof cibd) "+
		"-e trace=fsync,fdatasync -e inject=fsync,fdatasync:delay_enter=4000000")
	lab.Until(t, settleTimeout, "the disk is slow", func() error {
		c.run(c.otherNode(dc, active), "crm_attribute", "-n", "slow", "-v", time.Now().String())
		return c.try(dc, "sh", "-c", "grep -q sync /run/slow-disk").Err()
	})
	active.Kill()
	outage := c.awaitTakeover(client, active).Duration()
	c.logMeasurement("power loss of the active node, fsync takes 4 s on the DC: downtime", outage)
	if limit := scaleTimeout(failoverLimit) + c.slowAgentAllowance(c.awaitWebNode(settleTimeout)); outage > limit {
		t.Errorf("the web page was unavailable for %v, want at most %v", outage, limit)
	}
}
