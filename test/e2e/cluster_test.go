// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/test/e2e/lab"
)

// These timeouts are generous because the machine may be busy. Tests that measure speed have their own limits.
const (
	formTimeout   = 60 * time.Second
	settleTimeout = 30 * time.Second
	toolTimeout   = 20 * time.Second
)

// These variables describe the IP address, the mount and the listening port of the web service. A [lab.Witness]
// watches them to check that each is present on at most one node at a time.
var (
	addressThing = lab.FloatingAddress(floatingIP)
	mountThing   = lab.MountedOn(lab.WebRoot)
	serverThing  = lab.ListeningOn(80)
)

// A cluster holds the lab nodes and the state that one test uses.
type cluster struct {
	*lab.Lab
	t   *testing.T
	key []byte
	// size is the number of configured nodes. The lab's other nodes stay powered off.
	size    int
	witness *lab.Witness
}

// newCluster configures and boots the given number of nodes, but does not start the cluster daemons. It also
// starts a [lab.Witness], which detects resources that are active on two nodes at once.
func newCluster(t *testing.T, size int, quorum ...string) *cluster {
	t.Helper()
	c := &cluster{Lab: resetLab(t), t: t, key: lab.NewKey(), size: size}
	t.Cleanup(c.finish)
	var g errgroup.Group
	for _, n := range c.members() {
		c.configureNode(n, lab.CorosyncConf(size, quorum...))
		g.Go(func() error { return n.Boot(t.Context()) })
	}
	if err := g.Wait(); err != nil {
		t.Fatal(err)
	}
	c.witness = c.Watch(addressThing, mountThing, serverThing)
	return c
}

// startedCluster is like newCluster, but also starts the daemons and waits until all nodes are online.
func startedCluster(t *testing.T, size int, quorum ...string) *cluster {
	t.Helper()
	c := newCluster(t, size, quorum...)
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	return c
}

func (c *cluster) members() []*lab.Node { return c.Nodes()[:c.size] }

func (c *cluster) configureNode(n *lab.Node, conf string) {
	c.t.Helper()
	err := errors.Join(n.WriteFile("/etc/corosync/corosync.conf", 0o644, conf), n.WriteFile("/etc/corosync/authkey", 0o400, string(c.key)))
	if err != nil {
		c.t.Fatal(err)
	}
}

// finish fails the test if a resource was ever seen active on two nodes. It also saves the
// nodes' logs if the test has failed for any reason.
func (c *cluster) finish() {
	if c.witness != nil {
		c.witness.Stop()
		for _, s := range c.witness.Doubles() {
			c.t.Errorf("these resources were active on more than one node: %v", s)
		}
		if g := c.witness.Gap(); g > 10*lab.WitnessPeriod {
			c.t.Logf("the nodes went unmonitored for %v between two samples", g)
		}
	}
	if !c.t.Failed() {
		return
	}
	if c.witness != nil {
		for _, s := range c.witness.Timeline() {
			c.t.Log(s)
		}
	}
	dir := filepath.Join(logDir(), strings.ReplaceAll(c.t.Name(), "/", "_"))
	// Use a new context, because the test's own context is already canceled during
	// cleanup.
	ctx, cancel := context.WithTimeout(context.Background(), toolTimeout)
	defer cancel()
	if err := c.SaveLogs(ctx, dir); err != nil {
		c.t.Log(err)
	}
	c.t.Log("logs: ", dir)
}

func logDir() string {
	if dir := os.Getenv("E2E_LOGS"); dir != "" {
		return dir
	}
	return filepath.Join(os.TempDir(), "quorate-e2e-logs")
}

// units returns the systemd units that start a cluster node. To test a different cluster stack, set $E2E_UNITS to
// the units of that stack.
func units() []string {
	if u := os.Getenv("E2E_UNITS"); u != "" {
		return strings.Fields(u)
	}
	return []string{"quorate.target"}
}

// start starts the cluster daemons on the nodes concurrently.
func (c *cluster) start(nodes ...*lab.Node) { c.systemctl("start", nodes...) }

// stop stops the cluster daemons on the nodes, starting with the resource manager.
func (c *cluster) stop(nodes ...*lab.Node) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), formTimeout)
	defer cancel()
	var g errgroup.Group
	for _, n := range nodes {
		g.Go(func() error {
			return n.Exec(ctx, "systemctl", "stop", "pacemaker.service", "corosync.service").Err()
		})
	}
	if err := g.Wait(); err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) systemctl(verb string, nodes ...*lab.Node) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), formTimeout)
	defer cancel()
	var g errgroup.Group
	for _, n := range nodes {
		g.Go(func() error { return n.Exec(ctx, append([]string{"systemctl", verb}, units()...)...).Err() })
	}
	if err := g.Wait(); err != nil {
		c.t.Fatal(err)
	}
}

// boot powers the nodes on and starts their cluster daemons.
func (c *cluster) boot(nodes ...*lab.Node) {
	c.t.Helper()
	for _, n := range nodes {
		if err := n.Boot(c.t.Context()); err != nil {
			c.t.Fatal(err)
		}
	}
	c.start(nodes...)
}

