// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that an acknowledged CIB write survives a power loss on the node that acknowledged it. All nodes
// lose power while they are writing to the CIB, and their unsynced data is discarded. The test then boots one node at a
// time, so that no node can get the data from a peer.
func TestAcknowledgedWritesSurvivePowerLossOnAllNodes(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	const dir = "/var/lib/pacemaker/cib"
	volumes := c.mountVolumes(dir, "ext4", "xfs")
	c.boot(c.members()...)
	c.awaitOnline(c.members()...)
	acked := []*lineCollector{{}, {}}
	var writers sync.WaitGroup
	for i, n := range c.members() {
		writers.Go(func() { n.Output(t.Context(), acked[i], "sh", "-c", writeLoopScript(n.Name, 5000)) })
	}
	lab.Until(t, formTimeout, "each node has acknowledged 100 writes", func() error {
		if got := min(len(acked[0].all()), len(acked[1].all())); got < 100 {
			return fmt.Errorf("%d writes", got)
		}
		return nil
	})
	for i, n := range c.members() {
		n.Kill()
		if err := volumes[i].LosePower(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	writers.Wait()
	for i, n := range c.members() {
		c.boot(n)
		text := c.run(n, "cibadmin", "-Q", "-o", "crm_config")
		for _, id := range acked[i].all() {
			if !strings.Contains(text, `id="`+id+`"`) {
				t.Errorf("%s has lost the acknowledged write %s", n.Name, id)
				break
			}
		}
		n.Kill()
	}
}

// mountVolumes powers the nodes off and mounts a new file system at dir on each node. The
// remaining arguments give each node's file system type.
func (c *cluster) mountVolumes(dir string, kinds ...string) []*lab.Volume {
	known, _ := os.ReadFile("/proc/filesystems")
	_, err := os.Stat("/dev/loop-control")
	var list []*lab.Volume
	for i, n := range c.members() {
		if err != nil || !strings.Contains(string(known), "\t"+kinds[i]+"\n") || c.try(n, "which", "mkfs."+kinds[i]).Code != 0 {
			c.t.Skipf("this test requires loop devices, mkfs.%s and kernel support for %[1]s", kinds[i])
		}
		n.Kill()
		v, err := n.NewVolume(c.t.Context(), kinds[i], dir)
		c.t.Cleanup(func() {
			if err := v.Remove(context.Background()); err != nil {
				c.t.Error(err)
			}
		})
		if err != nil {
			c.t.Fatal(err)
		}
		list = append(list, v)
	}
	return list
}
