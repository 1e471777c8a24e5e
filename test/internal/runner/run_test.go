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

	"github.com/quorate/quorate/internal/testkit/tier"
)

// sampleModule writes a module with one test file for each directory, and returns a runner for the module.
func sampleModule(t *testing.T, sources map[string]string) *runner {
	t.Helper()
	r := &runner{
		goCommand: "go", gotestsum: filepath.Join(moduleRoot, "bin/tools/gotestsum"), root: t.TempDir(), logDir: t.TempDir(),
		timeout: 10 * time.Minute,
	}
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
	return r
}

// expectRun runs a command of the runner. It checks the error, and that the output has each of the parts.
func expectRun(t *testing.T, r *runner, command string, wantErr error, parts ...string) {
	t.Helper()
	if _, err := os.Stat(r.gotestsum); err != nil {
		tier.Missing(t, "gotestsum is missing; make test builds it")
	}
	var out strings.Builder
	r.out = &out
	if err := r.run(t.Context(), strings.Fields(command)); !errors.Is(err, wantErr) {
		t.Errorf("got the error %v, want %v", err, wantErr)
	}
	for _, part := range parts {
		if !strings.Contains(out.String(), part) {
			t.Errorf("the output lacks %q", part)
		}
	}
	if t.Failed() {
		t.Fatalf("the output of %q is:\n%s", command, &out)
	}
}

func TestSkippedTestFailsASuiteButNotTheQuickTier(t *testing.T) {
	r := sampleModule(t, map[string]string{"a": `
func TestDisk(t *testing.T) { t.Skip("no disk") }
func TestLong(t *testing.T) {
	if os.Getenv("QUORATE_TEST_TIER") != "full" { t.Skip("too long") }
}`})
	expectRun(t, r, "quick", nil, "DONE 2 tests, 2 skipped")
	expectRun(t, r, "full", errTestsFailed, "DONE 2 tests, 1 skipped", "no disk", "FAILED")
}

func TestFailureOfAnEarlierCommandFailsTheTier(t *testing.T) {
	r := sampleModule(t, map[string]string{
		"broken":   `func TestBroken(t *testing.T) { noSuchFunction() }`,
		"test/e2e": `func TestFine(t *testing.T) {}`,
	})
	expectRun(t, r, "quick", errTestsFailed, "undefined: noSuchFunction", "DONE 1 tests")
}

func TestSuiteIsReportedAsNotRunWithoutTheCorpora(t *testing.T) {
	r := sampleModule(t, map[string]string{"a": `
var tier struct{ Corpus int }
func TestCorpus(t *testing.T) { t.Error(tier.Corpus) }`})
	r.corpora = filepath.Join(r.root, "absent")
	expectRun(t, r, "full", nil, "NOT RUN")
	r.corpora = r.root
	expectRun(t, r, "full", errTestsFailed, "FAILED")
}
