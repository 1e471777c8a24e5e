// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package mutants

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/pacemaker/simulate"
	"github.com/quorate/quorate/test/conformance/mutate"
	"github.com/quorate/quorate/test/conformance/view"
)

// A crmSimulate is a function that runs one implementation of crm_simulate and returns its exit code. The code is
// negative after a crash.
type crmSimulate func(args []string, out *bytes.Buffer) int

// A comparison searches for cluster states on which our crm_simulate and Pacemaker's give
// different results.
type comparison struct {
	real, ours crmSimulate
	keep, tmp  string
	bases      []*base
	maxChanges int // maximum number of changes to one state
	rounds     int // number of rounds; each round modifies the state that the previous round produced

	mu      sync.Mutex // guards the following fields
	tried   int        // number of states that both programs accepted
	equal   int        // number of states with equal decisions and graphs
	all     int        // number of states with completely equal output
	refused int
	lenient int // number of states that only Pacemaker rejected
	crashed int
	varying int
	excused int // number of states with different decisions that deliberateDifference explains
	differ  map[string]int
	lines   []string
}

// A trial is one cluster state on which both our crm_simulate and Pacemaker's are run.
type trial struct {
	*base

	h      *comparison
	seed   uint64
	round  int
	start  []byte // the state before it is modified
	worker int
}

func (t *trial) String() string {
	return fmt.Sprintf("seed %d of %s, round %d", t.seed, t.Name, t.round)
}

// mutatedState returns the modified cluster state and the list of changes. An optional mask
// selects which of the changes are applied.
func (t *trial) mutatedState(keep []bool) (*etree.Element, []mutate.Change) {
	root, err := document.Parse(t.start)
	if err != nil {
		panic(err) // cannot happen: the text has been parsed before, or Pacemaker wrote it
	}
	return root, mutate.Mutate(root, t.seed+uint64(t.round)<<roundBits, t.h.maxChanges, t.now, keep) //nolint:gosec // the round number is small
}

// roundBits is used to derive a separate seed for each round. The round number is shifted left by
// this many bits and combined with the original seed.
const roundBits = 40

// runSeed compares the two programs on the states generated from one seed. Each round starts from
// the result of the previous round.
func (h *comparison) runSeed(seed uint64, worker int) {
	b := h.bases[seed%uint64(len(h.bases))]
	start := b.text
	for round := range h.rounds {
		t := &trial{base: b, h: h, seed: seed, round: round, start: start, worker: worker}
		start = t.run()
		if start == nil {
			return
		}
	}
}

// run compares both implementations of crm_simulate. It returns the cluster state after Pacemaker's transition, or
// nil if Pacemaker did not produce a state.
func (t *trial) run() []byte {
	h := t.h
	root, changes := t.mutatedState(nil)
	want, got, wrong := t.compare(root)
	if len(wrong) > 0 && len(differences(want, t.runReal(root))) > 0 {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.varying++
		return nil
	}
	h.count(t, root, changes, want, got, wrong)
	if len(wrong) > 0 {
		t.shrink(changes, want, got, wrong)
	}
	return want.end
}

// count adds the result of one trial to the statistics.
func (h *comparison) count(t *trial, root *etree.Element, changes []mutate.Change, want, got outcome, wrong []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case want.code == codeInvalid:
		h.refused++
		if got.code != codeInvalid {
			h.lenient++
			h.lines = append(h.lines, fmt.Sprintf("rejected only by Pacemaker: %v: %v\n", t, changes))
		}
	case want.crashed():
		h.crashed++
		h.lines = append(h.lines, fmt.Sprintf("crashed: %v: %v\n", t, changes))
		h.save(t.name("crash-", ".xml"), document.Format(root))
	case differInDecisions(wrong) && deliberateDifference(root) != "":
		h.excused++
		h.lines = append(h.lines, fmt.Sprintf("deliberate: %v: %s\n", t, deliberateDifference(root)))
	default:
		h.tried++
		for _, k := range wrong {
			h.differ[k]++
		}
		if len(wrong) == 0 {
			h.all++
		}
		if !differInDecisions(wrong) {
			h.equal++
		}
	}
}

// differInDecisions reports whether the outputs that differ include the exit code, the decisions or the graph.
func differInDecisions(wrong []string) bool {
	return slices.ContainsFunc(wrong, func(k string) bool { return k != "summary" && k != "scores" })
}

// codeInvalid is Pacemaker's exit code for a CIB that fails schema validation.
const codeInvalid = 78

// An outcome is the result of running one program on a state.
type outcome struct {
	code  int
	parts map[string][]string
	text  string
	end   []byte // the state after the transition
}

func (o *outcome) crashed() bool { return o.code < 0 || o.code >= 128 }

// compare runs both programs and returns the outputs that differ. It reports no differences if Pacemaker rejects
// the state or crashes.
func (t *trial) compare(root *etree.Element) (want, got outcome, wrong []string) {
	want = t.runReal(root)
	if want.crashed() {
		return want, got, nil
	}
	got = t.runProgram(t.h.ours, root)
	if want.code == codeInvalid {
		return want, got, nil
	}
	return want, got, differences(want, got)
}

