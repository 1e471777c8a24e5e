// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// TestMain replaces ssh with a program that always fails. Commands such as "resource secret" contact every node in the
// CIB, and the tests must not reach a real host that has the name of a test node.
func TestMain(m *testing.M) {
	if os.Args[0] == "quorate" { // A report runs the current program to collect the output of other tools.
		os.Exit(1)
	}
	dir, err := os.MkdirTemp("", "crm-test-")
	if err != nil {
		panic(err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	err = errors.Join(
		os.WriteFile(filepath.Join(dir, "ssh"), []byte("#!/bin/sh\nexit 255\n"), 0o755),
		os.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH")),
	)
	if err != nil {
		panic(err)
	}
	m.Run()
}
