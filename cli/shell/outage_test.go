// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/creack/pty"

	"github.com/quorate/quorate/internal/sensitive"
)

// newOutageFixture returns a fixture in which db and web can run only on the node alpha, and web depends on db. The
// resource other can run anywhere.
func newOutageFixture(t *testing.T) *fixture {
	t.Helper()
	d := newFixture(t)
	d.step("given", `primitive db ocf:test:svc port=1
primitive web ocf:test:svc port=2
primitive other ocf:test:svc port=3
location db-not-on-beta db -inf: beta
colocation web-with-db inf: web db`)
	d.out.Reset()
	return d
}

// runAndCompare runs one command with the given standard input. It returns both output streams, and reports whether the CIB has
// changed.
func (d *fixture) runAndCompare(stdin io.Reader, line string) (stdout, stderr string, changed bool) {
	file := filepath.Join(d.io.Paths.Root, "cib.xml")
	before, err := os.ReadFile(file)
	d.must(err)
	var out, errs strings.Builder
	other := ioForTool(d.io, "crm")
	other.Stdin, other.Stdout, other.Stderr = stdin, &out, &errs
	run(d.t.Context(), other, Options{}, strings.Fields(line))
	after, err := os.ReadFile(file)
	d.must(err)
	return out.String(), errs.String(), !bytes.Equal(before, after)
}

// terminalWith returns a terminal on which the user has typed one line.
func terminalWith(t *testing.T, line string) *os.File {
	t.Helper()
	keyboard, terminal, err := pty.Open()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = keyboard.Close(), terminal.Close() })
	if _, err := keyboard.WriteString(line + "\n"); err != nil {
		t.Fatal(err)
	}
	return terminal
}

func TestTerminalAsksBeforeStoppingAService(t *testing.T) {
	for line, lost := range map[string]string{
		"node standby alpha":        "db, web",
		"node standby alpha reboot": "db, web",
		"node standby --all":        "db, other, web",
		"resource ban db":           "db, web",
		"resource ban web alpha":    "web",
		"resource move db":          "db, web",
		"resource stop db":          "web",
		"resource stop db web":      "",
		"resource stop web":         "",
		"resource ban other":        "",
		"node standby beta":         "",
		"node maintenance alpha":    "",
		"-F node standby alpha":     "",
	} {
		for _, answer := range []string{"y", "n"} {
			stdout, stderr, changed := newOutageFixture(t).runAndCompare(terminalWith(t, answer), line)
			asked := strings.Contains(stderr, "(y/n)?")
			if asked != (lost != "") || asked && (!strings.Contains(stderr, "takes "+lost+" out") || !strings.Contains(stdout, "Stop ")) {
				t.Errorf("%s: want a preview and a question about %q, got:\n%s%s", line, lost, stdout, stderr)
			}
			if want := lost == "" || answer == "y"; changed != want {
				t.Errorf("%s, answered with %s: the CIB changed: %t, want %t", line, answer, changed, want)
			}
		}
	}
}

func TestScriptIsWarnedOnStandardError(t *testing.T) {
	const warning = "WARNING: These resources will run nowhere: db web\n"
	for line, want := range map[string]string{
		"node standby alpha":    warning,
		"-F node standby alpha": warning,
		"-n node standby alpha": warning,
		"resource ban db":       warning,
		"resource move db":      warning,
		"resource stop db":      "",
		"node standby beta":     "",
	} {
		stdout, stderr, changed := newOutageFixture(t).runAndCompare(strings.NewReader(""), line)
		if stderr != want || strings.Contains(stdout, "WARNING") || !changed {
			t.Errorf("%s: changed %t, stdout %q, stderr %q, want stderr %q", line, changed, stdout, stderr, want)
		}
	}
}

func TestMaskKeepsTheCurrentValue(t *testing.T) {
	for _, command := range []string{"resource param db", "resource meta db", "node attribute alpha", "resource secret db"} {
		d := newOutageFixture(t)
		d.goLive()
		set := func(value string) (stderr string, changed bool) {
			_, stderr, changed = d.runAndCompare(strings.NewReader(""), command+" set password "+value)
			return stderr, changed
		}
		if stderr, changed := set(sensitive.Mask); changed || !strings.Contains(stderr, "there is none") {
			t.Errorf("%s: the mask was not refused: %s", command, stderr)
		}
		set("real")
		stderr, changed := set(sensitive.Mask)
		shown, _, _ := d.runAndCompare(strings.NewReader(""), command+" show password")
		if changed || stderr != "" || !strings.HasSuffix(shown, "real\n") {
			t.Errorf("%s: the value is %q after setting the mask: %s", command, shown, stderr)
		}
	}
}

func TestStatusPrintsOnlyJSON(t *testing.T) {
	d := newOutageFixture(t)
	d.runSecondShell("", "resource", "ban", "other", "alpha") // the text output would remind the user of this ban
	for _, line := range []string{"status --json", "status --resource web --json"} {
		stdout, stderr, _ := d.runAndCompare(strings.NewReader(""), line)
		if !json.Valid([]byte(stdout)) || !strings.Contains(stdout, `"web"`) || stderr != "" {
			t.Errorf("%s:\n%s%s", line, stdout, stderr)
		}
	}
}
