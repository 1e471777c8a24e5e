// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package plan

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"github.com/cockroachdb/datadriven"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/console/consoletest"
	"github.com/quorate/quorate/console/form"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/simulate"
)

// TestPlansMatchGoldenFiles runs the data-driven test files in testdata, which use two commands. The command
// "cluster" creates a cluster from consoletest.Shop and prints its status. Its input and arguments can add
// configuration objects, lost nodes and failed operations. The command "plan" makes and prints the plan for a
// request. Its input is the request, with one name-value pair per line.
func TestPlansMatchGoldenFiles(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		var root *etree.Element
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			name := "hacluster"
			d.MaybeScanArgs(t, "user", &name)
			if d.Cmd == "cluster" {
				root = consoletest.Configure(t, consoletest.CIB(t, 3, consoletest.Shop), d.Input)
				var events simulate.Injections
				d.MaybeScanArgs(t, "lost", &events.Fail)
				d.MaybeScanArgs(t, "ops", &events.Ops)
				events.Quorum = strconv.FormatBool(len(events.Fail) < 2)
				simulate.Simulate(root, simulate.Options{Now: consoletest.Now, Inject: events})
				return sceneText(t, consoletest.Scene(t, root, name))
			}
			q := url.Values{}
			for line := range strings.SplitSeq(d.Input, "\n") {
				k, v, _ := strings.Cut(line, "=")
				q.Add(k, v)
			}
			before := document.Digest(root)
			p, err := Make(Input{Scene: consoletest.Scene(t, root, name), Now: consoletest.Now, Describe: consoletest.Describe}, q)
			if document.Digest(root) != before {
				t.Error("the plan changed its input")
			}
			if err != nil {
				return "error: " + err.Error()
			}
			return planText(p)
		})
	})
}

func sceneText(t *testing.T, s *view.Scene) string {
	s.Findings = s.CheckHealth(nil, s.At)
	lines := []string{s.Verdict().Word}
	for _, n := range s.Notices() {
		lines = append(lines, strings.TrimSpace("notice: "+n.Word+" "+n.Detail))
	}
	for _, v := range s.Services {
		line := v.ID + " " + v.Word
		for _, c := range v.Cells {
			line += " | " + cmp.Or(c.Word, "-")
		}
		lines = append(lines, line)
	}
	for _, v := range append(s.Down(), s.Waiting()...) {
		a, err := explain.Explain(sched.Input{CIB: s.Decidable(), Now: s.At}, v.Question(""))
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range s.Why(a).Causes {
			lines = append(lines, "why "+v.ID+": "+c.Text)
		}
		for _, r := range s.Why(a).Remedies {
			lines = append(lines, strings.TrimSpace("do: "+r.Label+": "+r.Effect+" "+r.Off))
		}
	}
	return strings.Join(lines, "\n")
}

func planText(p *Plan) string {
	lines := []string{fmt.Sprintf("%s (steps %d, timer %v)", p.Title, len(p.Steps), p.Timer)}
	add := func(prefix string, texts ...string) {
		for _, text := range texts {
			if text != "" {
				lines = append(lines, prefix+text)
			}
		}
	}
	for _, r := range p.Rows {
		add(r.Name+": ", strings.TrimSuffix(strings.Join(append(r.Lines(), r.Outage), "; "), "; "))
	}
	add("afterwards: ", p.Afterwards...)
	add("warning: ", p.Warnings...)
	add("", p.Diff...)
	add("type: ", p.Confirm)
	add("off: ", p.Off)
	return strings.Join(lines, "\n")
}

var thirdPartyCIBs = flag.String("cibs", "../../pengine/explain/testdata/*.xml", "a glob `pattern` for the CIBs to display")

// TestThirdPartyCIBsCauseNoPanic builds page content and plans from CIBs that the console did
// not write, and checks that nothing panics.
func TestThirdPartyCIBsCauseNoPanic(t *testing.T) {
	inputs, _ := filepath.Glob(*thirdPartyCIBs)
	shown := 0
	for _, file := range inputs {
		text, _ := os.ReadFile(file)
		root, err := document.Parse(text)
		if err != nil || root.Tag != "cib" || len(text) > 200_000 {
			continue
		}
		shown++
		t.Run(filepath.Base(file), func(t *testing.T) {
			s := consoletest.Scene(t, root, "")
			s.Verdict()
			s.Notices()
			s.Constraints(nil)
			if len(s.Services) == 0 || len(s.Nodes) == 0 {
				return
			}
			in := Input{Scene: s, Now: s.At, Describe: consoletest.Describe, Hurried: func() error { return context.Canceled }}
			v, node := s.Services[0], s.Nodes[0].Name
			for _, do := range []string{"move", "delete", "drill", "whatif"} {
				Make(in, url.Values{"do": {do}, "id": {v.ID}, "node": {node}, "e": {"fails:" + v.Parts()[0].ID}})
			}
			// Submitting the text unchanged must not change anything.
			f, _ := form.Open(form.Source{Picture: s.Picture}, url.Values{"form": {"text"}})
			if p, err := Make(in, url.Values{"do": {"form"}, "form": {"text"}, "text": {f.Fields()[0].Value + " "}}); err == nil && len(p.Steps) > 0 {
				t.Error(p.XML)
			}
		})
	}
	if shown == 0 {
		t.Error("no input files were found")
	}
}
