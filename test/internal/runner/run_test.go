// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// sampleModule writes a module with one test file for each directory, and returns a runner for the module.
func sampleModule(t *testing.T, sources map[string]string) *runner {
	t.Helper()
	r := &runner{goCommand: "go", root: t.TempDir(), logDir: t.TempDir(), timeout: 10 * time.Minute}
	files := map[string]string{"go.mod": "module sample\ngo 1.27\n"}
	for dir, source := range sources {
		files[dir+"/sample_test.go"] = "package sample\nimport (\"os\"; \"testing\")\nvar _ = os.Exit\n" + source + "\n"
	}
	for name, text := range files {
		path := filepath.Join(r.root, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	var err error
	if r.packages, err = listPackages(t.Context(), r.goCommand, r.root); err != nil {
		t.Fatal(err)
	}
	return r
}

// expectRun runs a command of the runner. It checks the error, the last line, and that the output has each of the parts.
func expectRun(t *testing.T, r *runner, command string, wantErr error, lastLine string, parts ...string) string {
	t.Helper()
	var out strings.Builder
	r.out = &out
	if err := r.run(t.Context(), strings.Fields(command)); !errors.Is(err, wantErr) {
		t.Errorf("got the error %v, want %v", err, wantErr)
	}
	if !strings.HasSuffix(out.String(), "\n"+lastLine+"\n") {
		t.Errorf("the last line is not %q", lastLine)
	}
	for _, part := range parts {
		if !strings.Contains(out.String(), part) {
			t.Errorf("the output lacks %q", part)
		}
	}
	if t.Failed() {
		t.Fatalf("the output of %q is:\n%s", command, &out)
	}
	return out.String()
}

func TestSkipsAreGroupedInQuickTierAndFailInFullTier(t *testing.T) {
	r := sampleModule(t, map[string]string{"a": `
func TestPasses(t *testing.T) { t.Log("chatter") }
func TestTable(t *testing.T) {
	t.Run("one", func(t *testing.T) {})
	t.Run("with/slash", func(t *testing.T) { t.Log("chatter"); t.Skip("no disk") })
}
func TestDisk(t *testing.T) { t.Skip("no disk") }
func TestLong(t *testing.T) {
	if os.Getenv("QUORATE_TEST_TIER") != "full" { t.Skip("too long") }
}`})
	const summary = "2 passed, 0 failed, 3 skipped"
	out := expectRun(t, r, "quick", nil, summary, "ok  \tsample/a", "     2  no disk\n        a: 2\n     1  too long\n")
	if strings.Contains(out, "chatter") {
		t.Errorf("the output of passing tests was printed:\n%s", out)
	}
	expectRun(t, r, "quick", nil, summary, "1 of the packages had cached results")
	expectRun(t, r, "full unit", errTestsFailed, "3 passed, 2 failed, 0 skipped", "a TestDisk (skipped: no disk)", "\nunit  ")
	if log, err := os.ReadFile(r.logFile("unit")); !strings.Contains(string(log), "chatter") {
		t.Errorf("the log lacks the output of passing tests: %v\n%s", err, log)
	}
}

func TestEveryKindOfFailureIsReported(t *testing.T) {
	r := sampleModule(t, map[string]string{
		"broken": `func TestBroken(t *testing.T) { noSuchFunction() }`,
		"test/e2e": `
func TestTable(t *testing.T) {
	t.Run("bad", func(t *testing.T) { t.Error("got 1, want 2") })
	t.Run("good", func(t *testing.T) {})
}
func TestDies(t *testing.T) { t.Run("sub", func(t *testing.T) { t.Log("last words"); os.Exit(3) }) }`,
		"teardown": `func TestMain(m *testing.M) { m.Run(); println("cannot clean up"); os.Exit(1) }
func TestFine(t *testing.T) {}`,
	})
	expectRun(t, r, "quick", errTestsFailed, "2 passed, 4 failed, 0 skipped",
		"undefined: noSuchFunction", "got 1, want 2", "last words", "cannot clean up",
		"  broken (the package failed", "  teardown (the package failed",
		"  test/e2e TestTable/bad\n", "  test/e2e TestDies/sub (did not finish)\n")
}

func TestTestWithoutResultFailsInFullTier(t *testing.T) {
	r := sampleModule(t, map[string]string{"a": "func TestMain(m *testing.M) {}\nfunc TestHidden(t *testing.T) {}"})
	expectRun(t, r, "full", errTestsFailed, "0 passed, 1 failed, 0 skipped", "a TestHidden (did not run)")
}

func TestFailureOfGoCommandIsReported(t *testing.T) {
	r := sampleModule(t, map[string]string{"a": "func TestFine(t *testing.T) {}"})
	var out strings.Builder
	r.out, r.goCommand = &out, "false"
	if err := r.runQuick(t.Context()); !errors.Is(err, errTestsFailed) || !strings.Contains(out.String(), "go test (exit status 1)") {
		t.Errorf("got the error %v and the output:\n%s", err, &out)
	}
}
