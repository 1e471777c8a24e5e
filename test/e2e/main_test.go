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
	if built {
		if dir, err := programs(); err == nil {
			_ = os.RemoveAll(dir)
		}
	}
	if shared.lab != nil {
		if err := shared.lab.Down(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			code = 1
		}
	}
	os.Exit(code)
}

// The shared variable holds the lab, which all tests use in turn.
var shared struct {
	once         sync.Once
	lab          *lab.Lab
	err          error
	skipReported bool // the reason for skipping the lab tests has been printed
}

// clusterSize is the number of nodes in the lab.
const clusterSize = 3

// machines returns the lab with all nodes reset and powered off. It skips the test if the lab is unavailable.
func machines(t *testing.T) *lab.Lab {
	t.Helper()
	if testing.Short() {
		t.Skip("lab tests do not run with -short")
	}
	if why := lab.Missing(); why != "" {
		if shared.skipReported {
			t.SkipNow() // print the reason only once
		}
		shared.skipReported = true
		t.Skip(why)
	}
	shared.once.Do(func() {
		shared.lab, shared.err = lab.Start(t.Context(), lab.Options{Nodes: clusterSize, Image: os.Getenv("E2E_IMAGE"), Packages: debianServers(), Log: t.Logf})
	})
	if shared.err != nil {
		t.Fatal(shared.err)
	}
	if err := shared.lab.Renew(t.Context()); err != nil {
		t.Fatal(err)
	}
	return shared.lab
}
