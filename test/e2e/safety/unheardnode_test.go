// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test drops the packets that node3 sends, while node3 still receives those of its peers. Fencing is disabled, so
// only the quorum lease makes node3 stop the service before another node starts it.
func TestLeaseStopsServiceOnUnheardNodeBeforeItStartsElsewhere(t *testing.T) {
	c := newCluster(t, 3)
	for n := 1; n <= 3; n++ {
		file := name(n) + "/etc/corosync/corosync.conf"
		c.write(file, 0o644, strings.Replace(c.read(file), "quorum {\n", "quorum {\nlease: 4000\n", 1))
	}
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, noFencing+service+preferNode3+"\nlocation spare svc 50: node1")
	c.awaitService(3)
	c.awaitIdle(1)

	c.dropPackets("ip saddr 127.0.0.13 ip daddr != 127.0.0.13")
	lab.Until(t, limit, "node1 takes over", func() error {
		_, err := os.Stat(c.path("active-node1"))
		return err
	})
	if err := c.runsOn(1)(); err != nil {
		t.Error(err)
	}
}
