// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
)

// The tests in this file run the manual's recipes for replicated databases with Debian's agents and servers. A power
// cut kills a container's processes but keeps the host's page cache, so the tests check replication, not disk writes.

// A databaseRecipe describes how to test one page of the manual.
type databaseRecipe struct {
	page string
	// server is the name of the database's processes.
	server string
	// write stores record n through the floating address, and reports whether the database acknowledged the record
	// as the page defines it.
	write func(c *cluster, n int) bool
	// list prints the records in the node's own copy of the data.
	list []string
	// peers returns nil unless the node's server is a primary. Otherwise, it returns the nodes that may accept writes
	// at the same time, including the node itself.
	peers func(c *cluster, n *lab.Node) []*lab.Node
	// replicationPort is the port from which the primary feeds its replicas. If it is set, one replica is made to lag
	// before the power cut.
	replicationPort int
	// expectedFailure is part of the exit reason of the only failed operation that the page announces.
	expectedFailure string
	// crashFailure is the start of the key of the failed operation that the status shows after the server has crashed.
	crashFailure string
}

func TestGaleraRecipeKeepsAcknowledgedRecords(t *testing.T) {
	t.Parallel()
	testDatabaseRecipe(t, databaseRecipe{
		page:   "galera",
		server: "mariadbd",
		write: func(c *cluster, n int) bool {
			return c.query(c.clientNode(), "mariadb", "-h", floatingIP.String(), "-u", "shop", "-psecret2",
				"--connect-timeout=1", "shop", "-e", fmt.Sprintf("insert into orders values (%d)", n)).Code == 0
		},
		list: []string{"mariadb", "-NB", "shop", "-e", "select n from orders"},
		// All members of Galera's primary component accept writes. There must never be two such components.
		peers: func(c *cluster, n *lab.Node) []*lab.Node {
			out := c.query(n, "mariadb", "-NB", "-e",
				"show status where variable_name in ('wsrep_cluster_status', 'wsrep_incoming_addresses')").Stdout
			if !strings.Contains(out, "\tPrimary\n") {
				return nil
			}
			peers := []*lab.Node{n}
			for _, other := range c.members() {
				if other != n && strings.Contains(out, other.Address().String()) {
					peers = append(peers, other)
				}
			}
			return peers
		},
		crashFailure: "db_monitor_",
	})
}

func TestPAFRecipeKeepsAcknowledgedRecords(t *testing.T) {
	t.Parallel()
	const psql = "/usr/lib/postgresql/15/bin/psql"
	local := func(sql string) []string {
		return []string{"setpriv", "--reuid=postgres", psql, "-XAt", "shop", "-c", sql}
	}
	testDatabaseRecipe(t, databaseRecipe{
		page:   "paf",
		server: "postgres",
		write: func(c *cluster, n int) bool {
			server := fmt.Sprintf("host=%s user=shop password=secret2 connect_timeout=2", floatingIP)
			r := c.query(c.clientNode(), psql, "-X", server, "-c", fmt.Sprintf("insert into orders values (%d)", n))
			// PostgreSQL prints a warning if the wait for the standby was interrupted.
			return r.Code == 0 && r.Stderr == ""
		},
		list: local("select n from orders"),
		peers: func(c *cluster, n *lab.Node) []*lab.Node {
			if c.query(n, local("select pg_is_in_recovery()")...).Stdout != "f\n" {
				return nil
			}
			return []*lab.Node{n}
		},
		replicationPort: 5432,
		expectedFailure: "is the best candidate to promote",
		crashFailure:    "db_monitor_",
	})
}

func TestRedisRecipeKeepsAcknowledgedRecords(t *testing.T) {
	t.Parallel()
	const client = "redis-cli --no-auth-warning -a secret1"
	testDatabaseRecipe(t, databaseRecipe{
		page:   "redis",
		server: "redis-server",
		write: func(c *cluster, n int) bool {
			replicas := -1
			for _, node := range c.members() {
				if node.Running() {
					replicas++
				}
			}
			line := fmt.Sprintf(`printf 'SADD orders %d\nWAIT %d 1000\n' | %s -h %s`, n, replicas, client, floatingIP)
			return c.query(c.clientNode(), "sh", "-c", line).Stdout == fmt.Sprintf("1\n%d\n", replicas)
		},
		list: strings.Fields(client + " smembers orders"),
		peers: func(c *cluster, n *lab.Node) []*lab.Node {
			if !strings.HasPrefix(c.query(n, strings.Fields(client+" role")...).Stdout, "master\n") {
				return nil
			}
			return []*lab.Node{n}
		},
		replicationPort: 6379,
		// The agent reports "not running" when it is told to demote a dead server. That failure replaces the monitor's.
		crashFailure: "db_demote_",
	})
}

