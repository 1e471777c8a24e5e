// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// buildFakeWatchdog is a shell script that copies the programs under test to $OUT, and builds a variant of lrmd
// there. The variant opens no watchdog device, but still logs a message when the watchdog would fire. The variant
// cannot reset the test machine, because lrmd refuses to reset a machine when the node has its own root directory.
const buildFakeWatchdog = `set -e
cd ../../..
cp $CURRENT/{quorate,messagingd,cibd,pengined,transitiond,crmd} $OUT
sed 's/dog.Feed(timeout)/"a fake watchdog", error(nil)/' cmd/internal/lrmd/guard.go >$OUT/guard.go
echo "{\"Replace\": {\"cmd/internal/lrmd/guard.go\": \"$OUT/guard.go\"}}" >$OUT/overlay.json
go build -overlay $OUT/overlay.json -o $OUT/lrmd ./cmd/lrmd`

const resetMessage = "self-fencing this machine now"

var fakeWatchdogPrograms = variantFromScript(buildFakeWatchdog).programs

// fakeWatchdogCluster starts three nodes with watchdog fencing. Node1 and node2 run one service each, and node3 is idle.
func fakeWatchdogCluster(t *testing.T, bin string, totem ...string) *cluster {
	c := newCluster(t, 3, totem...)
	c.bin = bin
	// Turn off segmentation offload, so that the packet filter sees each packet separately.
	c.inNamespace("ip", "link", "set", "lo", "gso_max_segs", "1")
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, "property stonith-watchdog-timeout=10s\n"+service+"\nlocation home svc 100: node1\n"+
		"primitive app ocf:test:service params mark=app\nlocation second app 100: node2")
	c.awaitService(1)
	for n := 1; n <= 3; n++ {
		c.awaitOutput(1, "crm_attribute -G -q -n self-fence-watchdog -N "+name(n), "s")
	}
	c.awaitIdle(1)
	return c
}

// checkSurvivors watches the cluster for the given period, and powers off each node whose fake watchdog fires. It fails
// the test if the watchdog of node1 or node2 fires.
func (c *cluster) checkSurvivors(period time.Duration) {
	for began := time.Now(); time.Since(began) < period; c.pause(100 * time.Millisecond) {
		for n := 1; n <= 3; n++ {
			if c.read("reset-"+name(n)) != "" || !strings.Contains(c.read(name(n)+".log"), resetMessage) {
				continue
			}
			c.write("reset-"+name(n), 0o644, "yes")
			c.powerOff(n)
			c.t.Logf("%s was reset after %v", name(n), time.Since(began).Round(time.Second))
			if n != 3 {
				c.t.Errorf("the healthy %s was reset", name(n))
			}
		}
	}
	for n := 1; n <= 2; n++ {
		c.t.Logf("%s withheld its feed %d times", name(n), strings.Count(c.read(name(n)+".log"), "the watchdog is not fed"))
	}
}

// This test checks that heavy packet loss on the network port of node3 neither resets node1 and node2 nor stops
// their services. No packets are lost between node1 and node2.
func TestLossyNodeDoesNotTriggerWatchdogsOfPeers(t *testing.T) {
	const outbound, inbound = "ip saddr 127.0.0.13 ip daddr != 127.0.0.13", "ip daddr 127.0.0.13 ip saddr != 127.0.0.13"
	bin := fakeWatchdogPrograms(t)
	for title, tc := range map[string]struct {
		percent      int
		totem, match string
	}{
		"85 percent":                 {85, "", outbound},
		"70 percent inbound":         {70, "", inbound},
		"95 percent inbound":         {95, "token: 3000", inbound},
		"90 percent with token 3000": {90, "token: 3000", outbound},
		"control with moderate loss": {50, "token: 3000", outbound},
		"control with total loss":    {100, "token: 3000", outbound},
	} {
		t.Run(title, func(t *testing.T) {
			c := fakeWatchdogCluster(t, bin, tc.totem)
			c.dropPackets(fmt.Sprint(tc.match, " numgen random mod 100 <= ", tc.percent-1))
			c.write("actions.log", 0o644, "")
			c.checkSurvivors(90 * time.Second)
			if actions := c.read("actions.log"); strings.Contains(actions, "stop") {
				t.Errorf("a healthy service was stopped:\n%s", actions)
			}
		})
	}
}

// This test checks that the watchdogs of node1 and node2 do not fire if the network drops all large packets from
// node3.
func TestSmallMTUDoesNotTriggerWatchdogsOfPeers(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	for title, totem := range map[string]string{"fixed MTU": "knet_mtu: 1400", "control with discovery": ""} {
		t.Run(title, func(t *testing.T) {
			c := fakeWatchdogCluster(t, bin, totem)
			c.write("slow-stop", 0o644, "8")
			c.dropPackets("ip saddr 127.0.0.13 ip daddr != 127.0.0.13 ip length > 1200")
			c.spawn(3, "sh", "-c", "quorate crm_attribute -N node3 -n note -v $(head -c 2000 /dev/urandom | base64 -w0 | tr -d +=/)")
			c.checkSurvivors(25 * time.Second)
		})
	}
}
