// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// startDaemonsFrom starts some daemons of a node with the programs in the directory bin.
func (c *cluster) startDaemonsFrom(bin string, node int, daemons string) {
	defer func(usual string) { c.bin = usual }(c.bin)
	c.bin = bin
	c.startDaemons(node, daemons)
}

// This test checks that a node works if one of its daemons runs this build while the others run the latest
// release. That happens if a daemon dies after a package upgrade, because the upgrade itself does not restart any
// daemon.
func TestNodeWorksIfOnlyOneDaemonIsUpgraded(t *testing.T) {
	old := releasePrograms(t)
	for daemon := range strings.SplitSeq(allDaemons, ",") {
		t.Run(daemon, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.write("ocf/test/witness", 0o755, strings.ReplaceAll(witnessAgent, "@DIR@", c.dir))
			c.startDaemonsFrom(old, 1, strings.Trim(strings.Replace(allDaemons+",", daemon+",", "", 1), ","))
			c.startDaemonsFrom(old, 1, daemon)
			c.awaitFirstDC()
			c.startFrom(old, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.run(1, "crm_attribute -n master-db -v 100 -l forever -N node1")
			c.run(1, "crm_attribute -n master-db -v 10 -l forever -N node2")
			const agent = " ocf:test:witness params size=1 path=/a op monitor interval=3s"
			c.loadConfig(1, fenceDevice+service+preferNode3+"\nprimitive db"+agent+" op monitor interval=2s role=Promoted"+
				"\nclone dbs db meta promotable=true notify=true\nprimitive vm"+agent+" meta allow-migrate=true"+
				"\nprimitive u"+agent+"\nclone us u meta globally-unique=true\nlocation vm-home vm 100: node1")
			c.awaitIdle(1)
			defer func() { t.Logf("%q\n%s", c.read("witness.log"), c.run(2, "crm_mon -1")) }()
			before := c.read("witness.log")
			c.signal(1, daemon, syscall.SIGKILL)
			c.startDaemons(1, daemon)
			c.pause(8 * time.Second)
			if got := strings.TrimPrefix(c.read("witness.log"), before); got != "" || c.fencings() > 0 {
				t.Errorf("%d fencings and the actions %q, want none", c.fencings(), got)
			}
			c.check(os.Remove(c.path("state-vm-node1")))
			lab.Until(t, 20*time.Second, "vm is recovered", c.fileContains("state-vm-node1", "0"))
			c.powerOff(3)
			files, _ := filepath.Glob(c.path("state-*-node3")) // The pattern is valid.
			for _, file := range files {
				c.check(os.Remove(file))
			}
			lab.Until(t, 30*time.Second, "svc is recovered", c.runsOn(1, 2))
			c.run(1, "crm_standby -N node1 -v on")
			lab.Until(t, 20*time.Second, "db is promoted", c.fileContains("state-db-node2", "8"))
			c.awaitIdle(1)
			if left := c.matching("state-*-node1"); len(left) > 0 || c.fencings() != 1 || strings.Contains(c.read("witness.log"), "twice") {
				t.Errorf("%d fencings, and node1 still runs %v", c.fencings(), left)
			}
		})
	}
}
