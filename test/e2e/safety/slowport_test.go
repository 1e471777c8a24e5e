// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"
)

// slowPort is a shell script that limits the traffic from node3 to 10 Mbit/s. Its queue is so long that no packet
// is dropped.
const slowPort = `set -e
tc qdisc add dev lo root handle 1: htb
tc class add dev lo parent 1: classid 1:3 htb rate 10mbit
tc qdisc add dev lo parent 1:3 pfifo limit 10000
nft 'table ip slow { chain out { type filter hook output priority 0;
	ip saddr 127.0.0.13 ip daddr != 127.0.0.13 meta priority set "1:3"; }; }'`

// bulkTransfer is a Python program that keeps a fixed number of packets from node3 in flight, as a TCP transfer would.
// The program takes the number of packets as its argument. Each packet takes 1 ms to pass the rate limit that slowPort
// sets up.
const bulkTransfer = `
import socket, sys
SO_SNDBUFFORCE, SO_RCVBUFFORCE = 32, 33
source, sink = (socket.socket(type=socket.SOCK_DGRAM) for _ in range(2))
source.setsockopt(socket.SOL_SOCKET, SO_SNDBUFFORCE, 1 << 24)
sink.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 1 << 24)
source.bind(("127.0.0.13", 0))
sink.bind(("127.0.0.20", 0))
source.connect(sink.getsockname())
source.send(bytes(1208))
window = 1
while True:
    source.send(sink.recv(2000))
    if window < int(sys.argv[1]):
        source.send(bytes(1208))
        window += 1
`

// This test checks that the watchdogs of node1 and node2 do not fire when the packets from node3 are delayed. A
// bulk transfer fills the send queue of node3, so its packets arrive late but are not lost.
func TestHighLatencyNodeDoesNotTriggerPeerWatchdogs(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	for title, delay := range map[string]int{"control with 300 ms": 300, "2000 ms": 2000, "3000 ms": 3000} {
		t.Run(title, func(t *testing.T) {
			c := fakeWatchdogCluster(t, bin)
			c.delayNode3(delay)
			c.checkSurvivors(40 * time.Second)
		})
	}
}

// This test checks that knet_ping_timeout applies only to links, and does not shorten node_down_timeout. A network
// outage that is much shorter than node_down_timeout must not cause any fencing or stop.
func TestKnetPingTimeoutDoesNotShortenNodeDownTimeout(t *testing.T) {
	const tuned = "interface {\nlinknumber: 0\nknet_ping_interval: 200\nknet_ping_timeout: 1000\n}"
	for title, tc := range map[string]struct{ totem, match string }{
		"control":            {"link_down_timeout: 1000", "ip protocol udp"},
		"whole network":      {tuned, "ip protocol udp"},
		"packets from node1": {tuned, "ip saddr 127.0.0.11"},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 10000", tc.totem)
			c.recordFenceTargets()
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+service+"\nlocation home svc 100: node1")
			c.awaitService(1)
			c.awaitIdle(1)
			c.write("actions.log", 0o644, "")
			c.dropPackets(tc.match)
			c.pause(4 * time.Second)
			c.heal()
			c.pause(15 * time.Second)
			if actions := c.read("actions.log"); c.fencings() > 0 || strings.Contains(actions, "stop") {
				t.Errorf("fencings: %q, actions: %q", c.read("fencing.log"), actions)
			}
		})
	}
}

// delayNode3 delays the packets that node3 sends on its first link, until the test ends.
func (c *cluster) delayNode3(milliseconds int) {
	c.inNamespace("sh", "-c", slowPort)
	transfer := c.spawn(0, "python3", "-c", bulkTransfer, fmt.Sprint(milliseconds))
	c.t.Cleanup(func() { _, _ = transfer.Process.Kill(), transfer.Wait() })
}

// This test checks that node1 and node2 recover a failed service even though node3 has started on a network port
// that delays all its packets.
func TestHighLatencyNewcomerDoesNotBlockRecovery(t *testing.T) {
	for title, delay := range map[string]int{"control with 100 ms": 100, "1000 ms": 1000} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3)
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+service+" op monitor interval=1s\nlocation home svc 100: node1")
			c.awaitService(1)
			c.awaitIdle(1)
			c.stop(3)
			c.delayNode3(delay)
			c.pause(3 * time.Second)
			c.start(3)
			c.pause(15 * time.Second)
			c.check(os.Remove(c.path("active-node1")))
			defer func() { t.Log(c.try(1, "crm_mon -1")) }()
			c.awaitService(1, 2)
		})
	}
}

// This test checks that the watchdogs of node1 and node2 do not fire if one of two links is slow. The first link
// delays the packets from node3, and the second link works normally.
func TestOneDelayedLinkDoesNotTriggerWatchdogs(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	for title, tc := range map[string]struct {
		mode  string
		delay int
	}{
		"control in active mode": {"active", 4000},
		"2500 ms":                {"passive", 2500},
		"4000 ms":                {"passive", 4000},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "link_mode: "+tc.mode)
			c.bin = bin
			for n := 1; n <= 3; n++ {
				file := name(n) + "/etc/corosync/corosync.conf"
				text := regexp.MustCompile(`ring0_addr: 127.0.0.(\d+)`).ReplaceAllString(c.read(file), "$0\nring1_addr: 127.0.1.$1")
				c.write(file, 0o644, strings.Replace(text, "udpu", "knet", 1))
			}
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, "property stonith-watchdog-timeout=10s\n"+service+"\nlocation home svc 100: node1")
			c.awaitService(1)
			c.awaitIdle(1)
			c.delayNode3(tc.delay)
			c.checkSurvivors(45 * time.Second)
			t.Log(c.try(3, "corosync-cfgtool -n"))
		})
	}
}
