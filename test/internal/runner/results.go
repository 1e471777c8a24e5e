// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// An event is a line of the output of "go test -json".
type event struct {
	Action     string
	Package    string
	Test       string
	Output     string
	OutputType string
	Elapsed    float64 // in seconds
}

// A testKey identifies a test or subtest. An empty name stands for the package itself.
type testKey struct{ pkg, name string }

func (k testKey) parent() testKey {
	return testKey{k.pkg, k.name[:max(0, strings.LastIndexByte(k.name, '/'))]}
}

// A runningTest holds what is known about a test or package that has not ended yet.
type runningTest struct {
	output        strings.Builder
	lastMessage   string // the first line of the last message that the test logged
	hasSubtests   bool
	subtestFailed bool
}

// A problem is a test that failed or was skipped. A failure has a reason only if its output does not explain it.
type problem struct {
	testKey
	reason string
}

// A tally holds the results of tests.
type tally struct {
	passed   int
	failed   []problem
	skipped  []problem
	packages int // the number of packages whose tests ran
	cached   int // how many of those packages had their results in Go's test cache
}

func (t *tally) add(other tally) {
	t.passed += other.passed
	t.failed = append(t.failed, other.failed...)
	t.skipped = append(t.skipped, other.skipped...)
	t.packages += other.packages
	t.cached += other.cached
}

// A collector tallies the events of "go test -json", and prints failures as they happen.
type collector struct {
	tally
	out       io.Writer // receives a line for each package, and the output of failed tests
	log       io.Writer // receives all output, as "go test -v" would print it
	skipFails bool      // whether a skipped test counts as failed
	running   map[testKey]*runningTest
	ended     map[testKey]bool
}

func newCollector(out, log io.Writer, skipFails bool) *collector {
	return &collector{out: out, log: log, skipFails: skipFails, running: map[testKey]*runningTest{}, ended: map[testKey]bool{}}
}

// readLine processes one line of output. A line that is not an event is printed as it is.
func (c *collector) readLine(line []byte) {
	var e event
	if err := json.Unmarshal(line, &e); err != nil {
		e = event{Action: "build-output", Output: string(line)}
	}
	fmt.Fprint(c.log, e.Output)
	key := testKey{e.Package, e.Test}
	switch e.Action {
	case "build-output":
		fmt.Fprint(c.out, e.Output)
	case "start", "run":
		c.running[key] = &runningTest{}
	case "output":
		c.recordOutput(key, e)
	case "pass", "fail", "skip":
		if e.Test == "" {
			c.endPackage(key, e.Action)
		} else {
			c.endTest(key, e)
		}
	}
}

// owner returns the running test with the key, or else its nearest running ancestor. The name of a subtest can contain
// a slash, so the key's parent need not be a test.
func (c *collector) owner(key testKey) *runningTest {
	for c.running[key] == nil && key.name != "" {
		key = key.parent()
	}
	if c.running[key] == nil {
		c.running[key] = &runningTest{}
	}
	return c.running[key]
}

// logPrefix matches the position that the testing package prints before a message.
var logPrefix = regexp.MustCompile(`^ {4}\S+\.go:\d+: `)

func (c *collector) recordOutput(key testKey, e event) {
	if e.OutputType == "frame" && e.Test != "" {
		return
	}
	t := c.owner(key)
	t.output.WriteString(e.Output)
	if prefix := logPrefix.FindString(e.Output); prefix != "" {
		t.lastMessage = strings.TrimSpace(e.Output[len(prefix):])
	}
}

func (c *collector) endTest(key testKey, e event) {
	t := cmp.Or(c.running[key], &runningTest{})
	delete(c.running, key)
	c.ended[key] = true
	parent := c.owner(key.parent())
	parent.hasSubtests = true
	reason := cmp.Or(t.lastMessage, "the test gave no reason")
	switch {
	case e.Action == "fail":
		parent.subtestFailed = true
		if !t.subtestFailed || t.output.Len() > 0 {
			fmt.Fprintf(c.out, "--- FAIL: %s (%.2fs) in %s\n%s", key.name, e.Elapsed, key.pkg, &t.output)
		}
		if !t.subtestFailed {
			c.failed = append(c.failed, problem{testKey: key})
		}
	case e.Action == "skip" && c.skipFails:
		fmt.Fprintf(c.out, "--- FAIL: %s in %s was skipped: %s\n", key.name, key.pkg, reason)
		c.failed = append(c.failed, problem{key, "skipped: " + reason})
	case e.Action == "skip":
		c.skipped = append(c.skipped, problem{key, reason})
	case !t.hasSubtests:
		c.passed++
	}
}

func (c *collector) endPackage(key testKey, action string) {
	c.endUnfinished(key.pkg)
	p := c.owner(key)
	delete(c.running, key)
	output := p.output.String()
	switch action {
	case "skip": // The package has no test files.
		return
	case "fail":
		fmt.Fprint(c.out, output)
		if !p.subtestFailed {
			c.failed = append(c.failed, problem{key, "the package failed outside its tests"})
		}
	case "pass":
		verdict := output[strings.LastIndexByte(strings.TrimSuffix(output, "\n"), '\n')+1:]
		fmt.Fprint(c.out, verdict)
		if strings.Contains(verdict, "(cached)") {
			c.cached++
		}
	}
	c.packages++
}

// endUnfinished fails the package's tests that have no result, for example after a timeout or a crash.
func (c *collector) endUnfinished(pkg string) {
	keys := slices.SortedFunc(maps.Keys(c.running), func(a, b testKey) int { return cmp.Compare(b.name, a.name) })
	for _, key := range keys { // A subtest comes before its parent.
		if key.pkg != pkg || key.name == "" {
			continue
		}
		t := c.running[key]
		delete(c.running, key)
		c.ended[key] = true
		c.owner(key.parent()).subtestFailed = true
		if t.output.Len() > 0 {
			fmt.Fprintf(c.out, "--- FAIL: %s (unfinished) in %s\n%s", key.name, key.pkg, &t.output)
		}
		if !t.subtestFailed {
			c.failed = append(c.failed, problem{key, "did not finish"})
		}
	}
}

// endCommand records the end of "go test". If the command failed although no test did, that counts as a failure.
// failedBefore is the number of failures before the command began.
func (c *collector) endCommand(err error, failedBefore int) {
	for _, key := range slices.Collect(maps.Keys(c.running)) {
		if key.name == "" {
			c.endPackage(key, "fail")
		}
	}
	if err != nil && len(c.failed) == failedBefore {
		c.failed = append(c.failed, problem{testKey{pkg: "go test"}, err.Error()})
	}
}

// requireResults fails each of the tests that has not reported a result.
func (c *collector) requireResults(tests []test) {
	for _, t := range tests {
		if !c.ended[t.key()] {
			c.failed = append(c.failed, problem{t.key(), "did not run"})
		}
	}
}
