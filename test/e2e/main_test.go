// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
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
	for l := range labs.users {
		if err := l.Down(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			code = 1
		}
	}
	os.Exit(code)
}

// labs is the pool of labs, each of which is a set of containers that serve as cluster nodes. Sequential tests all
// reuse one lab. A test that calls t.Parallel reserves a lab for itself while it runs. Tests that check how long
// something takes must not call t.Parallel.
var labs = labPool{users: map[*lab.Lab]string{}}

type labPool struct {
	mu           sync.Mutex
	users        map[*lab.Lab]string // the name of the top-level test that uses each lab, or "" if the lab is free
	err          error               // why a lab could not be started
	skipReported atomic.Bool         // whether the reason for skipping the lab tests has been printed
}

// acquire returns a lab for the test. If the test already has a lab, acquire returns the same lab again.
// Otherwise, it reserves a lab until the test ends.
func (p *labPool) acquire(t *testing.T) (*lab.Lab, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	name, _, _ := strings.Cut(t.Name(), "/")
	var free *lab.Lab
	for l, user := range p.users {
		switch user {
		case name:
			return l, nil
		case "":
			free = l
		}
	}
	if free == nil && p.err == nil {
		free, p.err = lab.Start(t.Context(), lab.Options{Nodes: clusterSize, Image: os.Getenv("E2E_IMAGE"), Packages: debianServers(), Log: t.Logf})
	}
	if free == nil {
		return nil, p.err
	}
	p.users[free] = name
	t.Cleanup(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.users[free] = ""
	})
	return free, nil
}

// clusterSize is the number of nodes in a lab.
const clusterSize = 3

// resetLab returns a lab with all nodes reset and powered off. It skips the test if labs are unavailable.
func resetLab(t *testing.T) *lab.Lab {
	t.Helper()
	if testing.Short() {
		t.Skip("lab tests do not run with -short")
	}
	if why := lab.Missing(); why != "" {
		if labs.skipReported.Swap(true) {
			t.SkipNow() // print the reason only once
		}
		t.Skip(why)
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

// requireSafetySuite skips a long test unless the safety suite is running. The Makefile must list the test in
// NODE_SAFETY_TESTS.
func requireSafetySuite(t *testing.T) {
	t.Helper()
	if os.Getenv("QUORATE_SAFETY") == "" {
		t.Skip("run it with make test-full SUITE=safety")
	}
}