func differences(want, got outcome) []string {
	var out []string
	for _, k := range outputKinds {
		if !slices.Equal(want.parts[k], got.parts[k]) {
			out = append(out, k)
		}
	}
	return out
}

func (t *trial) runReal(root *etree.Element) outcome {
	o := t.runProgram(t.h.real, root)
	o.parts["exp"] = capPriorities(o.parts["exp"])
	return o
}

// runProgram runs one program on a state.
func (t *trial) runProgram(p crmSimulate, root *etree.Element) outcome {
	file := func(ext string) string { return filepath.Join(t.h.tmp, strconv.Itoa(t.worker)+ext) }
	for _, ext := range []string{".dot", ".exp", ".end"} {
		_ = os.Remove(file(ext))
	}
	if err := os.WriteFile(file(".xml"), document.Format(root), 0o600); err != nil {
		panic(err)
	}
	args := []string{"-x", file(".xml"), "-S", "-s", "-D", file(".dot"), "-G", file(".exp"), "-O", file(".end")}
	if t.date != "" {
		args = append(args, "-t", t.date)
	}
	var out bytes.Buffer
	code := p(args, &out)
	if strings.Contains(out.String(), fatalAssertion) {
		code = -1
	}
	dot, _ := os.ReadFile(file(".dot"))
	exp, _ := os.ReadFile(file(".exp"))
	end, _ := os.ReadFile(file(".end"))
	summary, scores := view.Split(out.String())
	return outcome{code: code, text: out.String(), end: end, parts: map[string][]string{
		"code": {strconv.Itoa(code)}, "decisions": view.Decisions(summary), "summary": view.Squeeze(summary),
		"dot": view.Set(string(dot)), "exp": view.Graph(string(exp)), "scores": view.Scores(scores),
	}}
}

// externalProgram returns a crmSimulate that runs the executable at path.
func externalProgram(path string) crmSimulate {
	return func(args []string, out *bytes.Buffer) int {
		ctx, cancel := context.WithTimeout(context.Background(), runLimit)
		defer cancel()
		cmd := exec.CommandContext(ctx, path, args...)
		cmd.Env = append(os.Environ(), "TZ=UTC", "LC_ALL=C", "LANGUAGE=C")
		cmd.Stdout, cmd.Stderr = out, out
		err := cmd.Run()
		if exit, ok := errors.AsType[*exec.ExitError](err); ok {
			return exit.ExitCode()
		} else if err != nil {
			return -1
		}
		return 0
	}
}

// runOurs runs our crm_simulate in this process.
func runOurs(args []string, out *bytes.Buffer) (code int) {
	defer func() {
		if p := recover(); p != nil {
			fmt.Fprintf(out, "panic: %v\n%s", p, debug.Stack())
			code = -1
		}
	}()
	stdio := &cli.IO{Stdin: strings.NewReader(""), Stdout: out, Stderr: out, Env: func(string) string { return "" }, Tool: "crm_simulate"}
	return simulate.Tools()[0].Run(context.Background(), stdio, args)
}

// shrink minimizes a case in which the two programs disagree. It removes every change that
// is not needed for the disagreement, and saves the resulting cluster state.
func (t *trial) shrink(changes []mutate.Change, want, got outcome, wrong []string) {
	keep := slices.Repeat([]bool{true}, t.h.maxChanges)
	for i := range keep {
		keep[i] = false
		root, less := t.mutatedState(keep)
		if len(less) == len(changes) {
			continue
		}
		w, g, d := t.compare(root)
		if len(d) == 0 {
			keep[i] = true
			continue
		}
		changes, want, got, wrong = less, w, g, d
	}
	root, _ := t.mutatedState(keep)
	var b bytes.Buffer
	fmt.Fprintf(&b, "%v: %s\n", t, strings.Join(wrong, " "))
	for _, c := range changes {
		fmt.Fprintf(&b, "  change: %s\n", c)
	}
	head := b.String()
	for _, k := range wrong {
		fmt.Fprintf(&b, "  %s\n    %s\n", k, strings.Join(view.Diff(want.parts[k], got.parts[k], diffLines), "\n    "))
	}
	t.h.mu.Lock()
	defer t.h.mu.Unlock()
	t.h.lines = append(t.h.lines, head)
	t.h.save(t.name("", ".xml"), document.Format(root))
	t.h.save(t.name("", ".txt"), b.Bytes())
	t.h.save(t.name("", ".want"), []byte(want.text))
	t.h.save(t.name("", ".got"), []byte(got.text))
}

func (t *trial) name(prefix, ext string) string {
	if t.round > 0 {
		return fmt.Sprintf("%s%d-%d%s", prefix, t.seed, t.round, ext)
	}
	return fmt.Sprintf("%s%d%s", prefix, t.seed, ext)
}

// save writes a file to the QUORATE_KEEP directory, if one is set.
func (h *comparison) save(name string, data []byte) {
	if h.keep == "" {
		return
	}
	if err := os.WriteFile(filepath.Join(h.keep, name), data, 0o600); err != nil {
		panic(err)
	}
}
