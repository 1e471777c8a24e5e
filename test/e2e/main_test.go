// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
)

func TestMain(m *testing.M) {
	lab.Reap()
	code := m.Run()
	for _, l := range labs.all {
		if err := l.Down(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			code = 1
		}
	}
	os.Exit(code)
}

// labs is the pool of labs, each of which is a set of containers that serve as cluster nodes. Sequential tests that
// need the same packages reuse one lab. A test that calls t.Parallel reserves a lab for itself while it runs. Tests
// that check how long something takes must not call t.Parallel.
var labs = labPool{packages: map[string]lab.Packages{}, errs: map[string]error{}}

type labPool struct {
	mu       sync.Mutex
	all      []*pooledLab
	packages map[string]lab.Packages // the additional packages of each top-level test that needs some
	errs     map[string]error        // why a lab could not be started, by the cache directory of its packages
}

type pooledLab struct {
	*lab.Lab
	cache string // the cache directory of the lab's additional packages, or "" if it has none
	user  string // the top-level test that uses the lab, or "" if the lab is free
}

func topLevelName(t *testing.T) string {
	name, _, _ := strings.Cut(t.Name(), "/")
	return name
}

// needPackages installs Debian packages on the test's nodes. Call it before the test creates a cluster. Each list of
// packages needs its own cache directory.
func needPackages(t *testing.T, packages lab.Packages) {
	t.Helper()
	requireTier(t)
	labs.mu.Lock()
	defer labs.mu.Unlock()
	labs.packages[topLevelName(t)] = packages
}

// acquire returns a lab with the packages that the test needs. If the test already has such a lab, acquire returns
// the same lab again. Otherwise, it reserves a lab until the test ends.
func (p *labPool) acquire(t *testing.T) (*lab.Lab, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	name := topLevelName(t)
	packages := p.packages[name]
	var free *pooledLab
	for _, l := range p.all {
		switch {
		case l.cache == packages.Cache && l.user == name:
			return l.Lab, nil
		case l.cache == packages.Cache && l.user == "":
			free = l
		case l.user == "":
			// The cluster that an earlier test left running would take processor time from this test.
			for _, n := range l.Nodes() {
				n.Kill()
			}
		}
	}
	if free == nil {
		if err := p.errs[packages.Cache]; err != nil {
			return nil, err
		}
		l, err := lab.Start(t.Context(), lab.Options{Nodes: clusterSize, Image: os.Getenv("E2E_IMAGE"), Packages: packages, Log: t.Logf})
		if err != nil {
			p.errs[packages.Cache] = err
			return nil, err
		}
		free = &pooledLab{Lab: l, cache: packages.Cache}
		p.all = append(p.all, free)
	}
	free.user = name
	t.Cleanup(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		free.user = ""
	})
	return free.Lab, nil
}

// clusterSize is the number of nodes in a lab.
const clusterSize = 3

// resetLab returns a lab with all nodes reset and powered off. It skips the test if labs are unavailable.
func resetLab(t *testing.T) *lab.Lab {
	t.Helper()
	requireTier(t)
	if why := lab.Missing(); why != "" {
		tier.Missing(t, "%s", why)
	}
	l, err := labs.acquire(t)
	if err == nil {
		err = l.Renew(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// quickTests are the tests of this package that "make test" runs.
var quickTests = []string{
	"TestWebGroupIsReachableFromAllNodes",
	"TestWebGroupFailsOverWithQuorateAgents",
	"TestRecoveryWaitsForFencingConfirmation",
	"TestMajorityTakesOverFromIsolatedNode",
	"TestClusterRecoversFromKilledDaemons",
	"TestAcknowledgedWritesSurvivePowerLossOnAllNodes",
	"TestSurvivorKeepsQuorumInTwoNodeMode",
	"TestMachineShutdownMovesResourcesAway",
	"TestRemoteConnectionCanMoveAndFailOver",
	"TestCommandsInManualWork",
	"TestRootlessClusterSurvivesNodeLoss",
}

// requireTier skips the test in the quick tier, unless it is one of [quickTests].
func requireTier(t *testing.T) {
	t.Helper()
	if !slices.Contains(quickTests, topLevelName(t)) {
		tier.RequireFull(t)
	}
}

// A renamed test would otherwise leave the quick tier unnoticed.
func TestQuickTestsExist(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), os.Args[0], "-test.list=^Test").Output()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range quickTests {
		if !slices.Contains(strings.Fields(string(out)), name) {
			t.Errorf("quickTests names %s, which does not exist", name)
		}
	}
}
