// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package large_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/e2e/lab"
)

const (
	limit    = 15 * time.Minute
	minNodes = 5
	// pollPause keeps the benchmark's own checks from taking much CPU time.
	pollPause = time.Second
	// restTime is how long the idle cluster is observed.
	restTime = 10 * time.Second
)

func TestMain(m *testing.M) {
	lab.Reap()
	os.Exit(m.Run())
}

func BenchmarkLargeCluster(b *testing.B) {
	if *nodeCount < minNodes {
		b.Fatalf("-nodes must be at least %d, so that the cluster keeps its quorum", minNodes)
	}
	c := startCluster(b)
	c.awaitMembers()
	c.startResources()
	c.timeStatus("idle", c.members[0], func() { <-time.After(restTime) })
	dc, err := c.dc()
	must(b, err)
	c.lose("member", c.otherMember(dc))
	c.report(peakMiB(dc), "dc-MiB")
	c.report(peakMiB(c.otherMember(dc)), "member-MiB")
	c.lose("dc", dc)
}

func (c *cluster) otherMember(not *bare.Node) *bare.Node {
	return c.members[slices.IndexFunc(c.members, func(n *bare.Node) bool { return n != not })]
}

func (c *cluster) awaitMembers() {
	lab.Until(c.b, limit, "all cluster nodes are online", func() error {
		<-time.After(pollPause)
		out, err := c.tool(c.members[0], "crm_mon", "--output-as=xml")
		if online := strings.Count(out, `online="true"`); err == nil && online != len(c.members) {
			return fmt.Errorf("%d nodes are online", online)
		}
		return err
	})
}

// awaitResources waits until all resources run and the DC is idle.
func (c *cluster) awaitResources() {
	lab.Until(c.b, limit, "all resources run", func() error {
		<-time.After(pollPause)
		for name := range c.fencings() {
			if slices.ContainsFunc(slices.Concat(c.members, c.remotes), func(n *bare.Node) bool { return n.Name == name }) {
				c.b.Fatalf("the cluster tried to fence the healthy node %s", name)
			}
		}
		if count := len(c.running()); count != *resourceCount {
			return fmt.Errorf("%d resources are running", count)
		}
		return c.checkIdle()
	})
}

func (c *cluster) startResources() {
	first := c.members[0]
	must(c.b, first.WriteFile("large.xml", 0o644, []byte(c.configuration())))
	began := time.Now()
	_, err := c.tool(first, "cibadmin", "--modify", "--allow-create", "--scope", "configuration", "--xml-file", "large.xml")
	must(c.b, err)
	c.timeStatus("start", first, c.awaitResources)
	c.report(time.Since(began).Seconds(), "start-s")
	cib, err := c.tool(first, "cibadmin", "--query")
	must(c.b, err)
	c.report(float64(len(cib))/(1<<20), "cib-MiB")
}

// lose kills a cluster node and measures the recovery. All times count from the node's removal from the ring.
func (c *cluster) lose(phase string, victim *bare.Node) {
	before := c.running()
	observer := c.otherMember(victim)
	c.kill(victim)
	c.timeStatus(phase, observer, c.awaitResources)
	removed := c.lastLogged("A new membership", observer)
	c.report(time.Since(removed).Seconds(), phase+"-idle-s")
	fenced, ok := c.fencings()[victim.Name]
	if !ok {
		c.b.Fatalf("the resources of %s were recovered without a fencing", victim.Name)
	}
	requested := c.lastLogged("Requesting fencing", c.members...)
	c.report(requested.Sub(removed).Seconds(), phase+"-requested-s")
	c.report(fenced.Sub(removed).Seconds(), phase+"-fenced-s")
	var starts []time.Time
	for name, now := range c.running() {
		switch was := before[name]; {
		case was.node != victim && now != was:
			c.b.Errorf("%s was restarted on %s, although %s is healthy", name, now.node.Name, was.node.Name)
		case was.node == victim && now.started.Before(fenced):
			c.b.Errorf("%s started on %s before %s was fenced", name, now.node.Name, victim.Name)
		case was.node == victim:
			starts = append(starts, now.started)
		}
	}
	if len(starts) == 0 {
		c.b.Fatalf("%s ran no resources; use more resources than nodes", victim.Name)
	}
	c.report(slices.MinFunc(starts, time.Time.Compare).Sub(removed).Seconds(), phase+"-first-start-s")
	c.report(slices.MaxFunc(starts, time.Time.Compare).Sub(removed).Seconds(), phase+"-last-start-s")
}
