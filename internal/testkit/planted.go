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

// Changed returns the text of a source file with one piece in the place of another, which
// must stand there once.
func Changed(tb testing.TB, file, old, planted string) string {
	tb.Helper()
	src, err := os.ReadFile(file)
	if err != nil {
		tb.Fatal(err)
	}
	if n := strings.Count(string(src), old); n != 1 {
		tb.Fatalf("%q stands %d times in %s", old, n, file)
	}
	return strings.Replace(string(src), old, planted, 1)
}

// Plant builds the tests of a package with a fault in a source file, and returns their
// program. The file itself stays as it is.
func Plant(tb testing.TB, pkg, file, old, planted string) string {
	tb.Helper()
	dir := tb.TempDir()
	changed, list, bin := filepath.Join(dir, "changed.go"), filepath.Join(dir, "overlay.json"), filepath.Join(dir, "mutant.test")
	file, err := filepath.Abs(file)
	if err != nil {
		tb.Fatal(err)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": map[string]string{file: changed}})
	if err = errors.Join(err, os.WriteFile(list, overlay, 0o600), os.WriteFile(changed, []byte(Changed(tb, file, old, planted)), 0o600)); err != nil {
		tb.Fatal(err)
	}
	build := exec.CommandContext(tb.Context(), "go", "test", "-c", "-vet=off", "-ldflags=-s", "-overlay", list, "-o", bin, pkg)
	if out, err := build.CombinedOutput(); err != nil {
		tb.Fatalf("go test -c: %v\n%s", err, out)
	}
	return bin
}
