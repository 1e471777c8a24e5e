// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package tier

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

// moduleRoot returns the directory that holds go.mod. It searches upward from the working directory.
func moduleRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", fmt.Errorf("cannot find the module: %w", err)
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
		if dir == filepath.Dir(dir) {
			return "", errors.New("cannot find go.mod in the working directory or its parents")
		}
		dir = filepath.Dir(dir)
	}
}

// build holds the result of the one "make build" that a test program runs.
var build struct {
	once sync.Once
	out  []byte
	err  error
}

// Programs returns the directory that holds quorate and the daemons. The first call runs "make build", which does
// nothing if the programs are up to date. The test must not change the directory.
func Programs(tb testing.TB) string {
	tb.Helper()
	root, err := moduleRoot()
	if err != nil {
		tb.Fatal(err)
	}
	build.once.Do(func() {
		build.out, build.err = exec.CommandContext(tb.Context(), "make", "-s", "-C", root, "build").CombinedOutput()
	})
	if build.err != nil {
		tb.Fatalf("make build: %v\n%s", build.err, build.out)
	}
	return filepath.Join(root, "bin")
}
