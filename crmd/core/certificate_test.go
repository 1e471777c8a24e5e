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

// watchRefusals fails the test if a controller refuses a certificate, unless the test injects wrong plans. A
// refusal keeps the cluster safe, but it would hide a bug in the DC or the scheduler.
func (c *cluster) watchRefusals(l step.Log) {
	if l.Msg == "certificate refused" && !c.misplans {
		c.check.violation = fmt.Sprint("a certificate was refused: ", l.Attrs)
	}
}

// certifies checks a certificate as an executor does, and also compares it with the real state of the cluster.
func (c *cluster) certifies(op lrmd.Op, node string) bool {
	if op.Action != "start" || !slices.Contains(all, op.Resource) {
		return true
	}
	if err := certificate.Check(op); err != nil {
		if !c.misplans {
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

func TestStartCertificateContainsSafetyEvidence(t *testing.T) {
	for _, row := range []struct {
		config string
		fault  func(*cluster, int)
		want   string
	}{
		{fencing3(), (*cluster).crash, "[fenced probe-negative]"},
		{plain(), (*cluster).crash, "[lease-expired probe-negative]"},
		{plain(), (*cluster).leaves, "[probe-negative stopped]"},
		{strings.ReplaceAll(fencing3(), "<constraints/>", `<constraints/><rsc_defaults><meta_attributes id="d">
			<nvpair id="d1" name="requires" value="quorum"/></meta_attributes></rsc_defaults>`), (*cluster).crash, "[probe-negative waived]"},
	} {
		c := formed(t, 9, strings.Replace(row.config, "<constraints/>", `<constraints><rsc_location id="l" rsc-pattern="r." node="node1" score="5"/></constraints>`, 1))
		row.fault(c, 0)
		if c.runFor(5 * time.Second); fmt.Sprint(c.grounds) != row.want || !c.allRunning() {
			c.fatalf("the grounds are %v, want %s", c.grounds, row.want)
		}
	}
}

// If an executor obeyed the faulty plan, the checker would see the resource on two nodes.
func TestPlanWithoutOrderingCannotStartAResourceTwice(t *testing.T) {
	for _, fault := range []func(*cluster, int){(*cluster).leaves, func(c *cluster, i int) { c.split(map[int]int{i: 1}) }} {
		c := formed(t, 10, fencing3())
		c.misplans, c.slow["r0 stop"] = true, 5*time.Second
		c.schedule = func(root *etree.Element, now time.Time) (*graph.Graph, pengine.Reply) {
			g, reply := decide(root, now)
			for _, s := range g.Synapses {
				if s.Actions[0].Operation == "start" {
					s.Inputs = nil
				}
			}
			return g, reply
		}
		fault(c, int(c.runningOn("r0")[4]-'1'))
		if c.runFor(10 * time.Second); c.logged("start refused") == 0 || c.logged("certificate refused") == 0 {
			c.fatalf("no start was refused")
		}
		if strings.Contains(strings.Join(c.log, ""), "after failed start") {
			c.fatalf("a refusal counted as a failure of the resource")
		}
	}
}
