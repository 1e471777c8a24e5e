// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package health

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/admin/health"
	"github.com/quorate/quorate/crmd/machine"
	"github.com/quorate/quorate/pengine/status"
)

func ofMachines(answers []Answer) Findings {
	return OfCluster(health.Observation{Machines: []machine.Report{{Node: "this machine"}}}, answers)
}

func TestEachProblemProducesOneFinding(t *testing.T) {
	const well = "clock 1000\nrelease 1\ncorosync.conf a\nauthkey k\nstopped\nboot enabled disabled\ndisk 40\nlinks 0\n"
	answer := func(node, text string) Answer {
		return Answer{Node: node, Text: text, Asked: time.Unix(1000, 0), Answered: time.Unix(1010, 0)}
	}
	for fact, want := range map[string]struct{ err, warning string }{
		"clock 1009":             {}, // a slow connection must not be reported as clock skew
		"clock 940":              {warning: "1m0s behind"},
		"release 2":              {warning: "upgrade"},
		"corosync.conf b":        {warning: "corosync.conf differs"},
		"boot disabled disabled": {warning: "at boot"},
		"authkey other":          {err: "authkey differs"},
		"stopped cibd":           {err: "do not answer: cibd"},
		"disk 99":                {err: "99% full"},
		"links 1":                {err: "link(s) are down"},
	} {
		f := ofMachines([]Answer{answer("a", well), answer("b", fact+"\n"+well)})
		if !only(f.Errors, want.err) || !only(f.Warnings, want.warning) {
			t.Errorf("%s: %q", fact, f)
		}
	}
}

func TestClusterThatNowhereStartsAtBootIsHealthy(t *testing.T) {
	const manual = "boot disabled disabled\ndisk 40\n"
	if f := ofMachines([]Answer{{Node: "a", Text: manual}, {Node: "b", Text: manual}}); len(f.Errors)+len(f.Warnings) > 0 {
		t.Errorf("%q", f)
	}
}

func TestHealthCheckReportsOfflineNodesAndMissingFencing(t *testing.T) {
	c := &status.Cluster{Quorate: true, Nodes: []*status.Node{{Name: "a", Online: true}, {Name: "b"}}}
	f := OfCluster(health.Observation{Status: c}, nil)
	if !only(f.Errors, "b is offline") || !only(f.Warnings, "no fencing") {
		t.Errorf("%q", f)
	}
}

func only(list []string, want string) bool {
	if want == "" {
		return len(list) == 0
	}
	return len(list) == 1 && strings.Contains(list[0], want)
}
