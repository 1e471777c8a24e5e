// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package faults

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/test/e2e/lab"
	"github.com/quorate/quorate/test/faults/hub"
	"github.com/quorate/quorate/test/faults/judge"
)

const (
	// tokenTimeout is somewhat longer than the real token timeout, which is 900 ms for
	// three nodes. The tests express the duration of a fault as a multiple of this constant.
	tokenTimeout = 1125 * time.Millisecond
	// formLimit is the timeout for connected nodes to form a ring. It is long enough for a busy machine.
	formLimit = 10 * time.Second
	// healLimit is the time that the nodes may take to merge into one ring after a
	// partition heals.
	healLimit = time.Second + slack
	// sendInterval is the interval at which each node sends a message.
	sendInterval = 20 * time.Millisecond
)

// options describes a test cluster.
type options struct {
	nodes  int
	links  int      // defaults to 1
	totem  []string // lines of the totem section
	quorum []string // lines of the quorum section
	all    bool     // run all daemons, not only messagingd
	quiet  bool     // the test clients send no messages
}

// A cluster is the set of nodes of one test, connected by a switch that injects faults.
type cluster struct {
	options
	t     *testing.T
	dir   string
	bin   string
	hub   *hub.Hub
	nodes []*node
}

// newCluster creates the nodes, starts their daemons and waits until they form a ring.
func newCluster(t *testing.T, o options) *cluster {
	t.Helper()
	c := makeCluster(t, o)
	for _, n := range c.nodes {
		n.start()
	}
	c.awaitRing(formLimit, c.nodes...)
	return c
}

// makeCluster creates the nodes without starting any daemon.
func makeCluster(t *testing.T, o options) *cluster {
	t.Helper()
	tier.RequireFull(t)
	if why := missingPrerequisite(); why != "" {
		t.Fatal(why)
	}
	bin := tier.Programs(t)
	dir, err := os.MkdirTemp("", "quorate-faults-")
	must(t, err)
	guard, err := lab.Guard(dir)
	must(t, err)
	o.links = max(o.links, 1)
	c := &cluster{options: o, t: t, dir: dir, bin: bin}
	t.Cleanup(func() {
		c.tearDown()
		must(t, guard.Close())
	})
	c.hub, err = hub.New(seed(t))
	must(t, err)
	key := make([]byte, 128)
	_, _ = rand.Read(key) // this call never fails
	for i := 1; i <= o.nodes; i++ {
		n := c.addNode(i, "node"+strconv.Itoa(i))
		must(t, n.write(c.conf(), key))
	}
	return c
}

// addNode creates a node, and a client that records the node's deliveries. If the
// "quiet" option is set, that client sends no messages.
func (c *cluster) addNode(id int, name string) *node {
	c.t.Helper()
	n := &node{id: id, name: name, c: c, root: filepath.Join(c.dir, name)}
	var err error
	n.ns, err = lab.NewNamespace()
	must(c.t, err)
	must(c.t, n.createDevices(c.links, c.options.nodes))
	must(c.t, os.MkdirAll(n.root, 0o755))
	p := sendInterval
	if c.quiet {
		p = 0
	}
	n.rec = judge.Record(messaging.NodeID(id), n.socket(), p)
	c.nodes = append(c.nodes, n)
	return n
}

func (c *cluster) conf() string {
	var b strings.Builder
	b.WriteString("totem {\n" + lab.ShortTimers)
	b.WriteString("\tversion: 2\n\tcluster_name: faults\n\ttransport: " + map[bool]string{false: "udpu", true: "knet"}[c.links > 1] + "\n")
	for _, l := range c.totem {
		b.WriteString("\t" + l + "\n")
	}
	b.WriteString("}\nnodelist {\n")
	for i := 1; i <= c.options.nodes; i++ {
		fmt.Fprintf(&b, "\tnode {\n\t\tname: node%d\n\t\tnodeid: %d\n", i, i)
		for l := range c.links {
			fmt.Fprintf(&b, "\t\tring%d_addr: %s\n", l, address(i, l))
		}
		b.WriteString("\t}\n")
	}
	b.WriteString("}\nquorum {\n\tprovider: corosync_votequorum\n")
	for _, l := range c.quorum {
		b.WriteString("\t" + l + "\n")
	}
	b.WriteString("}\nlogging {\n\tto_syslog: no\n}\n")
	return b.String()
}

func (c *cluster) tearDown() {
	for _, n := range c.nodes {
		n.rec.Stop()
		n.powerOff()
	}
	if c.t.Failed() {
		c.saveLogs()
	}
	if c.hub != nil {
		must(c.t, c.hub.Close())
	}
	for _, n := range c.nodes {
		_ = n.ns.Close()
		for _, kind := range []string{freezer, cpu, memory} {
			_ = os.Remove(n.cgroupPath(kind))
			_ = os.Remove(filepath.Dir(n.cgroupPath(kind)))
		}
	}
}

