// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/test/e2e/lab"
)

// flagScript is a custom heartbeat resource script for /etc/ha.d/resource.d.
const flagScript = `#!/bin/sh
case $2 in
start) touch "/run/flag-$1" ;;
stop) rm -f "/run/flag-$1" ;;
status) if [ -e "/run/flag-$1" ]; then echo running; else echo stopped; fi ;;
esac
`

// A legacyPair is a two-node cluster that is configured with the files of an older stack, such
// as Heartbeat, instead of corosync.conf. A crossover cable connects the nodes on eth1.
type legacyPair struct {
	*cluster
	one, two *lab.Node
}

func newPair(t *testing.T) legacyPair {
	t.Helper()
	c := newCluster(t, 2)
	p := legacyPair{c, c.Node(1), c.Node(2)}
	pid := func(n *lab.Node) string { return strconv.Itoa(n.Processes("systemd")[0]) }
	cable := exec.CommandContext(t.Context(), "ip", "link", "add", "eth1", "netns", pid(p.one), "type", "veth", "peer", "name", "eth1", "netns", pid(p.two))
	if out, err := cable.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for i, n := range c.members() {
		c.run(n, "sh", "-ec", fmt.Sprintf("rm /etc/corosync/corosync.conf; ip addr add 203.0.113.%d/24 dev eth1; ip link set eth1 up", i+1))
	}
	return p
}

// heartbeatPair starts a two-node cluster from heartbeat's files ha.cf, haresources and authkeys.
// Each node's ha.cf lists only the other node's address.
func heartbeatPair(t *testing.T, settings string) legacyPair {
	t.Helper()
	p := newPair(t)
	for i, n := range p.members() {
		config := fmt.Sprintf("%s\ninitdead 120\nlogfile /var/log/ha-log\nbcast eth0\nucast eth1 203.0.113.%d\nnode node1 node2\n"+
			"ping 198.51.100.1\nrespawn hacluster /usr/lib64/heartbeat/ipfail\n", settings, 2-i)
		line := fmt.Sprintf("node1 %s/24/eth0 Filesystem::%s::%s::none::bind flag::blue %s\n", floatingIP, lab.WebSource, lab.WebRoot, lab.WebUnit)
		p.check(errors.Join(
			n.WriteFile("/etc/ha.d/ha.cf", 0o644, config), n.WriteFile("/etc/ha.d/haresources", 0o644, line),
			n.WriteFile("/etc/ha.d/authkeys", 0o600, "auth 1\n1 sha1 a-secret-for-this-test\n"),
			n.WriteFile("/etc/ha.d/resource.d/flag", 0o755, flagScript), os.Remove(n.Root()+"/etc/corosync/authkey"),
		))
	}
	p.service("heartbeat", "start", p.one, p.two)
	p.awaitServiceOn(p.one)
	return p
}

func (p legacyPair) check(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p legacyPair) service(name, verb string, nodes ...*lab.Node) {
	p.t.Helper()
	var g errgroup.Group
	for _, n := range nodes {
		g.Go(func() error { return n.Exec(p.t.Context(), "timeout", "120", "service", name, verb).Err() })
	}
	p.check(g.Wait())
}

// awaitText waits until a command's output contains the wanted text.
func (p legacyPair) awaitText(n *lab.Node, command, want string) {
	p.t.Helper()
	lab.Until(p.t, formTimeout, command+" prints "+want, func() error {
		if r := p.try(n, strings.Fields(command)...); !strings.Contains(strings.Join(strings.Fields(r.Stdout), " "), want) {
			return errors.New(r.String())
		}
		return nil
	})
}

func (p legacyPair) awaitServiceOn(n *lab.Node) {
	p.t.Helper()
	lab.Until(p.t, formTimeout, "the service is on "+n.Name, func() error {
		if h := p.awaitWebNode(formTimeout); h != n {
			return fmt.Errorf("the web group runs on %s", h.Name)
		}
		return nil
	})
	p.awaitText(n, "clustat", n.Name+" started")
}

