// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/beevik/etree"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib/document"
)

// A groupState describes a cluster of three nodes and one group, which runs on node 1 if it runs at all.
type groupState struct {
	unprobed bool    // no node has any history
	running  float64 // the fraction of the members that run
	failed   bool    // the first member's monitor has failed
	ban      string  // the node from which the member in the middle is banned, or "*" for all nodes
}

func (st groupState) cib(members int) *etree.Element {
	root := document.New("cib", "validate-with", "pacemaker-3.9", "have-quorum", "1", "dc-uuid", "1")
	conf, state := document.Add(root, "configuration"), document.Add(root, "status")
	set := document.Add(document.Add(conf, "crm_config"), "cluster_property_set", "id", "options")
	document.Add(set, "nvpair", "id", "fencing", "name", "stonith-enabled", "value", "false")
	document.Add(set, "nvpair", "id", "version", "name", "dc-version", "value", "quorate")
	nodes, constraints := document.Add(conf, "nodes"), document.Add(conf, "constraints")
	g := document.Add(document.Add(conf, "resources"), "group", "id", "g")
	for i := range members {
		document.Add(g, "primitive", "id", fmt.Sprint("m", i), "class", "ocf", "provider", "test", "type", "svc")
	}
	for _, n := range []string{"1", "2", "3"} {
		document.Add(nodes, "node", "id", n, "uname", n)
		if st.ban == n || st.ban == "*" {
			document.Add(constraints, "rsc_location", "id", "ban"+n, "rsc", fmt.Sprint("m", members/2), "node", n, "score", "-INFINITY")
		}
		ns := document.Add(state, "node_state", "id", n, "uname", n, "in_ccm", "true", "crmd", "online",
			"join", "member", "expected", "member")
		list := document.Add(document.Add(ns, "lrm", "id", n), "lrm_resources")
		for i := 0; i < members && !st.unprobed; i++ {
			history := document.Add(list, "lrm_resource", "id", fmt.Sprint("m", i), "class", "ocf", "provider", "test", "type", "svc")
			if n != "1" || float64(i) >= st.running*float64(members) {
				addResult(history, "monitor", "0", "7", "7")
				continue
			}
			addResult(history, "start", "0", "0", "0")
			if st.failed && i == 0 {
				addResult(history, "monitor", "10000", "0", "7")
			}
		}
	}
	return root
}

func addResult(history *etree.Element, task, interval, want, got string) {
	key := document.ID(history) + "_" + task + "_" + interval
	document.Add(history, "lrm_rsc_op", "id", key, "operation_key", key, "operation", task, "interval", interval,
		"call-id", strconv.Itoa(len(history.Child)+1), "rc-code", got, "op-status", "0",
		"transition-key", "1:1:"+want+":00000000-0000-0000-0000-000000000000",
		"op-digest", "f2317cad3d54cec5d7d7aa7d0bf35cf8") // the digest of no parameters
}

func TestWorkGrowsSlowlyWithGroupLength(t *testing.T) {
	const short, factor = 50, 4
	for name, c := range map[string]struct {
		state      groupState
		hasActions bool
		limit      int // for the growth of the work when the group gets four times as long
	}{
		"cold start":   {groupState{unprobed: true}, true, 5},
		"start":        {groupState{}, true, 5},
		"steady state": {groupState{running: 1}, false, 5},
		"half started": {groupState{running: 0.5}, true, 5},
		"move":         {groupState{running: 1, ban: "1"}, true, 5},
		"half stops":   {groupState{running: 1, ban: "*"}, true, 5},
		"restart":      {groupState{running: 1, failed: true}, true, 5},
	} {
		t.Run(name, func(t *testing.T) {
			steps := func(members int) int {
				r, err := Schedule(Input{CIB: c.state.cib(members), Now: time.Unix(1, 0)})
				if err != nil {
					t.Fatal(err)
				}
				if n := len(r.Graph.Synapses); (n >= members/2) != c.hasActions {
					t.Fatalf("the graph has %d actions for %d members", n, members)
				}
				return r.s.steps
			}
			if few, many := steps(short), steps(factor*short); many > c.limit*few {
				t.Errorf("%d members take %d steps, but %d members take %d", short, few, factor*short, many)
			}
		})
	}
}

// With tracing, the scheduler visits every member instead of using the sums of groupscores.go.
func TestSummedMemberScoresEqualPropagatedScores(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const members = 10
		root := groupState{running: rapid.Float64Range(0, 1).Draw(t, "running")}.cib(members)
		document.Add(document.Section(root, "resources"), "primitive", "id", "x", "class", "ocf", "provider", "test", "type", "svc")
		ids := []string{"g", "g", "g", "x", "x", "x"}
		for i := range members {
			ids = append(ids, fmt.Sprint("m", i))
		}
		resources, nodes := rapid.SampledFrom(ids), rapid.SampledFrom([]string{"1", "2", "3"})
		scores := rapid.SampledFrom([]string{"1", "7", "400000", "INFINITY", "-5", "-600000", "-INFINITY"})
		set := document.Add(document.Add(document.Child(root, "configuration"), "rsc_defaults"), "meta_attributes", "id", "defaults")
		document.Add(set, "nvpair", "id", "stickiness", "name", "resource-stickiness", "value", scores.Draw(t, "stickiness"))
		constraints := document.Section(root, "constraints")
		for i := range rapid.IntRange(0, 6).Draw(t, "constraints") {
			e := document.Add(constraints, "rsc_location", "id", fmt.Sprint("c", i), "rsc", resources.Draw(t, "rsc"),
				"score", scores.Draw(t, "score"))
			if rapid.Bool().Draw(t, "colocation") {
				e.Tag = "rsc_colocation"
				document.Set(e, "with-rsc", resources.Draw(t, "with"))
			} else {
				document.Set(e, "node", nodes.Draw(t, "node"))
			}
		}
		lines := func(trace bool) (out []string) {
			r, err := Schedule(Input{CIB: root, Now: time.Unix(1, 0), Scores: true, Trace: trace})
			if err != nil {
				t.Fatal(err)
			}
			for _, l := range r.Scores {
				out = append(out, fmt.Sprint(l.Resource, "@", l.Node, "=", l.Score))
			}
			return out
		}
		if got, want := lines(false), lines(true); !slices.Equal(got, want) {
			t.Fatalf("the scores are\n%v\nwant\n%v", got, want)
		}
	})
}
