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

// TestSimulateCommandLines runs the commands in testdata/runs and checks their output. A command is
// written as "run ARGS…", and the test case's input is its standard input. In ARGS, STATE stands
// for testdata/state.xml, and PRIVATE for a state without private parameters. DIR stands for a
// directory that all commands share. The argument "files" also prints the contents of DIR.
func TestSimulateCommandLines(t *testing.T) {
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
