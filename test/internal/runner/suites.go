// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"strconv"
)

// A rule describes a suite of the full tier. A test matches the rule if it meets all conditions that are set.
type rule struct {
	name string

	dirs  []string // The test's package is in one of these directories, or below one.
	tests string   // The test's name matches this regular expression.
	// The test uses one of these functions, directly or through other functions of its package.
	uses []string

	flags []string // arguments for "go test"
	// shardSize is the largest number of top-level tests in one shard. Zero means that there is no limit.
	shardSize int
	// parts divides the work of each test instead. Each element holds the additional arguments of one shard.
	parts [][]string
	// repeats is true if the suite runs tests again that also belong to another suite.
	repeats bool
}

const (
	stackDir = "test/internal/stack"
	// unitSuite holds the tests outside test/ that match no rule.
	unitSuite = "unit"
	// defaultShardSize applies to a directory under test/ that has no rule.
	defaultShardSize = 20
)

var rules = []rule{
	// These tests need software that the user has to supply.
	{name: "pacemaker", uses: []string{"tier.PacemakerSimulator", "tier.PacemakerSchemas", "tier.PacemakerSource"}, shardSize: 4},
	{name: "corpora", uses: []string{"tier.Corpus"}},

	{name: "mutants-rings", dirs: []string{"test/sim"}, tests: "^TestCheckersCatchMutants$", parts: parts(8)},
	{name: "mutants-controller", dirs: []string{"crmd/core"}, tests: "^TestClusterSimulationsDetectMutants$", parts: parts(4)},
	{name: "mutants-stack", dirs: []string{stackDir}, tests: "^TestMutantsAreCaught$|Rediscover"},
	{name: "simulation-rings", dirs: []string{"test/sim"}, shardSize: 25},
	{name: "simulation-cluster", dirs: []string{stackDir, "crmd/core", "messaging/engine"}},
	{name: "seeds-controller", dirs: []string{"crmd/core"}, tests: "Random", flags: []string{"-sim.seeds=2400"}, repeats: true},
	{name: "seeds-stack", dirs: []string{stackDir}, tests: "^TestRandomScenarios", flags: []string{"-seeds=5000"}, repeats: true},
	{name: "seeds-routine", dirs: []string{stackDir}, tests: "^TestRandomRoutine", flags: []string{"-seeds=500"}, repeats: true},
	{name: "seeds-fencing", dirs: []string{stackDir}, tests: "^TestRandomFencing", flags: []string{"-seeds=5000"}, repeats: true},
	{name: "seeds-late", dirs: []string{stackDir}, tests: "^TestRandomLate", flags: []string{"-seeds=2000"}, repeats: true},
	{name: "seeds-evidence", dirs: []string{stackDir}, tests: "^TestRandomEvidence", flags: []string{"-seeds=500"}, repeats: true},

	// These tests spend most of their time waiting, so more of them run at once than there are cores.
	{name: "safety", dirs: []string{"test/e2e/safety"}, flags: []string{"-parallel=4"}, shardSize: 16},
	{name: "console", dirs: []string{"test/e2e/console"}, tests: "^TestWebConsoleUserScenarios$", parts: parts(2)},
	{name: "debian", dirs: []string{"test/e2e/debian"}, tests: "^TestScripts$", parts: parts(5)},
	{name: "rpm", dirs: []string{"test/e2e/rpm"}},
	{name: "arm64", dirs: []string{"test/e2e/arm64"}},
	{name: "cables", dirs: []string{"test/e2e/cables"}},
	{name: "servers", dirs: []string{"test/e2e"}, uses: []string{"needPackages", "debianServers"}, shardSize: 2},
	{name: "nodes", dirs: []string{"test/e2e"}, shardSize: 24},
	{name: "faults", dirs: []string{"test/faults"}, shardSize: 40},
	{name: "soak", dirs: []string{"test/internal/soak"}},
	{name: "corosync", dirs: []string{"test/peertools", "test/ringbench"}},
	{name: "watchdog-guests", dirs: []string{"lrmd/reset"}, uses: []string{"tier.Debian"}, flags: []string{"-parallel=2"}, shardSize: 4},
	{name: "vms", dirs: []string{"test/vms"}, shardSize: 3},
	{name: unitSuite, dirs: []string{"test/internal", "test/release", "test/bench"}},
}

// An exception is a test function that the full tier does not call directly.
type exception struct{ dir, test, reason string }

var exceptions = []exception{
	{"lrmd/reset", "TestHelperRunsInsideUserModeLinux", "TestRealKernelWatchdogResetsMachine runs it in a guest"},
	{"agents/systemd", "TestRealSystemd", "TestSystemdClassPassesItsTestsOnANode runs it on a booted node"},
	{"agents/systemd", "TestRealOneshotStopFailsOnlyIfStopCommandFails", "TestSystemdClassPassesItsTestsOnANode runs it on a booted node"},
	{stackDir, "TestReplayScenarioFromCommandLine", "it is a tool that replays one scenario, and the mutant tests call it"},
	{"test/release", "TestGenerateTestdataForARelease", "it is a tool that saves the state of a release"},
}

// parts returns the arguments that divide a test into n parts. The test must use the flag of [tier.PartFlag].
func parts(n int) [][]string {
	var all [][]string
	for i := range n {
		all = append(all, []string{"-part=" + strconv.Itoa(i+1) + "/" + strconv.Itoa(n)})
	}
	return all
}