// awaitOnline waits until the given nodes form a cluster, and returns how long that took. Each node
// must have quorum, know a DC, and report exactly the given nodes as online.
func (c *cluster) awaitOnline(nodes ...*lab.Node) time.Duration {
	c.t.Helper()
	want := names(nodes)
	return lab.Until(c.t, formTimeout, "online: "+strings.Join(want, " "), func() error {
		for _, n := range nodes {
			s, err := n.Status(c.t.Context())
			if err != nil {
				return err
			}
			switch {
			case !slices.Equal(s.Online(), want):
				return fmt.Errorf("%s sees %v online", n.Name, s.Online())
			case !s.Summary.DC.Present || !s.Summary.DC.Quorum:
				return fmt.Errorf("%s sees DC %q, quorum %t", n.Name, s.Summary.DC.Name, s.Summary.DC.Quorum)
			}
		}
		return nil
	})
}

func names(nodes []*lab.Node) []string {
	var out []string
	for _, n := range nodes {
		out = append(out, n.Name)
	}
	slices.Sort(out)
	return out
}

// run runs a command on a node and returns its output. It fails the test if the command fails.
func (c *cluster) run(n *lab.Node, argv ...string) string {
	c.t.Helper()
	r := c.try(n, argv...)
	if r.Code != 0 {
		c.t.Fatal(r)
	}
	return r.Stdout
}

// try runs a command on a node with a timeout. The command is allowed to fail.
func (c *cluster) try(n *lab.Node, argv ...string) lab.Result {
	limit := toolTimeout
	if argv[0] == "systemctl" {
		limit = formTimeout
	}
	ctx, cancel := context.WithTimeout(c.t.Context(), limit)
	defer cancel()
	return n.Exec(ctx, argv...)
}

// dc waits until the first running node reports a DC, and returns the DC.
func (c *cluster) dc() *lab.Node {
	c.t.Helper()
	var dc *lab.Node
	lab.Until(c.t, settleTimeout, "a DC", func() error {
		for _, n := range c.members() {
			if !n.Running() {
				continue
			}
			s, err := n.Status(c.t.Context())
			if err != nil {
				return err
			}
			if dc = c.ByName(s.Summary.DC.Name); dc == nil {
				return fmt.Errorf("%s knows no DC", n.Name)
			}
			return nil
		}
		return errors.New("no node is powered on")
	})
	return dc
}

// otherNode returns a running node that is not one of the given nodes.
func (c *cluster) otherNode(not ...*lab.Node) *lab.Node {
	c.t.Helper()
	for _, n := range c.members() {
		if n.Running() && !slices.Contains(not, n) {
			return n
		}
	}
	c.t.Fatal("no other node is powered on")
	return nil
}

// awaitStatus waits until a node's crm_mon status passes a check.
func (c *cluster) awaitStatus(n *lab.Node, limit time.Duration, what string, check func(*lab.Status) error) time.Duration {
	c.t.Helper()
	return lab.Until(c.t, limit, what, func() error {
		s, err := n.Status(c.t.Context())
		if err != nil {
			return err
		}
		return check(s)
	})
}

// awaitWebNode waits until exactly one node has the web group's address, mount and
// server, and returns that node.
func (c *cluster) awaitWebNode(limit time.Duration) *lab.Node {
	c.t.Helper()
	var who *lab.Node
	lab.Until(c.t, limit, "the web group runs on exactly one node", func() error {
		a, m, s := c.witness.Holders(addressThing), c.witness.Holders(mountThing), c.witness.Holders(serverThing)
		if len(a) != 1 || !slices.Equal(a, m) || !slices.Equal(a, s) {
			return fmt.Errorf("the address is on %v, the mount on %v and the server on %v", a, m, s)
		}
		who = c.ByName(a[0])
		return nil
	})
	return who
}

// notHeld returns a check that fails if any node has the given address, mount or port.
func (c *cluster) notHeld(thing lab.Thing) func() error {
	return func() error {
		if h := c.witness.Holders(thing); len(h) > 0 {
			return fmt.Errorf("%s: %s", thing.Name, strings.Join(h, " "))
		}
		return nil
	}
}

// awaitMove waits until the whole web group has left the given node and runs on another,
// and returns the new node.
func (c *cluster) awaitMove(from *lab.Node, limit time.Duration) *lab.Node {
	c.t.Helper()
	var to *lab.Node
	lab.Until(c.t, limit, "the web group leaves "+from.Name, func() error {
		to = c.awaitWebNode(limit)
		if to == from {
			return fmt.Errorf("the web group runs on %s", to.Name)
		}
		return nil
	})
	return to
}

// logMeasurement logs a measured time in a format that is easy to search for.
func (c *cluster) logMeasurement(what string, d time.Duration) {
	c.t.Logf("FIGURE %s: %.2f s", what, d.Seconds())
}
