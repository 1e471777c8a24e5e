// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A suite is a set of tests that are run and timed together. It can be a shard of a rule's tests.
type suite struct {
	name         string
	tier         string
	tests        []test
	flags        []string
	needsCorpora bool
}

func isWithin(dir, parent string) bool { return dir == parent || strings.HasPrefix(dir, parent+"/") }

func (r rule) matches(t test) bool {
	inDir := func(dir string) bool { return isWithin(t.pkg.relativeDir(), dir) }
	isUsed := func(name string) bool { return t.uses[name] }
	return (r.dirs == nil || slices.ContainsFunc(r.dirs, inDir)) &&
		(r.uses == nil || slices.ContainsFunc(r.uses, isUsed)) &&
		(r.files == "" || regexp.MustCompile(r.files).MatchString(t.file)) &&
		(r.tests == "" || regexp.MustCompile(r.tests).MatchString(t.name))
}

func (e exception) matches(t test) bool { return e.dir == t.pkg.relativeDir() && e.test == t.name }

// planSuites assigns each test, apart from the exceptions, to the first rule that matches it.
func planSuites(table []rule, exceptions []exception, tests []test) []suite {
	members := map[int][]test{}
	for _, t := range tests {
		if !slices.ContainsFunc(exceptions, func(e exception) bool { return e.matches(t) }) {
			i := slices.IndexFunc(table, func(r rule) bool { return r.matches(t) })
			members[i] = append(members[i], t)
		}
	}
	var suites []suite
	for i, r := range table {
		if len(members[i]) > 0 {
			suites = append(suites, r.shards(members[i])...)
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
		s := suite{name: r.name, tier: r.tier, flags: r.flags, needsCorpora: r.needsCorpora}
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

// selectSuites returns the suites that the names select. Without names, it returns all suites for the command "list",
// and otherwise the suites of the tier that the command names.
func selectSuites(all []suite, command string, names []string) ([]suite, error) {
	if len(names) == 0 {
		return slices.DeleteFunc(all, func(s suite) bool { return command != "list" && s.tier != command }), nil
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
	return append(commands, slices.Concat(whole, s.flags))
}

// slowestPackages begin first in the quick tier, so that no core is idle while they finish.
var slowestPackages = []string{stackDir, "messaging/engine", "cib/replica"}

// quickCommands returns the arguments of the "go test" commands of the quick tier. Unit tests and simulations come
// first, and the tests on booted nodes follow. Those bypass Go's test cache, because the cache does not notice changes to
// the programs that the nodes run.
func quickCommands(packages []*testPackage) [][]string {
	var slowest, unit, nodes []string
	for _, p := range packages {
		switch dir := p.relativeDir(); {
		case slices.Contains(slowestPackages, dir):
			slowest = append(slowest, p.ImportPath)
		case dir == nodesDir:
			nodes = []string{p.ImportPath, "-count=1", "-parallel=3"}
		case !slices.ContainsFunc(longDirs, func(parent string) bool { return isWithin(dir, parent) }):
			unit = append(unit, p.ImportPath)
		}
	}
	commands := [][]string{slices.Concat(slowest, unit, []string{unitPackages})}
	if nodes != nil {
		commands = append(commands, nodes)
	}
	return commands
}
