// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/beevik/etree"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

func TestAttributesUsedInConfigurationAreWatched(t *testing.T) {
	root := parse(t, `<cib><configuration><crm_config/><nodes><node id="1" uname="n1"><utilization id="u"><nvpair id="u1" name="cpu" value="1"/></utilization></node></nodes><resources/>`+
		`<constraints><rsc_location id="l" rsc="a"><rule id="r" score-attribute="weight"><expression id="e" attribute="pingd" operation="gt" value="0"/></rule></rsc_location>`+
		`<rsc_colocation id="c" rsc="a" with-rsc="b" score="1" node-attribute="rack"/></constraints></configuration><status/></cib>`)
	watched := status.Watches(root)
	for name, want := range map[string]bool{
		"pingd": true, "weight": true, "rack": true, "cpu": true, "Pingd": true, "standby": true, "terminate": true, "shutdown": true,
		"fail-count-a#monitor_10000": true, "master-a": true, "#health-disk": true,
		"load": false, "ping": false, "pingd2": false, "probe_complete": false,
	} {
		if watched(name) != want {
			t.Errorf("%s: %v", name, !want)
		}
	}
}

// This test checks that the scheduler's result does not change when an unwatched node attribute is set. An
// attribute is unwatched if status.Watches reports that it cannot affect scheduling.
func TestUnwatchedAttributesDoNotAffectResult(t *testing.T) {
	setMinChecks(t, 300)
	rapid.Check(t, func(t *rapid.T) {
		root := drawCluster(t)
		if oneIn(t, 2, "running") {
			if err := newWalk(root, unpack(t, root), schedule(t, root)).run(); err != nil {
				t.Skip("TestInvariantsHoldInEveryAllowedActionOrder covers this failure")
			}
		}
		state := simulate.NodeState(root, "node1", "")
		setTransient(state, "else", "1") // create the node_state and its attribute set first
		watched := status.Watches(root)
		before := scheduleAsText(t, root)
		name := pick(t, "name", "rack", "cpu", "memory", "standby", "maintenance", "shutdown", "terminate", "site-name", "pingd", "x", "probe_complete",
			"resource-discovery-enabled", "master-r1c", "fail-count-r1#monitor_10000", "#health-disk", "#node-unfenced", "health", "promotion-r1", "r1")
		setTransient(state, name, pick(t, "value", "a", "b", "0", "1", "true", "INFINITY", "-INFINITY", "red"))
		if after := scheduleAsText(t, root); after != before && !watched(name) {
			t.Fatalf("unwatched attribute %s changed the result\n%s\n%s", name, before, after)
		}
	})
}

// The graph of a corpus case must not change if the test removes all node attributes that cannot affect scheduling.
func TestUnwatchedAttributesDoNotAffectRegressionCases(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(tier.Corpus(t, "scheduler"), "xml", "*.xml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("the corpus has no XML files: %v", err)
	}
	removed := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		root, err := document.Parse(text)
		if err != nil {
			continue // the case is intentionally malformed
		}
		if root, err = simulate.Prepare(root, func(string) {}); err != nil {
			continue
		}
		before := graph.Marshal(schedule(t, document.Clone(root)).Graph)
		watched := status.Watches(root)
		var drop []*etree.Element
		for state := range document.Children(document.Child(root, "status"), "node_state") {
			for p := range document.All(document.Child(state, "transient_attributes"), "nvpair") {
				if !watched(document.Get(p, "name")) {
					drop = append(drop, p)
				}
			}
		}
		for _, p := range drop {
			p.Parent().RemoveChild(p)
			removed++
		}
		if len(drop) > 0 && !slices.Equal(graph.Marshal(schedule(t, root).Graph), before) {
			t.Errorf("%s: removing %d unwatched attributes changed the graph", filepath.Base(file), len(drop))
		}
	}
	if removed == 0 {
		t.Error("no attribute was removed, so the test checked nothing")
	}
}
