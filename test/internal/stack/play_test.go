// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A variant is a scenario together with extra CIB settings, such as meta-attributes, that the
// scenario language cannot express.
type variant struct {
	text string
	meta [][3]string               // the ID of the attribute set, the name and the value
	edit func(root *etree.Element) // changes the initial CIB, unless it is nil
}

// play runs the scenario with the given seed for its random delays. It returns the trace and the
// failure, if any.
func (v variant) play(t *testing.T, timing int) (string, *Failure) {
	t.Helper()
	s := parse(t, strings.Replace(v.text, "cluster", fmt.Sprint("cluster timing=", timing), 1))
	var trace bytes.Buffer
	w := newWorld(s, &trace)
	for _, m := range v.meta {
		set := document.ByID(w.nodes[0].disk.stored, "meta_attributes", m[0])
		document.Add(set, "nvpair", "id", m[0]+"-"+m[1], "name", m[1], "value", m[2])
	}
	if v.edit != nil {
		v.edit(w.nodes[0].disk.stored)
	}
	failure := w.run()
	return trace.String(), failure
}

func (v variant) without(part string) variant {
	v.text = strings.Replace(v.text, part, "", 1)
	return v
}

// keepsGuarantees runs two scenarios, and checks that neither violates a guarantee. The scenario "faulty" is designed
// to provoke a bug, and "control" is a similar scenario that lacks the trigger for the bug. Each scenario runs with
// several seeds for its random delays, because the timing decides whether a failing agent does its work before it
// fails. If check is not nil, it examines the trace of each run.
func keepsGuarantees(t *testing.T, control, faulty variant, check func(trace string) string) {
	t.Helper()
	for name, v := range sampleMap(map[string]variant{"control": control, "scenario": faulty}) {
		t.Run(name, func(t *testing.T) {
			for _, timing := range sample([]int{0, 7}) {
				trace, failure := v.play(t, timing)
				if failure != nil {
					t.Errorf("timing %d: %v", timing, failure)
				} else if check != nil && check(trace) != "" {
					t.Errorf("timing %d: %s", timing, check(trace))
				}
			}
		})
	}
}

// playDCScenario runs a scenario and fails the test if a guarantee is violated. It returns the part of
// the trace that begins with the first step.
func playDCScenario(t *testing.T, text string) string {
	t.Helper()
	s := parse(t, text)
	var trace strings.Builder
	if f := Run(s, &trace); f != nil {
		t.Fatal(f)
	}
	all := trace.String()
	return all[strings.LastIndex(all[:strings.Index(all, "STEP")], "\n")+1:]
}

// firstTraceTime returns the time, in seconds, of the first line of a trace that contains the text.
func firstTraceTime(t *testing.T, trace, text string) float64 {
	t.Helper()
	for line := range strings.Lines(trace) {
		if strings.Contains(line, text) {
			at, err := strconv.ParseFloat(strings.Fields(line)[0], 64)
			if err != nil {
				t.Fatal(err)
			}
			return at
		}
	}
	t.Fatalf("the trace has no line with %q", text)
	return 0
}

// secondsBetween returns the time from the first line of a trace that contains "from" to the next one that contains
// "to". It returns -1 if there are no such lines.
func secondsBetween(trace, from, to string) float64 {
	began := -1.0
	for line := range strings.Lines(trace) {
		stamp, _, _ := strings.Cut(strings.TrimSpace(line), " ")
		at, _ := strconv.ParseFloat(stamp, 64)
		if began < 0 && strings.Contains(line, from) {
			began = at
		} else if began >= 0 && strings.Contains(line, to) {
			return at - began
		}
	}
	return -1
}

// fencingLines returns the lines of a trace that concern a fencing.
func fencingLines(trace string) string {
	var kept strings.Builder
	for line := range strings.Lines(trace) {
		for _, word := range []string{"STEP", "fence agent", "node3 boots", "goes down", "node2 crmd: Operation", "allegedly", "exits", "agent: start"} {
			if strings.Contains(line, word) {
				kept.WriteString(line)
				break
			}
		}
	}
	return kept.String()
}

func banWebFromClusterNodes(root *etree.Element) {
	for _, node := range []string{"node1", "node2"} {
		document.Add(document.Section(root, "constraints"), "rsc_location",
			"id", "web-not-on-"+node, "rsc", "web", "node", node, "score", "-INFINITY")
	}
}

// playEdited applies an edit to a scenario's initial CIB, and then runs the scenario. It returns the trace and the
// failure, if any.
func playEdited(t *testing.T, text string, edit func(*etree.Element)) (string, *Failure) {
	t.Helper()
	s := parse(t, text)
	var trace bytes.Buffer
	w := newWorld(s, &trace)
	edit(w.nodes[0].disk.stored)
	failure := w.run()
	return trace.String(), failure
}