// saveLogs writes the logs, views and frames of a failed test to the log directory.
func (c *cluster) saveLogs() {
	dir := filepath.Join(logDir(), strings.ReplaceAll(c.t.Name(), "/", "_"))
	_ = os.MkdirAll(dir, 0o755)
	for _, n := range c.nodes {
		if text, err := os.ReadFile(n.logName()); err == nil {
			_ = os.WriteFile(filepath.Join(dir, n.name+".log"), text, 0o644)
		}
		var b strings.Builder
		for _, v := range n.rec.Recording().Views {
			fmt.Fprintf(&b, "%s gone=%t ring=%v quorate=%t members=%v\n",
				v.At.Format("15:04:05.000000"), v.Gone, v.Ring, v.Quorate, judge.Members(v.QuorumView))
		}
		_ = os.WriteFile(filepath.Join(dir, n.name+".views"), []byte(b.String()), 0o644)
	}
	for name, write := range map[string]func(*os.File) error{
		"frames.log":  func(f *os.File) error { return c.hub.Log(f) },
		"frames.pcap": func(f *os.File) error { return c.hub.WritePcap(f) },
	} {
		if f, err := os.Create(filepath.Join(dir, name)); err == nil {
			_ = write(f)
			_ = f.Close()
		}
	}
	c.t.Logf("seed %d; frames: %v; logs: %s", seed(c.t), c.hub.Stats(), dir)
}

// node returns node i. Nodes are numbered from 1.
func (c *cluster) node(i int) *node { return c.nodes[i-1] }

// pick returns the nodes with the given numbers.
func (c *cluster) pick(numbers ...int) []*node {
	var out []*node
	for _, i := range numbers {
		out = append(out, c.node(i))
	}
	return out
}

// others returns all nodes except the given ones.
func (c *cluster) others(not ...*node) []*node {
	return slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return slices.Contains(not, n) })
}

// changeFaults modifies the faults that affect frames sent from node a to node b, on all links.
func (c *cluster) changeFaults(a, b *node, change func(*hub.Faults)) {
	for l := range a.ports {
		c.hub.Change(hub.Pair{From: a.ports[l], To: b.ports[l]}, change)
	}
}

// setAllFaults sets the same faults between all pairs of nodes, in both
// directions.
func (c *cluster) setAllFaults(f hub.Faults) {
	for _, a := range c.nodes {
		for _, b := range c.others(a) {
			c.changeFaults(a, b, func(old *hub.Faults) { *old = f })
		}
	}
}

func cut(f *hub.Faults)  { f.Cut = true }
func heal(f *hub.Faults) { f.Cut = false }

// split partitions the nodes into sides that cannot reach each other.
func (c *cluster) split(sides ...[]*node) {
	for i, side := range sides {
		for _, other := range slices.Concat(sides[i+1:]...) {
			for _, n := range side {
				c.changeFaults(n, other, cut)
				c.changeFaults(other, n, cut)
			}
		}
	}
}

// heal removes all network faults.
func (c *cluster) heal() { c.setAllFaults(hub.Faults{}) }

// checkRing returns an error unless the given nodes, and no others, form one ring. The
// ring must be quorate if and only if the nodes are a majority.
func (c *cluster) checkRing(nodes ...*node) error {
	want := ids(nodes)
	slices.Sort(want)
	quorate := 2*len(nodes) > c.options.nodes
	first := nodes[0].rec.View()
	for _, n := range nodes {
		v := n.rec.View()
		if got := judge.Members(v.QuorumView); v.Gone || !slices.Equal(got, want) {
			return fmt.Errorf("%s has members %v (gone: %t), want %v", n, got, v.Gone, want)
		}
		if v.Ring != first.Ring {
			return fmt.Errorf("%s is on ring %v, but %s is on ring %v", n, v.Ring, nodes[0], first.Ring)
		}
		if v.Quorate != quorate {
			return fmt.Errorf("%s with members %v: quorate is %t", n, want, v.Quorate)
		}
	}
	return nil
}

// awaitRing waits until checkRing succeeds and returns how long that took.
func (c *cluster) awaitRing(limit time.Duration, nodes ...*node) time.Duration {
	c.t.Helper()
	return lab.Until(c.t, limit, fmt.Sprintf("one ring of %v", ids(nodes)), func() error { return c.checkRing(nodes...) })
}

