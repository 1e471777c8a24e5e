// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package simulate

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/internal/daemon"
)

// timestampPattern matches the timestamps generated during the test. It does not match the older
// timestamps in the test data.
var timestampPattern = regexp.MustCompile(`\b(?:17[1-9]|18[0-9]|2[0-9]{2})[0-9]{7}\b`)

// TestCrmSimulatePrintsTheExpectedOutput runs crm_simulate for each test case in testdata/runs and checks the output. The input
// of a test case lists the command-line arguments, one per line. The directive "run" gives the tool an empty
// standard input, and the directive "piped" sends testdata/state.xml to its standard input.
//
// In the arguments, STATE stands for testdata/state.xml. PRIVATE stands for testdata/private.xml, a CIB in which
// private parameters have changed. DIR stands for a directory that all test cases share. The line "files" is not
// passed to the tool; it makes the test print and remove the files in DIR.
func TestCrmSimulatePrintsTheExpectedOutput(t *testing.T) {
	t.Setenv("TZ", "UTC")
	state, err := filepath.Abs("testdata/state.xml")
	if err != nil {
		t.Fatal(err)
	}
	private := filepath.Join(filepath.Dir(state), "private.xml")
	dir := t.TempDir()
	datadriven.RunTest(t, "testdata/runs", func(t *testing.T, d *datadriven.TestData) string {
		var args []string
		files := false
		for line := range strings.Lines(d.Input) {
			word := strings.TrimSpace(line)
			if word == "files" {
				files = true
				continue
			}
			args = append(args, strings.NewReplacer("STATE", state, "PRIVATE", private, "DIR", dir).Replace(word))
		}
		var stdin []byte
		if d.Cmd == "piped" {
			if stdin, err = os.ReadFile(state); err != nil {
				t.Fatal(err)
			}
		}
		var stdout, stderr bytes.Buffer
		stdio := &cli.IO{
			Stdin: bytes.NewReader(stdin), Stdout: &stdout, Stderr: &stderr, Env: func(string) string { return "" },
			Paths: daemon.Paths{Root: dir}, Tool: "crm_simulate",
		}
		code := Tools()[0].Run(t.Context(), stdio, args)
		var b strings.Builder
		b.WriteString(stdout.String())
		for line := range strings.Lines(stderr.String()) {
			b.WriteString("! " + line)
		}
		fmt.Fprintf(&b, "exit %d\n", code)
		if files {
			b.WriteString(readAndRemoveFiles(t, dir))
		}
		text := strings.NewReplacer(state, "STATE", dir, "DIR").Replace(b.String())
		return timestampPattern.ReplaceAllString(strings.ReplaceAll(text, "\n\n", "\n.\n"), "NOW")
	})
}

// readAndRemoveFiles returns the files in a directory and removes them.
func readAndRemoveFiles(t *testing.T, dir string) string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&b, "--- %s\n%s", e.Name(), text)
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}
	return b.String()
}
