// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// buildFakeDriver is a shell script that builds lrmd with a fake watchdog driver. Unlike buildFakeWatchdog, this script
// keeps lrmd's real watchdog code. A regular file stands in for the device, and the ioctl calls go to the fake driver
// through the hook that the unit tests use. The fake driver fails every request once the file "watchdog-failed" exists
// in the node's root directory.
const buildFakeDriver = `set -e
cd ../../..
cp $CURRENT/{quorate,messagingd,cibd,pengined,transitiond,crmd} $OUT
cat >$OUT/fake.go <<'END'
package reset

import (
	"os"

	"golang.org/x/sys/unix"
)

func FakeFeed(root string) *Watchdog {
	if len(root) < 2 || os.WriteFile(root+"/fake-watchdog", nil, 0o600) != nil {
		panic("the node is not relocated")
	}
	var timeout int
	return &Watchdog{Device: root + "/fake-watchdog", fakeIoctl: new(func(_ *os.File, request uint, value int) (int, error) {
		if _, err := os.Stat(root + "/watchdog-failed"); err == nil {
			return 0, unix.EIO
		}
		if request == unix.WDIOC_SETTIMEOUT {
			timeout = value
		}
		return timeout, nil
	})}
}
END
sed 's/dog.Feed(timeout)/fake.Feed(timeout)/; s/dog.Inherit()/fake := reset.FakeFeed(env.Paths.Root)/' cmd/internal/lrmd/guard.go >$OUT/guard.go
echo "{\"Replace\": {\"cmd/internal/lrmd/guard.go\": \"$OUT/guard.go\", \"lrmd/reset/fake.go\": \"$OUT/fake.go\"}}" >$OUT/overlay.json
go build -overlay $OUT/overlay.json -o $OUT/lrmd ./cmd/lrmd`

var fakeDriverPrograms = variantFromScript(buildFakeDriver).programs

// clusterWithFailedWatchdog returns a three-node cluster with watchdog fencing. Node3 runs the service, and its
// watchdog has failed. Node1 and node2 do not know about the failure, because all their daemons except messagingd
// were stopped beforehand.
func clusterWithFailedWatchdog(t *testing.T, bin string) *cluster {
	c := newCluster(t, 3)
	c.bin = bin
	for n := 1; n <= 2; n++ {
		c.startDaemons(n, "messagingd")
		c.startDaemons(n, pacemakerDaemons)
	}
	c.startWithSeparateDaemon(3, "lrmd")
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, "property stonith-watchdog-timeout=10s no-quorum-policy=freeze\n"+service+"\n"+preferNode3)
	c.awaitService(3)
	for n := 1; n <= 3; n++ {
		c.awaitOutput(1, "crm_attribute -G -q -n self-fence-watchdog -N "+name(n), "s")
	}
	c.awaitIdle(1)
	for n := 1; n <= 2; n++ {
		c.signal(n, pacemakerDaemons, syscall.SIGTERM)
	}
	c.write("node3/watchdog-failed", 0o644, "")
	c.awaitText("node3.log", "this node cannot be fenced by its watchdog")
	c.pause(2 * time.Second)
	return c
}

// This test checks that an isolated node with a failed watchdog is still reset. A timer in lrmd stands in for the
// watchdog until the other nodes know of the failure. That timer must keep working after an administrator has
// raised stonith-watchdog-timeout or restarted lrmd.
func TestExecutorResetsIsolatedNodeIfWatchdogFails(t *testing.T) {
	bin := fakeDriverPrograms(t)
	for title, command := range map[string]func(*cluster){
		"control":        func(*cluster) {},
		"raised timeout": func(c *cluster) { c.run(3, "crm_attribute -n stonith-watchdog-timeout -v 120s") },
		"lrmd restart": func(c *cluster) {
			c.signal(3, "lrmd", syscall.SIGTERM)
			c.startDaemons(3, "lrmd")
		},
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithFailedWatchdog(t, bin)
			command(c)
			c.pause(7 * time.Second)
			if strings.Contains(c.read("node3.log"), resetMessage) {
				t.Fatal("node3 was reset before it was cut off")
			}
			c.cutOffFromPeers(3)
			for n := 1; n <= 2; n++ {
				c.startDaemons(n, pacemakerDaemons)
			}
			c.checkTakeoverFollowsReset(3)
			t.Logf("the service runs on %v; node3 was reset: %t", c.activeNodes(), strings.Contains(c.read("node3.log"), resetMessage))
		})
	}
}

