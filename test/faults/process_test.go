// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package faults

import (
	"fmt"
	"math/rand/v2"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

const (
	// restartDelay is how long the systemd unit waits before it restarts a daemon.
	restartDelay = 100 * time.Millisecond
	// deathLimit is how long the ring may take to remove a node that has died without notifying its peers.
	deathLimit = 1600 * time.Millisecond
	// slack is added to the time limits for membership changes, because a busy machine
	// sometimes does not schedule a process for a second or more.
	slack = 3 * time.Second
)

// killDaemon sends a signal to the node's process and waits until it has exited.
func (n *node) killDaemon(s syscall.Signal) {
	n.c.t.Helper()
	must(n.c.t, n.cmd.Process.Signal(s))
	lab.Until(n.c.t, formLimit, n.name+": the daemon exits", func() error {
		if n.running() {
			return fmt.Errorf("the daemon is still running after signal %v", s)
		}
		return nil
	})
}

// checkQuorateSince checks that the nodes were quorate in every view since the given
// time.
func (c *cluster) checkQuorateSince(since time.Time, nodes ...*node) {
	c.t.Helper()
	for _, n := range nodes {
		for _, v := range n.rec.Recording().Views {
			if v.At.After(since) && (v.Gone || !v.Quorate) {
				c.t.Errorf("%s was not quorate (daemon gone: %t, quorate: %t) at %v after the start",
					n, v.Gone, v.Quorate, v.At.Sub(since).Round(time.Millisecond))
			}
		}
	}
}

// This test kills a daemon and restarts it after the same delay that systemd would use. The daemon must rejoin the
// ring. See fault P1 in docs/design/messaging-faults.md.
func TestKilledDaemonRejoins(t *testing.T) {
	c := newCluster(t, options{nodes: 3})
	c.awaitProgress(formLimit, c.nodes...)
	began := time.Now()
	for _, i := range []int{2, 1} { // node 1 is the ring's representative
		n := c.node(i)
		n.killDaemon(syscall.SIGKILL)
		<-time.After(restartDelay)
		n.start()
		t.Log(n, " rejoined after ", c.awaitRing(healLimit, c.nodes...))
		c.awaitProgress(formLimit, c.nodes...)
	}
	c.checkQuorateSince(began, c.node(3))
	c.runFinalChecks(c.nodes...)
}

// checkAfterPause checks the cluster after node n was paused. The other nodes must have kept quorum
// throughout. If the pause was shorter than the token timeout, no node may have left the ring. The
// last argument is the length of the pause, as a multiple of the token timeout.
func (c *cluster) checkAfterPause(n *node, began time.Time, share float64) {
	c.t.Helper()
	c.t.Log("the ring merged after ", c.awaitRing(healLimit, c.nodes...))
	<-time.After(tokenTimeout)
	c.awaitRing(healLimit, c.nodes...)
	if share < 1 {
		c.checkNobodyLeft(began, c.nodes...)
	}
	c.checkQuorateSince(began, c.others(n)...)
	c.awaitProgress(formLimit, c.nodes...)
	c.runFinalChecks(c.nodes...)
}

// This test suspends a daemon with SIGSTOP and later resumes it with SIGCONT. A pause shorter than the token
// timeout must have no effect. During a longer pause, the other nodes remove the node from the ring, and the node
// must then rejoin without acting on stale state. See fault P2 in docs/design/messaging-faults.md.
func TestSuspendedDaemonResumesSafely(t *testing.T) {
	for _, i := range []int{1, 2} {
		for _, share := range []float64{0.5, 0.8, 2, 5} {
			t.Run(fmt.Sprintf("node%d for %v token timeouts", i, share), func(t *testing.T) {
				c := newCluster(t, options{nodes: 3})
				n := c.node(i)
				began := time.Now()
				must(t, n.cmd.Process.Signal(syscall.SIGSTOP))
				if share >= 2 {
					t.Log("the others formed a ring after ", c.awaitRing(deathLimit+slack, c.others(n)...))
				}
				<-time.After(time.Until(began.Add(time.Duration(share * float64(tokenTimeout)))))
				must(t, n.cmd.Process.Signal(syscall.SIGCONT))
				c.checkAfterPause(n, began, share)
			})
		}
	}
	t.Run("forever", func(t *testing.T) {
		c := newCluster(t, options{nodes: 3})
		n := c.node(1)
		must(t, n.cmd.Process.Signal(syscall.SIGSTOP))
		c.awaitRing(deathLimit+slack, c.others(n)...)
		c.checkRingStays(10*time.Second, c.others(n)...)
		must(t, n.cmd.Process.Kill())
		<-n.dead
		n.start()
		c.awaitRing(formLimit, c.nodes...)
		c.runFinalChecks(c.nodes...)
	})
}

// This test makes one daemon crash repeatedly. The other nodes must keep quorum and must agree on the order of
// messages. The daemon must rejoin the ring once it stays up. See fault P3 in docs/design/messaging-faults.md.
func TestQuorumSurvivesRepeatedDaemonCrashes(t *testing.T) {
	for _, s := range []syscall.Signal{syscall.SIGKILL, syscall.SIGSEGV} {
		t.Run(s.String(), func(t *testing.T) {
			c := newCluster(t, options{nodes: 3})
			r := rand.New(rand.NewPCG(seed(t), 3))
			began := time.Now()
			const times = 25
			n := c.node(2)
			for range times {
				n.killDaemon(s)
				<-time.After(restartDelay)
				n.start()
				<-time.After(time.Duration(r.Int64N(int64(700 * time.Millisecond))))
			}
			t.Log("the ring merged after ", c.awaitRing(2*healLimit, c.nodes...))
			if rings := len(c.node(1).rec.Recording().Rings(began)); rings > 2*times+2 {
				t.Errorf("%d rings were formed during %d crashes", rings, times)
			}
			c.checkQuorateSince(began, c.others(n)...)
			c.awaitProgress(formLimit, c.nodes...)
			c.runFinalChecks(c.nodes...)
		})
	}
}

// This test checks that the remaining nodes form a new ring in time after one node loses power. See fault P5 in
// docs/design/messaging-faults.md.
func TestNewRingFormsAfterPowerLoss(t *testing.T) {
	c := newCluster(t, options{nodes: 3})
	c.awaitProgress(formLimit, c.nodes...)
	n := c.node(1)
	// Disconnect the node first. Otherwise its kernel would send ICMP errors, which a machine
	// without power cannot do.
	c.split([]*node{n}, c.others(n))
	n.powerOff()
	took := c.awaitRing(deathLimit+slack, c.others(n)...)
	t.Log("the others formed a ring after ", took)
	c.awaitProgress(formLimit, c.others(n)...)
	c.heal()
	n.start()
	t.Log("the ring merged after ", c.awaitRing(healLimit, c.nodes...))
	c.awaitProgress(formLimit, c.nodes...)
	c.runFinalChecks(c.nodes...)
}

// This test powers off one node, and then powers off a second node after a random delay. The first power loss causes a
// membership change, and the second power loss can happen during that change. The survivors must form a ring each time.
// See fault P5 in docs/design/messaging-faults.md.
func TestRingSurvivesPowerLossDuringMembershipChange(t *testing.T) {
	c := newCluster(t, options{nodes: 5})
	r := rand.New(rand.NewPCG(seed(t), 5))
	for range 6 {
		p := r.Perm(5)
		a, b := c.node(p[0]+1), c.node(p[1]+1)
		c.split([]*node{a}, c.others(a))
		a.powerOff()
		<-time.After(time.Duration(r.Int64N(int64(1500 * time.Millisecond))))
		c.split([]*node{b}, c.others(b))
		b.powerOff()
		c.awaitRing(2*deathLimit+slack, c.others(a, b)...)
		c.heal()
		a.start()
		<-time.After(time.Duration(r.Int64N(int64(300 * time.Millisecond))))
		b.start()
		c.awaitRing(2*healLimit, c.nodes...)
	}
	c.awaitProgress(formLimit, c.nodes...)
	c.runFinalChecks(c.nodes...)
}

// All nodes are powered off and then started one by one. The cluster must form again for every start order. See fault
// P6 in docs/design/messaging-faults.md.
func TestClusterRestartsAfterTotalPowerLoss(t *testing.T) {
	for _, wait := range []bool{false, true} {
		t.Run(fmt.Sprintf("wait_for_all %t", wait), func(t *testing.T) {
			o := options{nodes: 3}
			if wait {
				o.quorum = []string{"wait_for_all: 1"}
			}
			c := newCluster(t, o)
			for _, order := range [][]int{{1, 2, 3}, {1, 3, 2}, {2, 1, 3}, {2, 3, 1}, {3, 1, 2}, {3, 2, 1}} {
				for _, n := range c.nodes {
					n.powerOff()
				}
				p := c.pick(order...)
				p[0].start()
				lab.Until(t, formLimit, "the first node is alone and has no quorum", func() error { return c.checkRing(p[0]) })
				p[1].start()
				if wait {
					lab.Until(t, formLimit, "two nodes wait for the third", func() error {
						v := p[1].rec.View()
						if len(v.Nodes) != 3 || v.Quorate || v.TotalVotes != 2 {
							return fmt.Errorf("%+v", v)
						}
						return nil
					})
					lab.For(t, 2*tokenTimeout, "the two nodes keep waiting", func() error {
						if p[0].rec.View().Quorate || p[1].rec.View().Quorate {
							return fmt.Errorf("quorate")
						}
						return nil
					})
				} else {
					c.awaitRing(formLimit, p[:2]...)
				}
				p[2].start()
				c.awaitRing(formLimit, c.nodes...)
			}
			c.awaitProgress(formLimit, c.nodes...)
			c.runFinalChecks(c.nodes...)
		})
	}
}

// This test checks that a node rejoins the ring if it reboots before its peers have noticed its absence. See fault
// P7 in docs/design/messaging-faults.md.
func TestNodeRejoinsAfterFastReboot(t *testing.T) {
	c := newCluster(t, options{nodes: 3})
	began := time.Now()
	for k := range 8 {
		n := c.node(k%3 + 1)
		before := len(n.rec.Recording().Memberships)
		n.powerOff()
		n.start()
		t.Log(n, " rejoined after ", c.awaitRing(healLimit, c.nodes...))
		lab.Until(t, formLimit, "the restarted node joins the group", func() error {
			if now := len(n.rec.Recording().Memberships); now <= before {
				return fmt.Errorf("%d memberships", now)
			}
			return nil
		})
		c.awaitProgress(formLimit, c.nodes...)
	}
	t.Log(len(c.node(1).rec.Recording().Rings(began)), " rings")
	c.runFinalChecks(c.nodes...)
}

// All processes of a node are frozen and later thawed. The other nodes must keep quorum, and the node must be in the
// ring afterward. See fault P8 in docs/design/messaging-faults.md.
func TestFrozenNodeResumesSafely(t *testing.T) {
	for _, share := range []float64{0.5, 0.8, 1, 5} {
		t.Run(fmt.Sprint(share), func(t *testing.T) {
			c := newCluster(t, options{nodes: 3})
			n := c.node(1)
			began := time.Now()
			n.freeze(true)
			<-time.After(time.Duration(share * float64(tokenTimeout)))
			n.freeze(false)
			c.checkAfterPause(n, began, share)
		})
	}
	t.Run("all of them, one after the other", func(t *testing.T) {
		c := newCluster(t, options{nodes: 3})
		for _, n := range c.nodes {
			n.freeze(true)
			<-time.After(tokenTimeout / 4)
		}
		<-time.After(3 * tokenTimeout)
		for _, n := range c.nodes {
			n.freeze(false)
		}
		c.awaitRing(2*healLimit, c.nodes...)
		c.awaitProgress(formLimit, c.nodes...)
		c.runFinalChecks(c.nodes...)
	})
}

// A daemon that is stopped at any point during startup must exit cleanly and must not
// disturb the other nodes.
// See fault P9 in docs/design/messaging-faults.md.
func TestDaemonStopsCleanlyDuringStartup(t *testing.T) {
	c := newCluster(t, options{nodes: 3})
	r := rand.New(rand.NewPCG(seed(t), 9))
	n := c.node(3)
	n.killDaemon(syscall.SIGTERM)
	began := time.Now()
	for k := range 20 {
		n.start()
		<-time.After(time.Duration(20+r.IntN(50*(k+1))) * time.Millisecond)
		n.killDaemon(syscall.SIGTERM)
		if code := n.cmd.ProcessState.ExitCode(); code != 0 {
			// Death by SIGTERM is acceptable, because the signal may arrive before the
			// daemon has installed its handler.
			if ws, ok := n.cmd.ProcessState.Sys().(syscall.WaitStatus); !ok || !ws.Signaled() {
				t.Errorf("stop %d: exit code %d", k, code)
			}
		}
	}
	c.awaitRing(healLimit, c.others(n)...)
	c.checkQuorateSince(began, c.others(n)...)
	n.start()
	c.awaitRing(healLimit, c.nodes...)
	c.awaitProgress(formLimit, c.nodes...)
	c.runFinalChecks(c.nodes...)
}
