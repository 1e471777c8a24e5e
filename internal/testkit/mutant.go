// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package testkit

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The Changed function returns the text of a source file with one substring replaced. The substring
// to replace must occur exactly once in the file.
func Changed(tb testing.TB, file, old, replacement string) string {
	tb.Helper()
	src, err := os.ReadFile(file)
	if err != nil {
		tb.Fatal(err)
	}
	if n := strings.Count(string(src), old); n != 1 {
		tb.Fatalf("%q occurs %d times in %s", old, n, file)
	}
	return strings.Replace(string(src), old, replacement, 1)
}

// Plant builds a package's tests with a bug injected into one source file, and returns
// the path of the test binary. The file on disk is not modified.
func Plant(tb testing.TB, pkg, file, old, replacement string) string {
	tb.Helper()
	dir := tb.TempDir()
	changed, list, bin := filepath.Join(dir, "changed.go"), filepath.Join(dir, "overlay.json"), filepath.Join(dir, "mutant.test")
	file, err := filepath.Abs(file)
	if err != nil {
		tb.Fatal(err)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": map[string]string{file: changed}})
	if err = errors.Join(err, os.WriteFile(list, overlay, 0o600),
		os.WriteFile(changed, []byte(Changed(tb, file, old, replacement)), 0o600)); err != nil {
		tb.Fatal(err)
	}
	build := exec.CommandContext(tb.Context(), "go", "test", "-c", "-vet=off", "-ldflags=-s", "-overlay", list, "-o", bin, pkg)
	if out, err := build.CombinedOutput(); err != nil {
		tb.Fatalf("go test -c: %v\n%s", err, out)
	}
	return bin
}
