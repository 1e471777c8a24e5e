// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A suite is a set of tests that the full tier runs and times together. It can be a shard of a rule's tests.
type suite struct {
	name    string
	tests   []test
	flags   []string
	repeats bool
}

func isWithin(dir, parent string) bool { return dir == parent || strings.HasPrefix(dir, parent+"/") }

func (r rule) matches(t test) bool {
	inDir := func(dir string) bool { return isWithin(t.pkg.relativeDir(), dir) }
	isUsed := func(name string) bool { return t.uses[name] }
	return (r.dirs == nil || slices.ContainsFunc(r.dirs, inDir)) &&
		(r.uses == nil || slices.ContainsFunc(r.uses, isUsed)) &&
		(r.tests == "" || regexp.MustCompile(r.tests).MatchString(t.name))
}

// defaultRule returns the rule for a test that no rule of the table matches.
func defaultRule(t test) rule {
	if rest, ok := strings.CutPrefix(t.pkg.relativeDir(), "test/"); ok {
		name, _, _ := strings.Cut(rest, "/")
		return rule{name: name, shardSize: defaultShardSize}
	}
	return rule{name: unitSuite}
}

func (e exception) matches(t test) bool { return e.dir == t.pkg.relativeDir() && e.test == t.name }

// planSuites assigns the tests to suites. Apart from the exceptions, each test belongs to exactly one rule that does
// not repeat tests.
func planSuites(table []rule, exceptions []exception, tests []test) []suite {
	all := slices.Clone(table)
	members := map[string][]test{}
	for _, t := range tests {
		if slices.ContainsFunc(exceptions, func(e exception) bool { return e.matches(t) }) {
			continue
		}
		assigned := false
		for _, r := range table {
			if (r.repeats || !assigned) && r.matches(t) {
				members[r.name] = append(members[r.name], t)
				assigned = assigned || !r.repeats
			}
		}
		if assigned {
			continue
		}
		r := defaultRule(t)
		members[r.name] = append(members[r.name], t)
		if !slices.ContainsFunc(all, func(known rule) bool { return known.name == r.name }) {
			all = append(all, r)
		}
	}
	var suites []suite
	for _, r := range all {
		if len(members[r.name]) > 0 {
			suites = append(suites, r.shards(members[r.name])...)
		}
	}
	return suites
}

// shards divides the rule's tests. It deals them out in turn, because neighboring tests take similar times.
func (r rule) shards(tests []test) []suite {
	count := max(1, len(r.parts))
	if r.shardSize > 0 {
		count = (len(tests) + r.shardSize - 1) / r.shardSize
	}
	shards := make([]suite, count)
	for i := range shards {
		s := suite{name: r.name, flags: r.flags, repeats: r.repeats}
		if count > 1 {
			s.name = fmt.Sprintf("%s-%d", r.name, i+1)
		}
		if r.parts != nil {
			s.tests, s.flags = tests, slices.Concat(r.flags, r.parts[i])
		} else {
			for k := i; k < len(tests); k += count {
				s.tests = append(s.tests, tests[k])
			}
		}
		shards[i] = s
	}
	return shards
}

// selectSuites returns the suites that the names select, or all suites if there are no names.
func selectSuites(all []suite, names []string) ([]suite, error) {
	if len(names) == 0 {
		return all, nil
	}
	var selected []suite
	for _, name := range names {
		before := len(selected)
		for _, s := range all {
			if s.name == name || strings.HasPrefix(s.name, name+"-") {
				selected = append(selected, s)
			}
		}
		if len(selected) == before {
			return nil, fmt.Errorf("there is no suite %q; \"make suites\" lists the suites", name)
		}
	}
	return selected, nil
}

// commands returns the arguments of the "go test" commands that run the suite. The packages that the suite contains
// completely share one command. testCounts holds the number of tests in each package.
func (s suite) commands(testCounts map[*testPackage]int) [][]string {
	var order []*testPackage
	names := map[*testPackage][]string{}
	for _, t := range s.tests {
		if names[t.pkg] == nil {
			order = append(order, t.pkg)
		}
		names[t.pkg] = append(names[t.pkg], t.name)
	}
	var whole []string
	var commands [][]string
	for _, p := range order {
		if len(names[p]) == testCounts[p] {
			whole = append(whole, p.ImportPath)
			continue
		}
		selection := []string{p.ImportPath, "-run=^(" + strings.Join(names[p], "|") + ")$"}
		commands = append(commands, slices.Concat(selection, s.flags))
	}
	if whole == nil {
		return commands
	}
	if s.name != unitSuite {
		// Tests with real daemons must not compete with another package for the processors.
		whole = append(whole, "-p=1")
	}
	return append(commands, slices.Concat(whole, s.flags))
}

// slowestPackages begin first in the quick tier, so that no core is idle while they finish.
var slowestPackages = []string{stackDir, "crmd/core", "messaging/engine"}

// quickCommands returns the arguments of the "go test" commands of the quick tier. Unit tests and simulations come
// first. The tests that start real daemons follow, one package at a time. They bypass Go's test cache, because the
// cache does not notice changes to the programs that those tests build.
func quickCommands(packages []*testPackage) [][]string {
	var slowest, unit, rings, daemons []string
	for _, p := range packages {
		switch dir := p.relativeDir(); {
		case slices.Contains(slowestPackages, dir):
			slowest = append(slowest, p.ImportPath)
		case dir == "test/sim":
			rings = append(rings, p.ImportPath)
		case isWithin(dir, "test/e2e") || dir == "test/faults":
			daemons = append(daemons, p.ImportPath)
		default:
			unit = append(unit, p.ImportPath)
		}
	}
	var commands [][]string
	add := func(packages []string, flags ...string) {
		if len(packages) > 0 {
			commands = append(commands, append(packages, flags...))
		}
	}
	add(slices.Concat(slowest, unit))
	add(rings, "-short")
	add(daemons, "-count=1", "-p=1")
	return commands
}