// withLocations returns an edit that adds location constraints. Each one consists of a resource, a node and a score.
func withLocations(locations ...[3]string) func(*etree.Element) {
	return func(root *etree.Element) {
		for _, l := range locations {
			document.Add(root.FindElement("//constraints"), "rsc_location", "id", l[0]+"-on-"+l[1], "rsc", l[0], "node", l[1], "score", l[2])
		}
	}
}

// followsWithin returns a check that fails unless the event follows the marker within the given number of seconds.
func followsWithin(marker, event string, limit float64) func(string) string {
	pattern := regexp.MustCompile(`(?ms)^ *([0-9.]+) [^\n]*` + marker + `.*?^ *([0-9.]+) [^\n]*` + event)
	return func(trace string) string {
		m := pattern.FindStringSubmatch(trace)
		if m == nil {
			return fmt.Sprintf("%q never followed %q", event, marker)
		}
		from, err := strconv.ParseFloat(m[1], 64)
		must(err)
		to, err := strconv.ParseFloat(m[2], 64)
		must(err)
		if to-from > limit {
			return fmt.Sprintf("%q came %.0f s after %q", event, to-from, marker)
		}
		return ""
	}
}

// stepsAndActions returns the lines of a trace that show a step of the scenario, or the beginning of a start or
// stop action.
func stepsAndActions(trace string) string {
	return strings.Join(regexp.MustCompile(`.*(STEP|agent: (start|stop)).*`).FindAllString(trace, -1), "\n")
}

func (v variant) replacing(part, with string) variant {
	v.text = strings.Replace(v.text, part, with, 1)
	return v
}

// playObserved runs a scenario. It calls prepare before the cluster starts, and observe after each event.
func playObserved(t *testing.T, text string, prepare, observe func(*world)) (string, *Failure) {
	t.Helper()
	s := parse(t, text)
	var trace bytes.Buffer
	w := newWorld(s, &trace)
	prepare(w)
	for w.begin(); w.failure == nil && !w.finished; w.advance() {
		observe(w)
	}
	for line := range strings.Lines(trace.String()) {
		if strings.Contains(line, "STEP") || strings.Contains(line, "agent") || strings.Contains(line, "result of web monitor") {
			t.Log(strings.TrimSpace(line))
		}
	}
	return trace.String(), w.failure
}

// playFor runs a scenario for a fixed time, whatever the checkers report. It returns the world and the trace.
func (v variant) playFor(t *testing.T, length time.Duration) (*world, string) {
	t.Helper()
	s := parse(t, v.text)
	var trace strings.Builder
	w := newWorld(s, &trace)
	if v.edit != nil {
		v.edit(w.nodes[0].disk.stored)
	}
	w.begin()
	for w.now < length {
		w.advance()
	}
	return w, trace.String()
}

// playUntil runs a scenario for a fixed time, and returns its trace. It calls prepare before the first event, and
// observe after each event.
func playUntil(text string, end time.Duration, prepare, observe func(*world)) string {
	s, err := Parse(text)
	must(err)
	var trace strings.Builder
	w := newWorld(s, &trace)
	prepare(w)
	for w.begin(); w.now < end; w.advance() {
		observe(w)
	}
	return trace.String()
}

// runWatched runs a scenario until the given time, and calls watch after each event. It stops at the first problem
// that watch describes, and returns that description. It disregards the simulation's own checkers.
func runWatched(t *testing.T, text string, until time.Duration, watch func(w *world) string) (*world, string) {
	t.Helper()
	s := parse(t, text)
	w := newWorld(s, io.Discard)
	w.begin()
	for w.now < until {
		w.advance()
		if problem := watch(w); problem != "" {
			return w, fmt.Sprintf("at %v, %s", w.now.Round(time.Millisecond), problem)
		}
	}
	return w, ""
}

func withLocation(rsc, role, node, score string) func(*etree.Element) {
	return func(root *etree.Element) {
		document.Add(document.Section(root, "constraints"), "rsc_location",
			"id", rsc+"-on-"+node, "rsc", rsc, "role", role, "node", node, "score", score)
	}
}

// startByHand starts a service on the machine, outside the cluster.
func (m *machine) startByHand(name string) *service {
	s := &service{name: name, spec: m.w.cfg.resource(name), size: "0", agent: "Service", started: true, forgotten: true, startedAt: m.w.now}
	m.services[name] = s
	return s
}
