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

// All nodes lose power, and with it what was not synced, while each of them writes. Each
// then starts by itself, so that only its own disk can have what it acknowledged.
func TestAcknowledgedWritesSurviveABlackout(t *testing.T) {
	c := newCluster(t, 2)
	const folder = "/var/lib/pacemaker/cib"
	volumes := c.volumes(folder, "ext4", "xfs")
	c.boot(c.members()...)
	c.awaitOnline(c.members()...)
	acked := []*lines{{}, {}}
	var writers sync.WaitGroup
	for i, n := range c.members() {
		writers.Go(func() { n.Output(t.Context(), acked[i], "sh", "-c", writer(n.Name, 5000)) })
	}
	lab.Until(t, formTimeout, "a flood of writes", func() error {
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

// volumes turns the members off and gives each a file system of its kind for a folder.
func (c *cluster) volumes(folder string, kinds ...string) []*lab.Volume {
	known, _ := os.ReadFile("/proc/filesystems")
	_, err := os.Stat("/dev/loop-control")
	var list []*lab.Volume
	for i, n := range c.members() {
		if err != nil || !strings.Contains(string(known), "\t"+kinds[i]+"\n") || c.try(n, "which", "mkfs."+kinds[i]).Code != 0 {
			c.t.Skipf("loop devices, mkfs.%s and %[1]s in the kernel are needed", kinds[i])
		}
		n.Kill()
		v, err := n.NewVolume(c.t.Context(), kinds[i], folder)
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