// measureOutage triggers an event, waits until the service runs on the given node, and
// logs the downtime.
func (p legacyPair) measureOutage(what string, to *lab.Node, event func()) {
	p.t.Helper()
	client := p.Fetch(floatingIP)
	defer client.Stop()
	answers := func() {
		since := time.Now()
		lab.Until(p.t, formTimeout, "the web page is available", func() error {
			if client.AnsweredSince(since) == "" {
				return errors.New("the web server has not answered yet")
			}
			return nil
		})
	}
	answers()
	event()
	p.awaitServiceOn(to)
	answers()
	p.logMeasurement(what, client.Longest().Duration())
}

func (p legacyPair) stopAndReturn() {
	p.measureOutage("1 stop", p.two, func() { p.service("heartbeat", "stop", p.one) })
	p.awaitText(p.one, "cl_status hbstatus", "Heartbeat is stopped")
	p.awaitText(p.two, "cl_status rscstatus", "all")
	p.awaitText(p.two, "cl_status nodestatus node1", "dead")
	p.run(p.two, "test", "-e", "/run/flag-blue")
	p.measureOutage("1b start again", p.one, func() { p.service("heartbeat", "start", p.one) })
	p.awaitText(p.one, "cl_status rscstatus", "local")
}

func (p legacyPair) pullPublicCable() {
	p.awaitText(p.one, "cl_status nodestatus 198.51.100.1", "ping")
	p.measureOutage("2 public cable out", p.two, func() { p.check(p.one.Cut()) })
	p.awaitText(p.one, "cl_status nodestatus 198.51.100.1", "dead")
	p.awaitText(p.two, "cl_status hblinkstatus node1 eth0", "dead")
	p.awaitText(p.two, "cl_status hblinkstatus node1 eth1", "up")
}

func TestClusterRunsFromHeartbeatConfigFiles(t *testing.T) {
	t.Parallel()
	p := heartbeatPair(t, "deadtime 4\nauto_failback on")
	p.awaitText(p.one, "cl_status listnodes", "198.51.100.1 node2 node1")
	p.run(p.one, "test", "-s", "/var/log/ha-log")
	p.measureOutage("hb_standby", p.two, func() { p.run(p.one, "hb_standby") })
	p.measureOutage("hb_takeover", p.one, func() { p.run(p.one, "hb_takeover", "local") })
	p.stopAndReturn()
	p.pullPublicCable()
}

func longHeartbeatRun(t *testing.T) {
	t.Helper()
}

// This test produces the measurements in docs/operations/heartbeat.md.
func TestClusterPassesHeartbeatAcceptanceTests(t *testing.T) {
	t.Parallel()
	longHeartbeatRun(t)
	p := heartbeatPair(t, "keepalive 1\ndeadtime 8\nauto_failback on")
	p.stopAndReturn()
	p.pullPublicCable()
	p.measureOutage("2b cable back", p.one, func() { p.check(p.one.Heal()) })
	p.measureOutage("5 kill -9", p.one, func() {
		for _, daemon := range []string{"messagingd", "cibd", "lrmd", "pengined", "transitiond", "crmd"} {
			if p.one.Signal(daemon, syscall.SIGKILL) == 0 {
				t.Errorf("there is no %s process to kill", daemon)
			}
		}
		p.settleWithPings()
	})

	// Check that no resource has run on two nodes so far. The next step deliberately causes a split brain, which
	// this cluster cannot prevent without fencing. After that step, the test starts a new witness to watch for
	// duplicate resources.
	if twice := p.witness.Doubles(); len(twice) > 0 {
		t.Errorf("these resources were active on more than one node: %v", twice)
	}
	p.run(p.one, "ip", "link", "set", "eth1", "down")
	p.check(errors.Join(p.one.Block(t.Context(), p.two), p.two.Block(t.Context(), p.one)))
	p.awaitText(p.two, "cl_status rscstatus", "all")
	p.awaitText(p.one, "cl_status rscstatus", "all")
	p.measureOutage("4b links back", p.one, func() {
		p.run(p.one, "ip", "link", "set", "eth1", "up")
		p.check(errors.Join(p.one.Unblock(t.Context()), p.two.Unblock(t.Context())))
		p.settleWithPings()
	})
	p.witness.Stop()
	p.witness = p.Watch(addressThing, mountThing, serverThing)
	p.measureOutage("3 power off", p.two, p.one.Kill)
}

