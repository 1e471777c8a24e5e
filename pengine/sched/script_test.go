// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"
	"github.com/cockroachdb/datadriven"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/transition/graph"
)

// testTime is the time of all scheduler runs: 2027-01-15 08:00:00 UTC.
var testTime = time.Unix(1_800_000_000, 0).UTC()

// TestScripts runs the scheduler on the scripts in testdata. The input of each case is a CIB in
// terse notation. The arguments select the output: changes, scores (of the named resources),
// utilization, graph (actions with their inputs, and the attributes listed in attrs), errors and
// recheck.
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			root, err := terse.CIB(d.Input)
			if err != nil {
				d.Fatalf(t, "%v", err)
			}
			res, err := sched.Schedule(sched.Input{CIB: root, Now: testTime, Scores: true, Utilization: true, TransitionID: 1})
			if err != nil {
				d.Fatalf(t, "%v", err)
			}
			var b strings.Builder
			for _, arg := range d.CmdArgs {
				switch arg.Key {
				case "changes":
					for _, line := range simulate.Summary(res.Changes) {
						fmt.Fprintln(&b, strings.Join(strings.Fields(line), " "))
					}
				case "scores":
					writeScores(&b, res, arg.Vals)
				case "utilization":
					for _, l := range res.Scores {
						if l.Kind == sched.LineCapacity || l.Kind == sched.LineUtilization {
							fmt.Fprintln(&b, strings.Join(strings.Fields(fmt.Sprint(l.Where, " ", l.Resource, " ", l.Node, " ", l.Values)), " "))
						}
					}
				case "graph":
					var attrs []string
					for _, a := range d.CmdArgs {
						if a.Key == "attrs" {
							attrs = a.Vals
						}
					}
					writeGraph(&b, res.Graph, arg.Vals, attrs)
				case "errors":
					fmt.Fprintln(&b, strings.Join(res.Errors, "\n"))
				case "attrs": // handled together with "graph"
				case "own": // Pacemaker decides differently
				case "invalid": // Pacemaker would reject the CIB because it violates the schema
				case "recheck":
					fmt.Fprintln(&b, "recheck by", res.RecheckBy.UTC().Format(time.DateTime))
				default:
					d.Fatalf(t, "unknown argument %s", arg.Key)
				}
			}
			return b.String()
		})
	})
}

// writeScores writes the node scores and promotion scores of the named resources.
func writeScores(b *strings.Builder, res *sched.Result, names []string) {
	for _, l := range res.Scores {
		if !slices.Contains(names, l.Resource) {
			continue
		}
		switch l.Kind {
		case sched.LineScore:
			fmt.Fprintf(b, "%s: %s on %s: %s\n", strings.TrimPrefix(l.Where, "pcmk__"), l.Resource, l.Node, l.Score)
		case sched.LinePromotion:
			fmt.Fprintf(b, "promotion: %s on %s: %s\n", l.Resource, l.Node, l.Score)
		}
	}
}

// writeGraph writes each action of a graph with its inputs and selected attributes. A non-empty
// word list acts as a filter: an action is written only if its key contains one of the words.
func writeGraph(b *strings.Builder, g *graph.Graph, words, attrs []string) {
	name := map[int]string{}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			name[a.ID] = strings.TrimSuffix(a.OperationKey+"@"+a.OnNode, "@")
		}
	}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			if len(words) > 0 && !slices.ContainsFunc(words, func(w string) bool { return strings.Contains(a.OperationKey, w) }) {
				continue
			}
			var in []string
			for _, i := range s.Inputs {
				if n := name[i.ActionID]; n != "" {
					in = append(in, n)
				} else {
					in = append(in, "("+i.OperationKey+")")
				}
			}
			b.WriteString(name[a.ID])
			if a.Kind == graph.PseudoEvent {
				b.WriteString(" (pseudo)")
			}
			for _, k := range attrs {
				if v := a.Attr(k); v != "" {
					b.WriteString(" " + k + "=" + v)
				}
			}
			if len(in) > 0 {
				b.WriteString(" <- " + strings.Join(in, " "))
			}
			b.WriteString("\n")
		}
	}
}

// This test compares the graph of each script with Pacemaker's graph. It leaves out the cases that are marked "invalid"
// (the CIB violates the schema) or "own" (Pacemaker decides differently).
func TestScriptsMatchPacemaker(t *testing.T) {
	bin := tier.PacemakerSimulator(t)
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			root, err := terse.CIB(d.Input)
			if err != nil {
				d.Fatalf(t, "%v", err)
			}
			if !d.HasArg("invalid") && !d.HasArg("own") {
				compareWithPacemaker(t, bin, d, root)
			}
			return d.Expected // TestScripts checks the output.
		})
	})
}

// compareWithPacemaker checks that Pacemaker's crm_simulate, at the path bin, produces the same graph.
func compareWithPacemaker(t *testing.T, bin string, d *datadriven.TestData, root *etree.Element) {
	dir := t.TempDir()
	file, out := filepath.Join(dir, "cib.xml"), filepath.Join(dir, "graph.xml")
	if err := os.WriteFile(file, document.Format(root), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(bin, "-x", file, "-S", "-t", testTime.Format(time.RFC3339), "-G", out)
	if text, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s\n%s", d.Pos, err, text, document.Format(root))
	}
	text, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	res, err := sched.Schedule(sched.Input{CIB: root, Now: testTime, TransitionID: 1, FeatureSet: document.Get(root, "crm_feature_set")})
	if err != nil {
		t.Fatal(err)
	}
	want, err1 := document.Parse(text)
	have, err2 := document.Parse(graph.Marshal(res.Graph))
	if err1 != nil || err2 != nil {
		t.Fatal(err1, err2)
	}
	if !document.Equal(want, have) {
		t.Errorf("%s: the real scheduler's graph differs\n%s\n%s\n%s", d.Pos, document.Format(root), text, graph.Marshal(res.Graph))
	}
}
