// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that an attribute keeps the value that was set while node2 was temporarily downgraded. The cluster
// counts the updates of each attribute to decide which value is newer, but stops counting while a node runs an older
// release. The update count from before the downgrade must not make the old value look newer. A network outage after
// the upgrade must neither fence a node nor stop an instance.
func TestAttributeUpdateSurvivesDowngradeAndUpgradeOfPeer(t *testing.T) {
	old := releasePrograms(t)
	c := clusterWithAttributes(t, 3, "cibd")
	c.run(1, "attrd_updater -N node3 -n site -U first")
	for _, bin := range []string{old, c.bin} {
		c.stop(2)
		c.startFrom(bin, 2)
		c.awaitOnline(1, 2, 3)
		c.run(1, "attrd_updater -N node2 -n connected -U 1")
		if bin == old {
			c.run(3, "attrd_updater -n site -U second")
		}
		c.signal(3, "cibd", syscall.SIGTERM)
		c.startDaemons(3, "cibd")
		c.wantInstances(3)
	}
	c.write("actions.log", 0o644, "")
	c.splitAll()
	c.pause(4 * time.Second)
	c.mergeAll()
	c.wantInstances(3)
	c.wantNoInstanceStopped()
	for n := 1; n <= 3; n++ {
		if out := c.run(n, "attrd_updater -Q -N node3 -n site"); !strings.Contains(out, `value="second"`) {
			t.Errorf("%s has an old value: %s", name(n), out)
		}
	}
}

// This test checks that a node with an older release is not fenced after an outage of the whole network. That node is
// the last to return. The nodes that first regain quorum must wait for it.
func TestOlderNodeThatReturnsLastIsNotFenced(t *testing.T) {
	old := releasePrograms(t)
	c := newCluster(t, 3)
	c.start(1, 2)
	c.startFrom(old, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+service+preferNode3+"\nproperty no-quorum-policy=freeze")
	c.awaitService(3)
	c.awaitIdle(1)
	c.splitAll()
	c.pause(4 * time.Second)
	c.inNamespace("nft", "insert rule ip test in ip saddr != 127.0.0.13 ip daddr != 127.0.0.13 accept")
	c.awaitOutput(1, "crm_node -q", "1")
	c.pause(300 * time.Millisecond)
	c.mergeAll()
	c.checkAtMostOneInstance(10 * time.Second)
	if c.fencings() > 0 {
		t.Error("a node was fenced")
	}
}