// settleWithPings waits until both nodes can reach their ping node and the cluster is idle.
func (p legacyPair) settleWithPings() {
	p.t.Helper()
	p.awaitOnline(p.one, p.two)
	for _, n := range p.members() {
		p.awaitText(n, "cl_status nodestatus 198.51.100.1", "ping")
	}
	p.run(p.one, "crm_resource", "--wait")
}

func TestHeartbeatServicesDoNotMoveBackWithoutFailback(t *testing.T) {
	t.Parallel()
	longHeartbeatRun(t)
	p := heartbeatPair(t, "udpport 1694\ndeadtime 4\nauto_failback off")
	p.settleWithPings()
	p.measureOutage("restart, failback off", p.two, func() { p.service("heartbeat", "restart", p.one) })
	p.measureOutage("1c start again, failback off", p.two, p.settleWithPings)
	p.awaitText(p.one, "cl_status rscstatus", "none")
	p.measureOutage("hb_standby", p.one, func() { p.run(p.two, "hb_standby") })
	p.pullPublicCable() // the services must fail over even to a node that ran hb_standby
	p.check(p.one.Heal())

	p.run(p.one, "sed", "-i", "s/flag::blue/flag::green/", "/etc/ha.d/haresources")
	p.run(p.one, "quorate", "convert", "heartbeat", "--apply")
	p.awaitText(p.two, "crm_resource -r flag-green --locate", "is running on")

	// Stop node1, edit its haresources file, and convert the file to a CIB again. Node2 keeps running in the
	// meantime. When node1 rejoins, the newly converted configuration must replace the configuration in node2's
	// CIB.
	p.service("heartbeat", "stop", p.one)
	p.run(p.one, "sed", "-i", "s/flag::green/flag::red/", "/etc/ha.d/haresources")
	p.run(p.one, "quorate", "convert", "heartbeat", "--apply")
	p.service("heartbeat", "start", p.one)
	p.awaitText(p.two, "crm_resource -r flag-red --locate", "is running on")
}

func TestRgmanagerConfigurationAndCommandsWork(t *testing.T) {
	t.Parallel()
	longHeartbeatRun(t)
	p := newPair(t)
	config := fmt.Sprintf(`<cluster name="lab" config_version="1"><cman two_node="1" expected_votes="1"/>
<clusternodes><clusternode name="node1" nodeid="1"/><clusternode name="node2" nodeid="2"/></clusternodes>
<rm><failoverdomains><failoverdomain name="first"><failoverdomainnode name="node1"/></failoverdomain></failoverdomains>
<service name="web" domain="first"><ip address="%s/24"/></service></rm></cluster>`, floatingIP)
	for _, n := range p.members() {
		p.check(n.WriteFile("/etc/cluster/cluster.conf", 0o644, config))
	}
	p.service("rgmanager", "start", p.one, p.two)
	p.awaitOnline(p.one, p.two)
	p.awaitText(p.two, "clustat", "service:web node1 started")
	p.awaitText(p.two, "clustat", "Cluster Status for lab @")
	for _, step := range []struct {
		options, state string
		code           int
	}{
		{"-r web", "node2 started", 0},
		{"-R web", "node2 started", 0},
		{"-Z web", "node2 started [Z]", 0},
		{"-d web", "node2 started [Z]", 1},
		{"-U web", "node2 started", 0},
		{"-d service:web", "disabled", 0},
		{"-r web", "disabled", 1},
		{"-e web", "node1 started", 0},
		{"-r web -m node2", "node2 started", 0},
		{"-r web -m node9", "node2 started", 1},
		{"-l", "node2 started [Z]", 0},
		{"-u", "node2 started", 0},
	} {
		r := p.try(p.one, strings.Fields("clusvcadm "+step.options)...)
		if state := strings.Join(strings.Fields(p.run(p.one, "clustat", "-s", "web")), " "); r.Code != step.code || !strings.HasSuffix(state, step.state) {
			t.Fatalf("%v\nthen: %s\nwant code %d and %s", r, state, step.code, step.state)
		}
	}
	p.service("cman", "stop", p.two)
	p.awaitText(p.one, "clustat", "service:web node1 started")
}