// checkRingStays checks that the nodes remain on their current ring for the given period.
func (c *cluster) checkRingStays(period time.Duration, nodes ...*node) {
	c.t.Helper()
	began := time.Now()
	lab.For(c.t, period, "the ring does not change", func() error { return c.checkRing(nodes...) })
	c.checkRingUnchanged(began, nodes...)
}

// checkRingUnchanged checks that the nodes have stayed on one ring since the given time.
func (c *cluster) checkRingUnchanged(since time.Time, nodes ...*node) {
	c.t.Helper()
	for _, n := range nodes {
		if r := n.rec.Recording().Rings(since); len(r) != 1 {
			c.t.Errorf("%s changed rings; its rings were %v", n, r)
		}
	}
}

// checkNobodyLeft checks that no node has left the membership since the given time. It allows the
// ring ID to change, because a lost token leads to a new ring with the same members.
func (c *cluster) checkNobodyLeft(since time.Time, nodes ...*node) {
	c.t.Helper()
	want := ids(nodes)
	for _, n := range nodes {
		for _, v := range n.rec.Recording().Views {
			if got := judge.Members(v.QuorumView); v.At.After(since) && !slices.Equal(got, want) {
				c.t.Errorf("%s: members were %v at %v after the start (gone: %t)", n, got, v.At.Sub(since).Round(time.Millisecond), v.Gone)
			}
		}
		if r := len(n.rec.Recording().Rings(since)); r > 1 {
			c.t.Logf("%s formed %d rings with the same members", n, r)
		}
	}
}

// awaitProgress waits until every node has delivered a new message from every node, and
// returns how long that took.
func (c *cluster) awaitProgress(limit time.Duration, nodes ...*node) time.Duration {
	c.t.Helper()
	before := map[[2]int]int{}
	for _, to := range nodes {
		for _, from := range nodes {
			before[[2]int{to.id, from.id}] = to.rec.Delivered(messaging.NodeID(from.id))
		}
	}
	return lab.Until(c.t, limit, "every node delivers messages from every node", func() error {
		for _, to := range nodes {
			for _, from := range nodes {
				if to.rec.Delivered(messaging.NodeID(from.id)) <= before[[2]int{to.id, from.id}] {
					return fmt.Errorf("%s has no new message from %s", to, from)
				}
			}
		}
		return nil
	})
}

// runFinalChecks runs the final checks of a test. It stops the senders, waits until
// all accepted messages are delivered, and reports any violated messaging guarantee. It
// also checks that the tools show the given nodes on one ring.
func (c *cluster) runFinalChecks(nodes ...*node) {
	c.t.Helper()
	for _, n := range c.nodes {
		n.rec.Pace(0)
	}
	if !c.quiet {
		lab.Until(c.t, formLimit, "all accepted messages are delivered", func() error {
			for _, n := range nodes {
				s := n.rec.Recording().Memberships
				if len(s) == 0 {
					return fmt.Errorf("%s never joined", n)
				}
				last := s[len(s)-1]
				own := uint64(0)
				for _, e := range last.Events {
					if e.Change == nil && e.Message.From == last.Self {
						own = e.Message.Seq
					}
				}
				if own < last.Accepted {
					return fmt.Errorf("%s: %d of %d", n, own, last.Accepted)
				}
			}
			return nil
		})
	}
	for _, n := range nodes {
		must(c.t, c.checkTools(n, nodes))
	}
	var recs []judge.Recording
	for _, n := range c.nodes {
		recs = append(recs, n.rec.Recording())
	}
	for _, f := range judge.Check(recs) {
		c.t.Error(f)
	}
}

// checkTools checks that the tools on n report the given nodes as the members.
func (c *cluster) checkTools(n *node, nodes []*node) error {
	out, code := n.runTool("corosync-quorumtool", "-s")
	quorate := 2*len(nodes) > c.options.nodes
	wantCode := map[bool]int{true: 0, false: 2}[quorate]
	if !strings.Contains(out, fmt.Sprintf("Nodes:            %d\n", len(nodes))) || code != wantCode {
		return fmt.Errorf("%s: corosync-quorumtool -s: exit code %d, want %d nodes:\n%s", n, code, len(nodes), out)
	}
	if out, code := n.runTool("corosync-cfgtool", "-s"); code != 0 ||
		!strings.Contains(out, fmt.Sprintf("nodeid:          %d:", n.id)) && !strings.Contains(out, "Local node ID "+strconv.Itoa(n.id)) {
		return fmt.Errorf("%s: corosync-cfgtool -s: exit code %d\n%s", n, code, out)
	}
	for _, other := range nodes {
		if got := n.cmapValue(fmt.Sprintf("runtime.members.%d.status", other.id)); got != "joined" {
			return fmt.Errorf("%s: runtime.members.%d.status is %q", n, other.id, got)
		}
	}
	return nil
}
