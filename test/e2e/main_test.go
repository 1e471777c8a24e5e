// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"os"
	"sync"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

func TestMain(m *testing.M) {
	lab.Reap()
	code := m.Run()
	if programsBuilt {
		if dir, err := buildPrograms(); err == nil {
			_ = os.RemoveAll(dir)
		}
	}
	if sharedLab.lab != nil {
		if err := sharedLab.lab.Down(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			code = 1
		}
	}
	os.Exit(code)
}

// sharedLab holds the test containers, which all tests use in turn.
var sharedLab struct {
	once         sync.Once
	lab          *lab.Lab
	err          error
	skipReported bool // the reason for skipping the lab tests has been printed
}

// clusterSize is the number of nodes in the lab.
const clusterSize = 3

// resetLab returns the lab with all nodes reset and powered off. It skips the test if the lab is unavailable.
func resetLab(t *testing.T) *lab.Lab {
	t.Helper()
	if testing.Short() {
		t.Skip("lab tests do not run with -short")
	}
	if why := lab.Missing(); why != "" {
		if sharedLab.skipReported {
			t.SkipNow() // print the reason only once
		}
		sharedLab.skipReported = true
		t.Skip(why)
	}
	sharedLab.once.Do(func() {
		sharedLab.lab, sharedLab.err = lab.Start(t.Context(), lab.Options{Nodes: clusterSize, Image: os.Getenv("E2E_IMAGE"), Packages: debianServers(), Log: t.Logf})
	})
	if sharedLab.err != nil {
		t.Fatal(sharedLab.err)
	}
	if err := sharedLab.lab.Renew(t.Context()); err != nil {
		t.Fatal(err)
	}
	return sharedLab.lab
}

// requireSafetySuite skips a long test unless the safety suite is running. The Makefile must list the test in
// NODE_SAFETY_TESTS.
func requireSafetySuite(t *testing.T) {
	t.Helper()
	if os.Getenv("QUORATE_SAFETY") == "" {
		t.Skip("run it with make test-full SUITE=safety")
	}
}
