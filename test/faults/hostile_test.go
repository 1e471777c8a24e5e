// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package faults

import (
	"crypto/rand"
	"fmt"
	mrand "math/rand/v2"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/faults/hub"
)

// ringPort is the UDP port on which the daemons listen.
const ringPort = 5405

// addOutsider creates a machine that is on the same network but is not a node of the
// cluster.
func (c *cluster) addOutsider(name string) *node {
	c.t.Helper()
	n := c.addNode(200, name)
	c.nodes = c.nodes[:len(c.nodes)-1]
	c.t.Cleanup(func() {
		n.rec.Stop()
		n.powerOff()
		_ = n.ns.Close()
		for _, kind := range []string{freezer, cpu, memory} {
			_ = os.Remove(n.cgroupPath(kind))
		}
	})
	return n
}

// frameTo builds a frame that carries payload to the daemon of a node.
func frameTo(to *node, from int, payload []byte) []byte {
	return hub.UDP(macAddress(from, 0), macAddress(to.id, 0),
		netip.AddrPortFrom(address(from, 0), ringPort), netip.AddrPortFrom(address(to.id, 0), ringPort), payload)
}

// residentBytes returns the resident set size of the node's daemon in bytes.
func (n *node) residentBytes() int {
	n.c.t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.cmd.Process.Pid))
	must(n.c.t, err)
	for line := range strings.Lines(string(text)) {
		if v, ok := strings.CutPrefix(line, "VmRSS:"); ok {
			kb, err := strconv.Atoi(strings.Fields(v)[0])
			must(n.c.t, err)
			return kb << 10
		}
	}
	n.c.t.Fatal("no VmRSS")
	return 0
}

// checkUndisturbed runs the given function on a stable cluster, and checks that the ring
// does not change and that messages still flow.
func (c *cluster) checkUndisturbed(do func()) {
	c.t.Helper()
	c.awaitProgress(formLimit, c.nodes...)
	began := time.Now()
	do()
	must(c.t, c.checkRing(c.nodes...))
	c.checkRingUnchanged(began, c.nodes...)
	c.awaitProgress(formLimit, c.nodes...)
}

// This test checks that the cluster keeps working while another machine impersonates one of its nodes. In one
// case, the impostor uses that node's ID. In the second case, it uses that node's address and a copy of that
// node's disk. See fault N12 in docs/design/messaging-faults.md.
func TestClusterSurvivesImpostorNode(t *testing.T) {
	t.Run("same id, another address", func(t *testing.T) {
		c := newCluster(t, options{nodes: 3})
		x := c.addOutsider("clone")
		key, err := os.ReadFile(filepath.Join(c.node(2).root, "etc/corosync/authkey"))
		must(t, err)
		conf := strings.Replace(c.conf(), "ring0_addr: "+address(2, 0).String(), "ring0_addr: "+address(200, 0).String(), 1)
		must(t, x.write(strings.Replace(conf, "name: node2", "name: clone", 1), key))
		c.checkUndisturbed(func() {
			x.start()
			<-time.After(5 * time.Second)
		})
		c.runFinalChecks(c.nodes...)
	})
	for _, shared := range []bool{false, true} {
		t.Run(fmt.Sprintf("copy of the disk, both receive frames %t", shared), func(t *testing.T) {
			c := newCluster(t, options{nodes: 3})
			n := c.node(2)
			x := c.addOutsider("clone")
			must(t, os.CopyFS(filepath.Join(x.root, "etc"), os.DirFS(filepath.Join(n.root, "etc"))))
			must(t, os.CopyFS(filepath.Join(x.root, "var"), os.DirFS(filepath.Join(n.root, "var"))))
			must(t, x.takeAddressOf(n))
			if shared {
				c.hub.Alias(x.ports[0], macAddress(n.id, 0))
			}
			began := time.Now()
			x.start()
			<-time.After(5 * time.Second)
			// The other nodes cannot distinguish the original node from its copy, because both have the same
			// identity and key. The other nodes must keep working anyway, and the original node must recover once
			// the copy stops.
			c.checkQuorateSince(began, c.others(n)...)
			x.powerOff()
			t.Log("the ring merged after ", c.awaitRing(20*time.Second, c.nodes...))
			c.awaitProgress(formLimit, c.nodes...)
			t.Log(len(c.node(1).rec.Recording().Rings(began)), " rings")
			c.runFinalChecks(c.nodes...)
		})
	}
}

// The cluster must ignore a machine on the same network that uses a different key or cluster name. See fault N14 in
// docs/design/messaging-faults.md.
func TestForeignClusterIsIgnored(t *testing.T) {
	for _, what := range []string{"key", "name"} {
		t.Run(what, func(t *testing.T) {
			c := newCluster(t, options{nodes: 3})
			x := c.addOutsider("stranger")
			key, err := os.ReadFile(filepath.Join(c.node(2).root, "etc/corosync/authkey"))
			must(t, err)
			conf := strings.Replace(c.conf(), "ring0_addr: "+address(2, 0).String(), "ring0_addr: "+address(200, 0).String(), 1)
			if what == "key" {
				_, _ = rand.Read(key)
			} else {
				conf = strings.Replace(conf, "cluster_name: faults", "cluster_name: others", 1)
			}
			must(t, x.write(conf, key))
			c.checkUndisturbed(func() {
				x.start()
				<-time.After(5 * time.Second)
			})
			c.runFinalChecks(c.nodes...)
		})
	}
}

