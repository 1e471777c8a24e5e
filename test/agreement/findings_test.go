// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package agreement

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
)

var verifyLine = regexp.MustCompile(`(?m)^\(\w+\) \t\w+: (?:line \d+: )?(.*)$`)

// verify returns the findings that crm_verify prints for the changed configuration.
func (c cluster) verify() []string {
	_, stderr, _ := c.run(c.after, "", "crm_verify", "-V", "-x", c.file(document.Format(c.after)))
	var texts []string
	for _, m := range verifyLine.FindAllStringSubmatch(stderr, -1) {
		texts = append(texts, m[1])
	}
	return sorted(texts)
}

func sorted(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

func TestVerifyShellAndConsoleReportTheSameFindings(t *testing.T) {
	const add = "primitive new ocf:test:service "
	tree := installAgents(t)
	for name, c := range map[string]struct {
		change, want string
		blocks       bool // the shell refuses to commit
	}{
		"no mistake":           {change: add + "op monitor interval=10s"},
		"operation":            {change: add + "op monitr interval=10s", want: `"monitr" is not an operation; did you mean monitor?`},
		"interval":             {change: add + "op monitor intervall=10s", want: `did you mean "interval"?`},
		"timeout":              {change: add + "op monitor interval=10s timeut=5s", want: `did you mean "timeout"?`},
		"short timeout":        {change: add + "op start timeout=1s", want: "smaller than the advised 20s"},
		"meta attribute":       {change: add + "meta migration-treshold=3", want: `did you mean "migration-threshold"?`},
		"parameter among meta": {change: add + "meta config=/etc/x", want: "it is a parameter of the agent"},
		"meta among params":    {change: add + "params target-role=Stopped", want: "it is a meta attribute", blocks: true},
		"parameter":            {change: add + "params prot=3", want: "did you mean port?", blocks: true},
		"duplicate resource":   {change: add + "params port=1", want: "new has the same port as db"},
		"agent":                {change: "primitive new ocf:test:servise", want: "Did you mean ocf:test:service?", blocks: true},
		"fence agent":          {change: "primitive new stonith:fence_absent_device", want: "the package fence-agents", blocks: true},
		"node in a location":   {change: "location l web 50: nod2", want: "there is no node named nod2"},
		"node in a rule":       {change: "location l web rule -inf: #uname ne nod2", want: "there is no node named nod2"},
		"node in a level":      {change: "fencing_topology nod2: power", want: "nod2, which is not a node"},
		"node in a host list":  {change: "primitive new stonith:fence_test pcmk_host_list=nod2", want: "nod2, which is not a node"},
		"option in defaults":   {change: "rsc_defaults no-quorum-policy=stop", want: "it is a cluster option"},
		"default in options":   {change: "property resource-stickiness=100", want: "it is a meta attribute"},
		"cyclic order":         {change: "order back Mandatory: web db", want: "db-then-web"},
		"no fencing":           {change: "property stonith-enabled=false", want: "without fencing"},
		"alert":                {change: `alert mail "/nonexistent/alert.sh"`, want: "/nonexistent/alert.sh does not exist"},
	} {
		t.Run(name, func(t *testing.T) {
			cl := newCluster(t, tree, healthy, c.change)
			want := cl.verify()
			if !strings.Contains(strings.Join(want, "\n"), c.want) || c.want == "" && len(want) > 0 {
				t.Errorf("crm_verify reports %q, want %q", want, c.want)
			}
			// The changed configuration has no other findings, so all of them are new.
			r, text := cl.commit("")
			var shell []string
			for _, f := range r.Findings {
				shell = append(shell, f.Text)
				if !strings.Contains(text, f.Text) {
					t.Errorf("the shell's text lacks %q:\n%s", f.Text, text)
				}
			}
			if diff := cmp.Diff(want, sorted(shell)); diff != "" {
				t.Errorf("-crm_verify +shell:\n%s", diff)
			}
			if r.Committed == c.blocks {
				t.Errorf("committed is %v:\n%s", r.Committed, text)
			}
			if diff := cmp.Diff(want, sorted(planSection(cl.plan(), "Warnings"))); diff != "" {
				t.Errorf("-crm_verify +console:\n%s", diff)
			}
		})
	}
}

func TestShellNamesTheLineOfALoadedMistake(t *testing.T) {
	c := newCluster(t, installAgents(t), healthy, "# a comment\nprimitive a ocf:test:service\nprimitive b ocf:test:service op monitr")
	if _, text := c.commit("--dry-run"); !strings.Contains(text, `WARNING: line 3: b: "monitr" is not an operation`) {
		t.Errorf("the shell printed:\n%s", text)
	}
}
