// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// startDatabaseWithPrimary runs replicatingAgent on a cluster that has started, and waits until the last node is the
// primary. The primary considers the replica on node1 connected until [cluster.disconnectReplica] is called.
func (c *cluster) startDatabaseWithPrimary(nodes ...int) {
	agent := strings.NewReplacer("@DIR@", c.dir, "[ -e active-node1 ]", "[ ! -e disconnected ]").Replace(replicatingAgent)
	c.write("ocf/test/replicating", 0o755, agent)
	c.awaitOnline(nodes...)
	primary := nodes[len(nodes)-1]
	c.loadConfig(primary, fenceDevice+
		"primitive svc ocf:test:replicating op monitor interval=2s op monitor interval=3s role=Promoted\n"+
		"clone db svc meta promotable=true\nlocation primary db rule $role=Promoted -inf: #uname ne "+name(primary))
	c.awaitCreation("promoted-" + name(primary))
	c.awaitOutput(primary, "crm_attribute -l forever -N node1 -n replica -G -d unset", "value=connected")
	c.awaitIdle(primary)
}

// disconnectReplica makes the primary's monitor record the loss of its replica in a permanent attribute. It waits for
// longer than the monitor's timeout, and fails the test if the primary was demoted meanwhile.
func (c *cluster) disconnectReplica(primary int) {
	c.write("disconnected", 0o644, "")
	c.pause(30 * time.Second)
	if strings.Contains(c.read("actions.log"), "demote "+name(primary)) {
		refusal, _, _ := strings.Cut(c.read("refusals.log"), "\n")
		c.t.Errorf("the healthy primary was demoted; first refusal: %q\n%s", refusal, c.run(primary, "crm_mon -1f"))
	}
}

// freezableCIBDisk puts a node's CIB directory on a file system of its own. The returned function makes all writes to
// that file system hang until the test ends.
func (c *cluster) freezableCIBDisk(node int) (freeze func()) {
	dir, image := c.path(name(node), "var/lib/pacemaker/cib"), c.path("cib.img")
	c.check(os.MkdirAll(dir, 0o750))
	for _, argv := range [][]string{{"mkfs.ext4", "-q", image, "16M"}, {"mount", "-o", "loop", image, dir}} {
		if out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
			c.t.Skipf("cannot create a file system: %v: %v\n%s", argv, err, out)
		}
	}
	c.t.Cleanup(func() {
		_ = exec.Command("fsfreeze", "--unfreeze", dir).Run() // It fails if the file system was never frozen.
		_ = exec.Command("umount", "--lazy", dir).Run()
	})
	return func() { c.inNamespace("fsfreeze", "--freeze", dir) }
}

// This test checks that a hung disk on the replica's node does not stop the healthy primary of a two-node cluster. In
// the control case, the replica disconnects although its disk works.
func TestHungDiskOfThePeerDoesNotDemoteThePrimary(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 2, "token: 5000")
		freeze := c.freezableCIBDisk(1)
		c.start(1, 2)
		c.startDatabaseWithPrimary(1, 2)
		if faulty {
			freeze()
		}
		c.disconnectReplica(2)
	})
}

// This test checks that a healthy primary keeps running if its own CIB disk hangs, while the other two nodes can store
// the CIB. In the control case, the disk works.
func TestOwnHungDiskDoesNotDemoteThePrimary(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 3, "token: 5000")
		freeze := c.freezableCIBDisk(3)
		c.start(1, 2, 3)
		c.startDatabaseWithPrimary(1, 2, 3)
		if faulty {
			freeze()
		}
		c.disconnectReplica(3)
	})
}
