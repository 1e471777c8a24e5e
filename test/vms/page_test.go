// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vms

import (
	"os"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/test/internal/vm"
)

// A step is a command from the manual, with the comments that follow it. docs/README.md describes the notation.
type step struct {
	section string // the heading above the command, or "" before the first heading
	where   string // a node's name, "all", or "" for any node
	script  string
}

// comments returns the rest of each comment line that starts with the marker.
func (s step) comments(marker string) (list []string) {
	for line := range strings.Lines(s.script) {
		if rest, ok := strings.CutPrefix(line, "# "+marker+" "); ok {
			list = append(list, strings.TrimSpace(rest))
		}
	}
	return list
}

func parseSteps(text string) (steps []step) {
	var section string
	var inBlock, inCommand bool
	for line := range strings.Lines(text) {
		prompt, command, _ := strings.Cut(line, "# ")
		user, where, _ := strings.Cut(prompt, "@")
		switch {
		case strings.HasPrefix(line, "```"):
			inBlock, inCommand = !inBlock, false
		case !inBlock && prompt == "#":
			section = strings.TrimSpace(command)
		case inBlock && user == "root":
			steps, inCommand = append(steps, step{section, where, command}), true
		case inCommand:
			steps[len(steps)-1].script += line
		}
	}
	return steps
}

// Each recipe writes its configuration to a file, which it then loads. An emulated processor on a busy host needs about
// 10 s for one run of an agent, so the drills lengthen that file's timeouts and monitor intervals first.
const (
	loadCommand = "crm -w configure load update"
	relaxTimes  = `sed -Ei 's/timeout=[0-9]+s/timeout=240s/g; s/interval=([0-9]+)s/interval=\10s/g' *.crm && `
)

// A page holds the steps of a page of the manual that have not run yet.
type page struct {
	d     *drill
	steps []step
}

// openPage reads a page of the manual. The optional arguments are pairs of old and new strings to replace in it.
func (d *drill) openPage(name string, swaps ...string) *page {
	d.t.Helper()
	text, err := os.ReadFile("../../docs/operations/" + name + ".md")
	if err != nil {
		d.t.Fatal(err)
	}
	swaps = append(swaps, loadCommand, relaxTimes+loadCommand)
	p := &page{d, parseSteps(strings.NewReplacer(swaps...).Replace(string(text)))}
	d.t.Cleanup(func() {
		if len(p.steps) > 0 && !d.t.Failed() {
			d.t.Errorf("the drill did not run the section %q of %s", p.steps[0].section, name)
		}
	})
	return p
}

// run runs the next section of the page, which must have the given heading.
func (p *page) run(section string) {
	p.d.t.Helper()
	if len(p.steps) == 0 || p.steps[0].section != section {
		p.d.t.Fatalf("the page's next commands are not in the section %q", section)
	}
	for len(p.steps) > 0 && p.steps[0].section == section {
		p.d.runStep(p.steps[0])
		p.steps = p.steps[1:]
	}
}

func (d *drill) runStep(s step) {
	d.t.Helper()
	nodes := d.running()
	if s.where == "" {
		nodes = nodes[:1]
	} else if s.where != "all" {
		nodes = []*vm.Node{d.named(s.where)}
	}
	soon := s.comments("soon shows:")
	check := func() error {
		var g errgroup.Group
		for _, n := range nodes {
			g.Go(func() error { return d.shows(n, s.script, append(s.comments("shows:"), soon...)...) })
		}
		return g.Wait()
	}
	if len(soon) > 0 {
		d.until(check)
	} else if err := check(); err != nil {
		d.t.Fatal(err)
	}
	firstLine, _, _ := strings.Cut(s.script, "\n")
	d.logf("ran %s", firstLine)
	for _, action := range s.comments("now") {
		switch verb, name, _ := strings.Cut(action, " of "); verb {
		case "cut the power":
			d.named(name).CutPower()
		case "restore the power":
			d.powerOn(d.named(name))
		default:
			d.t.Fatalf("the lab cannot perform the step %q", action)
		}
	}
}

func (d *drill) named(name string) *vm.Node {
	d.t.Helper()
	n := d.Node(name)
	if n == nil {
		d.t.Fatalf("the page mentions %q, which is not a node", name)
	}
	return n
}
