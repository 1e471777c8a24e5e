// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/certificate"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/transition/graph"
)

// checkNoRefusal fails the test if a controller has rejected the safety certificate of an action. A rejection
// indicates a bug in the DC or the scheduler. The other checks would miss that bug, because the rejection prevents
// the unsafe action. Tests that deliberately inject faulty transition graphs skip this check.
func (c *cluster) checkNoRefusal(l step.Log) {
	if l.Msg == "certificate refused" && !c.faultyPlans {
		c.check.violation = fmt.Sprint("a certificate was refused: ", l.Attrs)
	}
}

// acceptsCertificate reports whether an executor would accept an operation's certificate. It
// also checks the certificate against the real state of the cluster.
func (c *cluster) acceptsCertificate(op lrmd.Op, node string) bool {
	if op.Action != "start" || !slices.Contains(all, op.Resource) {
		return true
	}
	if err := certificate.Check(op); err != nil {
		if !c.faultyPlans {
			c.check.violation = node + ": " + err.Error()
		}
		return false
	}
	cert := certificate.Of(op)
	if cert.Resource != op.Resource {
		c.check.violation = op.Resource + " starts without a certificate on " + node
	}
	c.grounds = nil
	for _, g := range cert.Grounds {
		if c.grounds = append(c.grounds, g.Kind); c.check.active[op.Resource][g.Node] {
			c.check.violation = "untrue certificate: " + cert.String()
		}
	}
	slices.Sort(c.grounds)
	return true
}

func TestClusterRecordsWhyAResourceIsSafeToStart(t *testing.T) {
	parallel(t)
	for _, row := range variants(t, []struct {
		config string
		fault  func(*cluster, int)
		want   string
	}{
		{fencedConfig(), (*cluster).crash, "[fenced probe-negative]"},
		{unfencedConfig(), (*cluster).crash, "[lease-expired probe-negative]"},
		{unfencedConfig(), (*cluster).requestShutdown, "[probe-negative stopped]"},
		{strings.ReplaceAll(fencedConfig(), "<constraints/>", `<constraints/><rsc_defaults><meta_attributes id="d">
			<nvpair id="d1" name="requires" value="quorum"/></meta_attributes></rsc_defaults>`), (*cluster).crash, "[probe-negative waived]"},
	}) {
		c := formedCluster(t, 9, strings.Replace(row.config, "<constraints/>",
			`<constraints><rsc_location id="l" rsc-pattern="r." node="node1" score="5"/></constraints>`, 1))
		row.fault(c, 0)
		if c.runFor(5 * time.Second); fmt.Sprint(c.grounds) != row.want || !c.allRunning() {
			c.fatalf("the grounds are %v, want %s", c.grounds, row.want)
		}
	}
}

// This test checks that a faulty transition graph cannot make a resource active on two nodes. The test corrupts
// the graph by removing the dependencies of all start actions, so the starts wait neither for stops nor for
// fencing. The nodes must refuse those starts, and a refused start must not count as a resource failure.
func TestFaultyTransitionCannotStartResourceOnTwoNodes(t *testing.T) {
	parallel(t)
	for _, fault := range variants(t, []func(*cluster, int){(*cluster).requestShutdown, func(c *cluster, i int) { c.split(map[int]int{i: 1}) }}) {
		c := formedCluster(t, 10, fencedConfig())
		c.faultyPlans, c.slow["r0 stop"] = true, 5*time.Second
		c.schedule = func(root *etree.Element, now time.Time) (*graph.Graph, pengine.Reply) {
			g, reply := runScheduler(root, now)
			for _, s := range g.Synapses {
				if s.Actions[0].Operation == "start" {
					s.Inputs = nil
				}
			}
			return g, reply
		}
		fault(c, int(c.runningOn("r0")[4]-'1'))
		if c.runFor(10 * time.Second); c.countLogged("start refused") == 0 || c.countLogged("certificate refused") == 0 {
			c.fatalf("no start was refused")
		}
		if strings.Contains(strings.Join(c.log, ""), "after failed start") {
			c.fatalf("a refusal counted as a failure of the resource")
		}
	}
}