// This test checks that a node with quorum is not reset when an administrator disables watchdog fencing after the
// node's watchdog device has failed.
func TestBrokenWatchdogCanBeDisabledWithoutReset(t *testing.T) {
	bin := fakeDriverPrograms(t)
	withControl(t, func(t *testing.T, disables bool) {
		c := clusterWithFailedWatchdog(t, bin)
		if disables {
			c.run(3, "crm_attribute -n stonith-watchdog-timeout -v 0")
		}
		c.pause(15 * time.Second)
		if log := c.read("node3.log"); strings.Contains(log, resetMessage) {
			lines := strings.Split(log, "\n")
			t.Errorf("node3 was reset although it has quorum:\n%s", strings.Join(lines[max(len(lines)-12, 0):], "\n"))
		}
	})
}

// This test checks that a node keeps its old watchdog timeout while its peers still rely on that timeout. The test
// stops all daemons except messagingd on the peers. An administrator then raises stonith-watchdog-timeout on the
// node that runs the service, and the peers do not see this change. The test restarts that node's Pacemaker
// daemons and isolates the node. The isolated node must be reset before a peer takes over the service.
func TestOldWatchdogTimeoutSurvivesStackRestart(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	for title, size := range map[string]int{"tie-breaker": 2, "majority": 3} {
		for kind, timeout := range map[string]string{"control": "10s", "scenario": "120s"} {
			t.Run(title+"/"+kind, func(t *testing.T) {
				c := watchdogClusterOnLastNode(t, bin, size, "no-quorum-policy=freeze")
				for n := 1; n < size; n++ {
					c.signal(n, pacemakerDaemons, syscall.SIGTERM)
				}
				c.run(size, "crm_attribute -n stonith-watchdog-timeout -v "+timeout)
				c.pause(2 * time.Second)
				c.signal(size, pacemakerDaemons, syscall.SIGTERM)
				c.startDaemons(size, pacemakerDaemons)
				c.pause(25 * time.Second)
				t.Logf("after the restart, the service runs on %v", c.activeNodes())
				c.cutOffFromPeers(size)
				for n := 1; n < size; n++ {
					c.startDaemons(n, pacemakerDaemons)
				}
				c.checkTakeoverFollowsReset(size)
			})
		}
	}
}

// This test checks that node3 keeps its watchdog armed while node1 and node2 still rely on that watchdog. Node1
// and node2 run only their messaging daemons, so they do not see that an administrator sets
// no-quorum-policy=ignore. Node3 then restarts its Pacemaker daemons, and is isolated. It must be reset before
// another node takes over the service.
func TestWatchdogStaysArmedWhilePeersUseOldQuorumPolicy(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, restarts bool) {
		c := watchdogClusterOnLastNode(t, bin, 3, "")
		for n := 1; n <= 2; n++ {
			c.signal(n, pacemakerDaemons, syscall.SIGTERM)
		}
		c.run(3, "crm_attribute -n no-quorum-policy -v ignore")
		c.pause(2 * time.Second)
		if restarts {
			c.signal(3, pacemakerDaemons, syscall.SIGTERM)
			c.startDaemons(3, pacemakerDaemons)
		}
		c.pause(40 * time.Second)
		t.Logf("before the partition, the service runs on %v\n%s", c.activeNodes(), c.run(3, "crm_mon -1"))
		c.cutOffFromPeers(3)
		for n := 1; n <= 2; n++ {
			c.startDaemons(n, pacemakerDaemons)
		}
		c.checkTakeoverFollowsReset(3)
	})
}
