// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// A safePair is a two-node cluster with watchdogs and no fence device.
type safePair struct {
	*cluster
	atBoot string // a shell script to run on a node after each boot
}

func newSafePair(t *testing.T, atBoot string, quorum ...string) safePair {
	t.Helper()
	requireWatchdogTests(t)
	p := safePair{newCluster(t, 2, quorum...), atBoot}
	p.arm()
	return p
}

func (p safePair) arm() {
	p.t.Helper()
	p.onAll("echo WATCHDOG_DEVICE=software >>/etc/default/quorate; rm -f /run/lab/witness")
	p.onAll(p.atBoot)
	p.up()
	p.startWeb(noFencing)
	p.runManualPage("two-nodes")
}

// placeServiceOn moves the web group to a node and waits until the node's watchdog is armed.
func (p safePair) placeServiceOn(n *lab.Node) {
	p.t.Helper()
	p.crmConfigure(n, "location here web inf: "+n.Name)
	p.awaitWebOn(n)
	p.awaitLine(n, "stonith_admin --readiness", "able to fence "+n.Name)
}

// checkWatchdogFailover moves the web group to node n, makes the web server's stop action hang, and injects a
// fault. Node n then cannot stop the service, so the watchdog must reset n before the other node takes over.
func (p safePair) checkWatchdogFailover(n *lab.Node, what string, fault func(*lab.Node)) {
	p.t.Helper()
	p.placeServiceOn(n)
	p.run(n, "sh", "-ec", `d=/run/systemd/system/labweb.service.d; mkdir -p $d
printf '[Service]\nExecStop=\nExecStop=/bin/sleep infinity\nTimeoutStopSec=infinity\n' >$d/hang.conf; systemctl daemon-reload`)
	began := time.Now()
	fault(n)
	p.logMeasurement(what+": time until the reset", p.awaitReset(n))
	left := p.awaitMove(n, formTimeout)
	p.logMeasurement(what+": time until the group runs elsewhere", time.Since(began))
	p.must(left.Unblock(p.t.Context()), n.Boot(p.t.Context()))
	p.run(n, "sh", "-ec", p.atBoot)
	p.up()
}

func (p safePair) cut(n *lab.Node) {
	p.must(n.Block(p.t.Context(), p.otherNode(n)), p.otherNode(n).Block(p.t.Context(), n))
}

func stall(n *lab.Node) { n.Signal("messagingd", syscall.SIGSTOP) }

// This test checks that a two-node cluster with watchdogs fails over when its quorum disk is a shared file. Each
// node accesses the file through its own bindfs mount, which the test can suspend to simulate a hung NFS mount.
func TestSafeModeFailsOverWithASharedFileAsQuorumDisk(t *testing.T) {
	t.Parallel()
	needSBDPackages(t)
	p := newSafePair(t, "truncate -s 2M /run/lab/witness && mkdir -p /srv/server && "+
		"{ [ -e /dev/fuse ] || mknod /dev/fuse c 10 229; } && bindfs /run/lab /srv/server",
		"device {", "model: disk", "votes: 1", "disk {", "path: /srv/server/witness", "}", "}")
	leader := func() *lab.Node {
		p.awaitVotes(3, p.members()...)
		if regexp.MustCompile(`Leader:\s+2\n`).MatchString(p.run(p.Node(1), "corosync-qdevice-tool", "-s")) {
			return p.Node(2)
		}
		return p.Node(1)
	}
	p.checkWatchdogFailover(p.otherNode(leader()), "cut between the nodes", p.cut)
	p.checkWatchdogFailover(leader(), "cut from node and witness", func(n *lab.Node) {
		n.Signal("bindfs", syscall.SIGSTOP)
		p.cut(n)
	})
	p.checkWatchdogFailover(leader(), "power loss", (*lab.Node).Kill)
	p.checkWatchdogFailover(leader(), "stack hangs", stall)

	active := leader()
	p.placeServiceOn(active)
	for _, n := range p.members() {
		n.Signal("bindfs", syscall.SIGSTOP)
	}
	p.awaitVotes(2, p.members()...)
	p.checkStaysOn(active, 12*time.Second)
	p.cut(active)
	lab.Until(t, formTimeout, "both partitions stop the service", p.notHeld(addressThing))
	lab.For(t, 15*time.Second, "neither partition starts the service", p.notHeld(addressThing))
}

func TestSafeModeMovesServiceOffNodeThatCannotPingTheRouter(t *testing.T) {
	t.Parallel()
	p := newSafePair(t, "true", "auto_tie_breaker: 1", "auto_tie_breaker_node: 1")
	one, two, router := p.Node(1), p.Node(2), p.Node(3)
	page, err := os.ReadFile("../../docs/operations/two-nodes.md")
	p.must(err, router.Boot(t.Context()))
	pings := regexp.MustCompile("primitive ping[^`]*").FindString(string(page))
	p.crmConfigure(one, strings.Replace(pings, "192.0.2.1", router.Address().String(), 1))
	p.awaitLine(one, "attrd_updater -QA -n pingd", `(?s)value="1".*value="1"`)
	p.placeServiceOn(one)
	p.must(router.Block(t.Context(), one))
	p.awaitMove(one, formTimeout)
	p.must(router.Unblock(t.Context()))
	p.awaitWebOn(one)

	p.checkWatchdogFailover(two, "cut between the nodes", p.cut) // both nodes can still reach the router
	p.checkWatchdogFailover(two, "power loss", (*lab.Node).Kill)
	p.checkWatchdogFailover(two, "stack hangs", stall)

	p.placeServiceOn(two)
	one.Kill()
	lab.Until(t, settleTimeout, "the second node stops the service", p.notHeld(addressThing))
	lab.For(t, 15*time.Second, "the second node does not start the service", p.notHeld(addressThing))
	p.run(two, "corosync-quorumtool", "-e", "1", "--force")
	p.awaitWebOn(two)
}

func TestSafeModeFailsOverWithArbitrationServer(t *testing.T) {
	t.Parallel()
	requireWatchdogTests(t)
	p := safePair{newCluster(t, 2), "true"}
	for _, n := range p.members() {
		p.configureNode(n, lab.CorosyncConf(2, netDevice(p.Node(3))...))
	}
	p.startArbiter(p.Node(3))
	p.arm()
	p.checkWatchdogFailover(p.Node(2), "cut between the nodes", p.cut)
	p.awaitVotes(3, p.members()...)
	p.checkWatchdogFailover(p.Node(1), "cut from node and witness", func(n *lab.Node) { p.must(n.Silence()) })
}
