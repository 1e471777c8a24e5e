// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"strconv"
)

// A rule describes a suite. A test matches the rule if it meets all conditions that are set.
type rule struct {
	name string
	tier string

	dirs  []string // The test's package is in one of these directories, or below one.
	files string   // The name of the test's file matches this regular expression.
	tests string   // The test's name matches this regular expression.
	// The test uses one of these functions, directly or through other functions of its package.
	uses []string

	flags []string // arguments for "go test"
	// shardSize is the largest number of top-level tests in one shard. Zero means that there is no limit.
	shardSize int
	// parts divides the work of each test instead. Each element holds the additional arguments of one shard.
	parts [][]string
	// needsCorpora is true if the suite cannot run without the corpora, which are not part of the project.
	needsCorpora bool
}

const (
	fullTier    = "full"
	releaseTier = "release"

	stackDir = "test/internal/stack"
	nodesDir = "test/e2e"

	// Many unit tests wait for processes or timers, so more packages run at once than two cores could otherwise serve.
	unitPackages = "-p=4"
	// Tests with real daemons must not compete with another package for the processors.
	onePackage = "-p=1"

	// agentTests are the tests with Debian's agents and servers that the full tier has time for.
	agentTests = "^Test(PAFRecipe|CommandsInFirstClusterGuide|DebianResourceAgents|DebianFenceAgents|DebianSCSIFenceAgents|BoothMovesTicket)"
)

// threeLabs keeps two cores busy with booting nodes.
var threeLabs = []string{onePackage, "-parallel=3"}

// longDirs hold no test of the quick tier, apart from those in nodesDir itself.
var longDirs = []string{nodesDir, "test/vms", "test/peertools", "test/ringbench"}

var rules = []rule{
	// The whole full tier should take less than two hours on two cores, and each suite of the release tier less than 30 minutes.
	{name: "pacemaker-daemons", tier: releaseTier, dirs: []string{nodesDir}, uses: []string{"tier.PacemakerSource"}},
	{
		name: "pacemaker", tier: releaseTier, needsCorpora: true, flags: []string{onePackage},
		uses: []string{"tier.PacemakerSimulator", "tier.PacemakerSchemas", "tier.PacemakerSource"},
	},
	{name: "upgrade", tier: releaseTier, dirs: []string{nodesDir}, tests: "^TestUpgrade", flags: []string{onePackage, "-parallel=4"}},
	{name: "console", tier: releaseTier, dirs: []string{"test/e2e/console"}, tests: "^TestWebConsoleUserScenarios$", parts: parts(2)},
	{name: "debian", tier: releaseTier, dirs: []string{"test/e2e/debian"}, parts: parts(5)},
	{name: "rpm", tier: releaseTier, dirs: []string{"test/e2e/rpm"}},
	{name: "arm64", tier: releaseTier, dirs: []string{"test/e2e/arm64"}},
	{name: "vms", tier: releaseTier, dirs: []string{"test/vms"}, shardSize: 3},
	{name: "watchdog-guests", tier: releaseTier, dirs: []string{"lrmd/reset"}, uses: []string{"tier.Debian"}, shardSize: 4},
	{name: "corosync", tier: releaseTier, dirs: []string{"test/peertools", "test/ringbench"}, flags: []string{onePackage}},
	{name: "faults", tier: releaseTier, dirs: []string{"test/faults", "test/e2e/cables"}, flags: []string{onePackage}},
	{name: "figures", tier: releaseTier, dirs: []string{nodesDir}, tests: "IsMeasured$|^Test(Sixteen|Fifty|QuietLAN|AddressFailoverBeside)"},
	{name: "agents", tier: fullTier, dirs: []string{nodesDir}, tests: agentTests, flags: threeLabs},
	{name: "servers", tier: releaseTier, dirs: []string{nodesDir}, uses: []string{"needPackages"}, shardSize: 5},
	{name: "units", tier: fullTier, dirs: []string{nodesDir}, files: "^systemd_(|class_|exclusive_|ordinary_|survivors_)test", flags: threeLabs},
	{name: "systemd", tier: releaseTier, dirs: []string{nodesDir}, files: "^(systemd_|hold|mounthold)", flags: threeLabs, shardSize: 72},
	{name: "mutants-rings", tier: releaseTier, dirs: []string{"test/sim"}, tests: "^TestCheckersCatchMutants$", parts: parts(8)},
	{name: "mutants-stack", tier: releaseTier, dirs: []string{stackDir}, tests: "^TestMutantsAreCaught$"},

	{name: "corpora", tier: fullTier, needsCorpora: true, uses: []string{"tier.Corpus"}},
	{name: "seeds", tier: fullTier, dirs: []string{stackDir}, files: "^seeds_test"},
	{name: "simulations", tier: fullTier, dirs: []string{stackDir, "messaging/engine", "cib/replica", "test/sim"}},
	// Tests with real daemons spend most of their time waiting, so more of them run at once than there are cores.
	{name: "safety", tier: fullTier, dirs: []string{"test/e2e/safety"}, flags: []string{"-parallel=6"}},
	{name: "nodes", tier: fullTier, dirs: []string{nodesDir}, flags: threeLabs},
	{name: "soak", tier: fullTier, dirs: []string{"test/internal/soak"}, flags: []string{onePackage}},
	{name: "unit", tier: fullTier, flags: []string{unitPackages}},
}

// An exception is a test function that no suite calls directly.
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
