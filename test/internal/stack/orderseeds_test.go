// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"cmp"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// generateOrders returns a scenario whose units (top-level resources) form a chain or a tree of ordering
// constraints. The scenario's steps interrupt slow actions of those units.
func generateOrders(seed uint64) []Line {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 31))} //nolint:gosec // a seed must be repeatable
	var x xmlText
	x.add("cluster nodes=3 timing=%d compute-time=%s\n", seed, oneOf(g, "5ms", "5ms", "2s"))
	names := []string{"a", "b", "c"}[:2+g.rng.IntN(2)]
	kinds := map[string]string{}
	var members []string
	node := func() string { return oneOf(g, "node1", "node2", "node3") }
	for i, name := range names {
		kind, count := oneOf(g, "primitive", "clone", "promotable"), oneOf(g, 1, 1, 2)
		kinds[name] = kind
		members = append(members, []string{name, name + "x"}[:count]...)
		x.add("unit name=%s kind=%s members=%d", name, kind, count)
		for _, action := range []string{"start", "stop", "promote", "demote"} {
			if kind == "promotable" || action[0] == 's' {
				x.add(" %s=%s", action, oneOf(g, "100ms", "3s", "8s"))
			}
		}
		if kind == "primitive" {
			x.add(" prefer=%s", node())
		} else {
			x.add(" %s %s %s %s", oneOf(g, "", "interleave=true"), oneOf(g, "", "", "", "ordered=true"),
				oneOf(g, "", "", "notify=1s"), oneOf(g, "", "", "max=2", "max=1"))
		}
		x.add("\n")
		if i == 0 {
			continue
		}
		first := names[g.rng.IntN(i)]
		x.add("order first=%s then=%s", first, name)
		if kinds[first] == "promotable" {
			x.add(" %s", oneOf(g, "", "first-action=promote", "first-action=promote"))
		}
		if kind == "promotable" {
			x.add(" %s", oneOf(g, "", "then-action=promote"))
		}
		if kinds[first] != "primitive" || kind == "primitive" {
			x.add(" %s", oneOf(g, "", "beside=yes"))
		}
		x.add("\n")
	}
	at := time.Duration(0)
	if seed%2 == 0 {
		x.add("%s\n", oneOf(g, "power-off for=40s node="+node(), "power-off for=40s node=host:a", "crash-service resource=a"))
		at += time.Duration(g.rng.IntN(60)) * 100 * time.Millisecond
	}
	for range 3 + g.rng.IntN(4) {
		r, length := oneOf(g, members...), oneOf(g, "2s", "6s", "15s", "30s")
		x.add("%s at=%v\n", oneOf(g,
			"set resource="+r, "set parameter=tune resource="+r, "disable resource="+r+" for="+length,
			"ban resource="+r+" node="+node()+" for="+length, "standby node="+node()+" for="+length,
			"standby node="+node()+" for="+length, "shutdown node=node3 for="+length, "kill node=dc daemon=crmd",
			"crash-service sick=1 resource="+r, "write", "refresh resource="+r,
			"fail-action resource="+r+" action=start", "write", "kill node=dc daemon=crmd"), at)
		at += time.Duration(g.rng.IntN(100)) * 100 * time.Millisecond
	}
	return orderLines(x.String())
}

// An orderPlayer plays a scenario, and returns a description of the first problem, or "" if there is none. The description
// begins with the kind of problem and a colon.
type orderPlayer func(lines []Line, trace io.Writer) string

// shrinkOrders removes the steps and arguments that are not needed to reproduce a problem.
func shrinkOrders(lines []Line, kind string, play orderPlayer) []Line {
	fails := func(c []Line) bool { return strings.HasPrefix(play(c, nil), kind+":") }
	for i := len(lines) - 1; i > 0; i-- {
		if c := slices.Delete(slices.Clone(lines), i, i+1); lines[i].Verb != "unit" && fails(c) {
			lines = c
		}
	}
	for i := range lines {
		for j := len(lines[i].Args) - 1; lines[i].Verb == "unit" && j > 1; j-- {
			c := slices.Clone(lines)
			c[i].Args = slices.Delete(slices.Clone(c[i].Args), j, j+1)
			if fails(c) {
				lines = c
			}
		}
	}
	return lines
}

func TestRandomOrderConstraintsAreRespected(t *testing.T) {
	testOrderSeeds(t, generateOrders, playOrders)
}

func testOrderSeeds(t *testing.T, generate func(seed uint64) []Line, play orderPlayer) {
	t.Helper()
	var trace io.Writer
	if *seedCount == 1 && testing.Verbose() {
		trace = os.Stdout
	}
	for i := range uint64(cmp.Or(*seedCount, 10)) { //nolint:gosec // the count is not negative
		lines := generate(*firstSeed + i)
		if problem := play(lines, trace); problem != "" {
			kind, _, _ := strings.Cut(problem, ":")
			lines = shrinkOrders(lines, kind, play)
			t.Errorf("seed %d: %s\n%v", *firstSeed+i, play(lines, nil), Scenario(lines))
		}
	}
}