// testDatabaseRecipe runs a recipe from its first command to its last. A client writes numbered records during the
// planned move to node2, the power cut of node2, the return of that node and a crash of the primary's server.
func testDatabaseRecipe(t *testing.T, r databaseRecipe) {
	c := databaseCluster(t)
	lost := c.Node(2)
	c.runRecipeSection(r.page, "Setting up")
	c.runRecipeSection(r.page, "Verifying")
	// The cluster may have chosen node2 by itself, and the page's move to that node would then test nothing.
	if c.addressIsOn(c.Node(1))() != nil {
		c.run(c.Node(1), "crm", "resource", "move", "db-ip", "node1")
		lab.Until(t, pageTimeout, "the service is on node1", c.addressIsOn(c.Node(1)))
		c.run(c.Node(1), "crm", "resource", "clear", "db-ip")
	}

	w := c.startWorkload(r)
	w.awaitRecords("before the move")
	if err := c.addressIsOn(c.Node(1))(); err != nil {
		t.Fatal(err)
	}
	c.runRecipeSection(r.page, "Moving the service")
	w.awaitRecords("after the move")
	c.checkFailures("")

	if r.replicationPort != 0 {
		c.starveSuccessor(lost, r.replicationPort)
	}
	c.runRecipeSection(r.page, "Testing a failover")
	w.awaitRecords("after the power cut")
	c.runRecipeSection(r.page, "Bringing the node back")
	w.awaitRecords("after the return")
	c.checkFailures(r.expectedFailure)

	c.crashServer(r.server, r.crashFailure)
	w.awaitRecords("after the crash")
	w.stop()

	w.checkRecords()
	w.checkPrimaries()
	c.runRecipeSection(r.page, "Undoing")
	if left := c.run(lost, "crm", "configure", "show"); regexp.MustCompile(`\bdb`).MatchString(left) {
		t.Errorf("the configuration still mentions the database:\n%s", left)
	}
	if fenced := c.Fence().Records(); len(fenced) != 1 || fenced[0].Node != lost.Name {
		t.Errorf("got fencing operations %v, want one for %s", fenced, lost.Name)
	}
}

// databaseCluster returns the cluster that the recipes assume, with the database packages installed.
func databaseCluster(t *testing.T) *cluster {
	t.Helper()
	needPackages(t, lab.Packages{
		Names: []string{"galera-4", "mariadb-server", "postgresql", "redis-server", "resource-agents-paf", "rsync"},
		Cache: tier.Software("databases"),
	})
	c := newCluster(t, 3)
	// Three database servers that start at once can keep a small machine busy for several seconds.
	conf := strings.Replace(lab.CorosyncConf(3), "token: 800", "token: 10000", 1)
	for _, n := range c.members() {
		c.configureNode(n, conf)
	}
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	c.configure(c.Node(1), options{}, fenceDevice)
	c.run(c.Node(1), "crm", "configure", "rsc_defaults", "resource-stickiness=100")
	return c
}

// runRecipeSection runs the commands under one second-level heading of a recipe.
func (c *cluster) runRecipeSection(name, heading string) {
	c.t.Helper()
	page, err := os.ReadFile("../../docs/operations/recipes/" + name + ".md")
	if err != nil {
		c.t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	if len(steps(section)) == 0 {
		c.t.Fatalf("%s has no commands under %q", name, heading)
	}
	began := time.Now()
	c.runManualPage("recipes/"+name, string(page), section)
	c.logMeasurement(heading, time.Since(began))
}

// starveSuccessor withholds the replication stream from the replica that the cluster would promote next, and lets the
// client write for a while. Without this lag, even asynchronous replication would rarely lose a record. The packet
// filter is on the primary, so it disappears when the primary loses power.
func (c *cluster) starveSuccessor(primary *lab.Node, port int) {
	c.t.Helper()
	const lag = 3 * time.Second
	plan := c.run(primary, "crm_simulate", "--live-check", "--run", "--node-fail", primary.Name)
	for line := range strings.Lines(plan) {
		for _, n := range c.members() {
			if n != primary && strings.Contains(line, "* Promote") && strings.Contains(line, "Promoted "+n.Name) {
				c.run(primary, "nft", fmt.Sprintf(
					"table inet lag { chain out { type filter hook output priority 0; ip daddr %s tcp sport %d drop; }; }",
					n.Address(), port))
				c.t.Logf("%s lags behind", n.Name)
				lab.For(c.t, lag, "the primary keeps the address", c.addressIsOn(primary))
				return
			}
		}
	}
	c.t.Fatalf("no replica would be promoted after the loss of %s:\n%s", primary.Name, plan)
}

// crashServer kills the server on the node that has the address, and waits until the cluster has recovered it. The status
// must then show one failed operation, whose key starts with failure.
func (c *cluster) crashServer(process, failure string) {
	c.t.Helper()
	admin := c.clientNode()
	settle := func() {
		if err := c.runManualCommand(admin, "root", "crm_resource --wait"); err != nil {
			c.t.Fatal(err)
		}
	}
	c.run(admin, "crm_resource", "--cleanup")
	settle()
	holders := c.witness.Holders(addressThing)
	if len(holders) != 1 || c.ByName(holders[0]).Signal(process, syscall.SIGKILL) == 0 {
		c.t.Fatalf("the address is on %v, and no %s runs there", holders, process)
	}
	c.awaitStatus(admin, pageTimeout, "the crash is detected", func(s *lab.Status) error {
		if len(s.Failures) == 0 {
			return errors.New("no operation has failed")
		}
		return nil
	})
	settle()
	c.awaitStatus(admin, 0, "only "+failure+" has failed", func(s *lab.Status) error {
		if len(s.Failures) != 1 || !strings.HasPrefix(s.Failures[0].Op, failure) {
			return fmt.Errorf("the failures are %+v", s.Failures)
		}
		return nil
	})
}

// addressIsOn returns a check that only the given node has the floating address.
func (c *cluster) addressIsOn(n *lab.Node) func() error {
	return func() error {
		if holders := c.witness.Holders(addressThing); len(holders) != 1 || holders[0] != n.Name {
			return fmt.Errorf("the address is on %v", holders)
		}
		return nil
	}
}

// checkFailures fails the test if the status shows a failed operation whose exit reason does not contain expected. If
// expected is empty, no operation may have failed.
func (c *cluster) checkFailures(expected string) {
	c.t.Helper()
	s, err := c.clientNode().Status(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	for _, f := range s.Failures {
		if expected != "" && strings.Contains(f.Reason, expected) {
			c.t.Logf("expected failure: %+v", f)
		} else {
			c.t.Errorf("an operation failed: %+v", f)
		}
	}
}