// Replayed packets must not disturb the ring. The test resends all captured frames, including those from before a
// node restarted, and also reflects each frame back to its sender. See fault N15 in docs/design/messaging-faults.md.
func TestReplayedPacketsAreIgnored(t *testing.T) {
	c := newCluster(t, options{nodes: 3})
	c.awaitProgress(formLimit, c.nodes...)
	c.node(2).killDaemon(syscall.SIGKILL)
	c.node(2).start()
	c.awaitRing(healLimit, c.nodes...)
	c.awaitProgress(formLimit, c.nodes...)
	c.checkUndisturbed(func() {
		frames := c.hub.Captured()
		r := mrand.New(mrand.NewPCG(seed(t), 15))
		for range 2 {
			for _, f := range frames {
				c.hub.Inject(f.Pair.From, f.Data)
				if hub.Payload(f.Data) == nil {
					continue
				}
				back := swapAddresses(f.Data)
				c.hub.Inject(f.Pair.To, back)
				if r.IntN(50) == 0 {
					<-time.After(time.Millisecond)
				}
			}
		}
		t.Log(len(frames), " frames, four times each")
	})
	c.runFinalChecks(c.nodes...)
}

// swapAddresses returns the frame with its source and destination addresses
// swapped.
func swapAddresses(f []byte) []byte {
	src, _ := netip.AddrFromSlice(f[26:30])
	dst, _ := netip.AddrFromSlice(f[30:34])
	return hub.UDP(net.HardwareAddr(f[:6]), net.HardwareAddr(f[6:12]), netip.AddrPortFrom(dst, ringPort), netip.AddrPortFrom(src, ringPort), hub.Payload(f))
}

// Random datagrams of many sizes must not disturb the ring, even if they come from a member's address. See fault N16
// in docs/design/messaging-faults.md.
func TestRandomDatagramsAreIgnored(t *testing.T) {
	c := newCluster(t, options{nodes: 3})
	x := c.addOutsider("stranger")
	c.checkUndisturbed(func() {
		r := mrand.New(mrand.NewPCG(seed(t), 16))
		for k := range 3000 {
			size := []int{0, 1, 2, 3, 27, 28, 29, 40, 64, 100, 1400, 1472}[k%12]
			b := make([]byte, size)
			for i := range b {
				b[i] = byte(r.Uint32())
			}
			from := []int{1, 2, 3, 200, 77}[k%5]
			to := c.node(k%3 + 1)
			must(t, c.hub.Deliver(to.ports[0], frameTo(to, from, b)))
		}
		// Send very large datagrams to the ring's port and to the adjacent port numbers.
		// The sender's kernel fragments them.
		must(t, x.runInNamespace(func() error {
			for _, port := range []uint16{ringPort, ringPort - 1, ringPort + 1} {
				conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.AddrPortFrom(address(1, 0), port)))
				if err != nil {
					return err
				}
				for range 50 {
					_, _ = conn.Write(make([]byte, 65000)) // writes to a closed port fail, as expected
				}
				_ = conn.Close()
			}
			return nil
		}))
	})
	c.runFinalChecks(c.nodes...)
}

// This test floods a daemon's UDP port with garbage. The ring must not change, and the daemon's memory use must
// stay bounded. See fault N17 in docs/design/messaging-faults.md.
func TestRingSurvivesPacketFlood(t *testing.T) {
	for _, size := range []int{20, 1400} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			c := newCluster(t, options{nodes: 3})
			c.checkUndisturbed(func() {
				n := c.node(2)
				before := n.residentBytes()
				garbage := make([]byte, size)
				_, _ = rand.Read(garbage)
				f := frameTo(n, 1, garbage) // use a member's address as the source
				began, sent := time.Now(), 0
				for time.Since(began) < 10*time.Second {
					if c.hub.Deliver(n.ports[0], f) == nil {
						sent++
					}
				}
				t.Logf("%d packets per second", sent/10)
				if grown := n.residentBytes() - before; grown > 64<<20 {
					t.Errorf("the daemon grew by %d MiB", grown>>20)
				}
			})
			c.runFinalChecks(c.nodes...)
		})
	}
}

// This test checks that the ring works if each node's firewall admits only packets of established connections.
// Each node uses the same port for sending and for listening. Once a node has sent a packet to a peer, the node's
// firewall therefore treats the peer's packets as replies. See fault N20 in docs/design/messaging-faults.md.
func TestRingWorksThroughStatefulFirewall(t *testing.T) {
	c := makeCluster(t, options{nodes: 3})
	for _, n := range c.nodes {
		rules := `table inet lab { chain in { type filter hook input priority 0; policy drop; iif lo accept; ct state established,related accept; }; chain out { type filter hook output priority 0; }; }`
		if out, err := n.command("nft", rules); err != nil {
			t.Skipf("nft: %v: %s", err, out)
		}
		n.start()
	}
	c.awaitRing(formLimit, c.nodes...)
	c.checkRingStays(5*time.Second, c.nodes...)
	n := c.node(3)
	n.killDaemon(syscall.SIGKILL)
	n.start()
	c.awaitRing(formLimit, c.nodes...)
	c.awaitProgress(formLimit, c.nodes...)
	c.runFinalChecks(c.nodes...)
}
