// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// TestMain sets a fixed seed for rapid, so that a failure is caused by a code change and not by
// chance. Use -rapid.seed and -rapid.checks to explore more cases.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800) // The tests allocate quickly and retain little.
	flag.Parse()
	if f := flag.Lookup("rapid.seed"); f != nil && f.Value.String() == f.DefValue {
		if err := f.Value.Set("20261120"); err != nil {
			panic(err)
		}
	}
	os.Exit(m.Run())
}

// setMinChecks raises the number of random cases that package rapid generates for one test. It has no effect in
// the quick tier or with a nondefault -rapid.checks.
func setMinChecks(t *testing.T, n int) {
	f := flag.Lookup("rapid.checks")
	if before := f.Value.String(); before == f.DefValue && tier.IsFull() {
		if err := f.Value.Set(strconv.Itoa(n)); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = f.Value.Set(before) })
	}
}

var testTime = time.Unix(1_800_000_000, 0).UTC()

func parse(t interface{ Fatal(...any) }, text string) *etree.Element {
	root, err := document.Parse([]byte(text))
	if err != nil {
		t.Fatal(err, text)
	}
	return root
}

func schedule(t interface{ Fatal(...any) }, root *etree.Element) *sched.Result {
	r, err := sched.Schedule(sched.Input{CIB: root, Now: testTime, TransitionID: 1})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// maxRounds limits the number of rounds of random events and recovery.
const maxRounds = 3

// This test checks the invariants before every action in small random clusters. It executes the actions of each
// transition in a random order that the graph allows, and injects action failures and interruptions. It runs
// several rounds, and applies random events to the cluster between the rounds.
func TestInvariantsHoldInEveryAllowedActionOrder(t *testing.T) {
	setMinChecks(t, 1000)
	rapid.Check(t, func(t *rapid.T) {
		root := drawCluster(t)
		history := ""
		for round := range rapid.IntRange(1, maxRounds).Draw(t, "rounds") {
			if round > 0 {
				for range rapid.IntRange(1, 3).Draw(t, "troubles") {
					history += randomEvent(t, root) + "\n"
				}
			}
			input := string(document.Format(root))
			if err := randomWalk(t, root, round); err != nil {
				if file := os.Getenv("PROPERTY_KEEP"); file != "" {
					os.WriteFile(file, []byte(input), 0o600)
				}
				t.Fatalf("%v\nafter:\n%s\n%s", err, history, input)
			}
		}
	})
}

func randomWalk(t *rapid.T, root *etree.Element, round int) error {
	res := schedule(t, root)
	before, err := status.Unpack(root, status.Settings{Now: testTime})
	if err != nil {
		return err
	}
	w := newWalk(root, before, res)
	ends := -1
	if oneIn(t, 4, "interrupted") {
		ends = rapid.IntRange(0, len(res.Graph.Synapses)).Draw(t, "after")
	}
	failing := oneIn(t, 3, "failing")
	w.choose = func(n int) int {
		if ends == 0 {
			return -1
		}
		ends--
		return rapid.IntRange(0, n-1).Draw(t, "next")
	}
	w.fails = func(*graph.Action) bool { return failing && oneIn(t, 8, "fails") }
	if err := w.run(); err != nil {
		return err
	}
	if why := w.checkFinalState(); why != "" && ends < 0 {
		return fmt.Errorf("invariant %s\nsteps:\n%s", why, strings.Join(w.trace, "\n"))
	}
	return w.compareWithCIB(unpack(t, root))
}

// maxTransitionsToStabilize is the maximum number of transitions that a cluster may need to
// become stable. A cluster needs more than one if the first transition brings new nodes
// online. Later transitions have to probe those nodes and place resources on them.
const maxTransitionsToStabilize = 3

// TestClusterBecomesStable checks that nothing is left to do after a few transitions. It excludes:
//   - Clusters with anti-colocations. The scheduler assigns one resource before it knows where the
//     other will run, and some of these clusters never become stable in Pacemaker either.
//   - Graphs with actions that wait for an unrunnable action.
//   - Resources without stickiness, which may move again after the other resources have started.
func TestClusterBecomesStable(t *testing.T) {
	setMinChecks(t, 1000)
	rapid.Check(t, func(t *rapid.T) {
		root := drawCluster(t)
		for e := range document.All(root, "rsc_colocation") {
			if strings.HasPrefix(document.Get(e, "score"), "-") {
				t.Skip("the cluster has an anti-colocation")
			}
		}
		setPair(document.At(root, "configuration", "rsc_defaults"), "meta_attributes", "defaults", "resource-stickiness", "1000")
		first := string(document.Format(root))
		var last *graph.Graph
		for range maxTransitionsToStabilize {
			w := newWalk(root, unpack(t, root), schedule(t, root))
			last = w.g
			if isIdle(last) {
				return
			}
			if err := w.run(); err != nil {
				t.Fatalf("%v\n%s", err, first)
			}
			if len(w.unfiredSynapses()) > 0 {
				return
			}
		}
		last = schedule(t, root).Graph
		if !isIdle(last) {
			t.Fatalf("the cluster did not become stable\n%s\n%s", first, graph.Marshal(last))
		}
	})
}

// isIdle reports whether a graph contains only pseudo actions.
func isIdle(g *graph.Graph) bool {
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			if a.Kind != graph.PseudoEvent {
				return false
			}
		}
	}
	return true
}

// The same input must always produce the same graph, scores and summary. The scheduler
// must not modify the input.
func TestScheduleIsDeterministic(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		root := drawCluster(t)
		for range rapid.IntRange(0, 2).Draw(t, "rounds") {
			w := newWalk(root, unpack(t, root), schedule(t, root))
			if err := w.run(); err != nil {
				t.Skip("TestInvariantsHoldInEveryAllowedActionOrder covers this failure")
			}
			randomEvent(t, root)
		}
		text := document.Format(root)
		first := scheduleAsText(t, root)
		for range 3 {
			if again := scheduleAsText(t, parse(t, string(text))); again != first {
				t.Fatalf("two scheduler runs on the same input differ\n%s\n%s\n%s", first, again, text)
			}
		}
		if !bytes.Equal(text, document.Format(root)) {
			t.Fatalf("scheduling changed its input\n%s", text)
		}
	})
}

func unpack(t interface{ Fatal(...any) }, root *etree.Element) *status.Cluster {
	c, err := status.Unpack(root, status.Settings{Now: testTime})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// scheduleAsText runs the scheduler and returns its complete result as text.
func scheduleAsText(t *rapid.T, root *etree.Element) string {
	r, err := sched.Schedule(sched.Input{CIB: root, Now: testTime, Scores: true, Utilization: true, TransitionID: 1})
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	b.Write(graph.Marshal(r.Graph))
	for _, l := range r.Scores {
		fmt.Fprintf(&b, "%+v\n", l)
	}
	for _, c := range r.Changes {
		fmt.Fprintf(&b, "%+v\n", c)
	}
	fmt.Fprintln(&b, r.Fence, r.RecheckBy, r.Errors, r.Warnings, r.Dot)
	return b.String()
}
