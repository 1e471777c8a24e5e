// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conformance

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/internal/testkit/tier"
)

const (
	// commandsDir holds the command lines, and the CIB on which each of them starts.
	commandsDir = "testdata/commands"
	// minCommandLines guards against losing part of the list unnoticed.
	minCommandLines = 500
	// commandTimeout is the time limit for one command line.
	commandTimeout = time.Minute
)

// A commandLine is one line of a .txt file in commandsDir. It is a shell command. The prefix "= " means that
// standard output must match too.
type commandLine struct {
	text          string
	compareOutput bool
}

// A commandResult is what a command line left behind.
type commandResult struct {
	Code        int
	CIB, Stdout []string // the lines
}

// A toolSet is the environment that selects the tools of Pacemaker or of Quorate.
type toolSet []string

// TestCommandLinesMatchDebiansTools runs each command line on a CIB file, once with Debian's Pacemaker and once with
// our tools. The exit codes and the resulting CIBs must be equal, except for the lines in deliberateDifferences.
func TestCommandLinesMatchDebiansTools(t *testing.T) {
	theirs, ours := debianTools(t), quorateTools(t)
	lines := readCommandLines(t)
	if len(lines) < minCommandLines {
		t.Fatalf("found %d command lines, want at least %d", len(lines), minCommandLines)
	}
	differences := map[string]difference{}
	for _, d := range deliberateDifferences {
		for _, text := range d.lines {
			differences[text] = d
			if !slices.ContainsFunc(lines, func(l commandLine) bool { return l.text == text }) {
				t.Errorf("the deliberate difference %q is not among the command lines", text)
			}
		}
	}
	t.Logf("comparing %d command lines, of which %d differ deliberately", len(lines), len(differences))
	for _, line := range lines {
		t.Run(line.text, func(t *testing.T) {
			t.Parallel()
			want, theirErrors := theirs.run(t, line)
			got, ourErrors := ours.run(t, line)
			diff := cmp.Diff(want, got)
			known, isKnown := differences[line.text]
			switch {
			case !isKnown && diff != "":
				t.Errorf("%s\n(-Pacemaker +Quorate):\n%sPacemaker's errors: %s\nQuorate's errors: %s", line.text, diff, theirErrors, ourErrors)
			case isKnown && diff == "":
				t.Errorf("%s no longer differs; remove it from deliberateDifferences", line.text)
			case isKnown && (want.Code != known.theirs || got.Code != known.ours):
				t.Errorf("%s: Pacemaker exits with %d and Quorate with %d, want %d and %d because %s",
					line.text, want.Code, got.Code, known.theirs, known.ours, known.why)
			}
		})
	}
}

func readCommandLines(t *testing.T) []commandLine {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(commandsDir, "*.txt"))
	if err != nil {
		t.Fatal(err)
	}
	var lines []commandLine
	seen := map[string]bool{}
	for _, file := range files {
		content, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for text := range strings.Lines(string(content)) {
			text, compareOutput := strings.CutPrefix(strings.TrimSpace(text), "= ")
			if text == "" || text[0] == '#' {
				continue
			}
			if seen[text] {
				t.Errorf("%s repeats the command line %s", file, text)
			}
			seen[text] = true
			lines = append(lines, commandLine{text, compareOutput})
		}
	}
	return lines
}

// debianTools unpacks Debian's Pacemaker, and checks that it has the version that our tools report.
func debianTools(t *testing.T) toolSet {
	t.Helper()
	dir := tier.Debian(t, "pacemaker-tools", "pacemaker", "pacemaker-cli-utils", "pacemaker-common")
	libraries, err := filepath.Glob(dir + "/usr/lib/*-linux-*")
	if err != nil {
		t.Fatal(err)
	}
	tools := toolSet{
		"PATH=" + dir + "/usr/sbin:/usr/bin:/bin",
		"LD_LIBRARY_PATH=" + strings.Join(libraries, ":"),
		"PCMK_schema_directory=" + dir + "/usr/share/pacemaker",
	}
	got, stderr := tools.run(t, commandLine{"crm_mon --version | grep -v Quorate", true})
	if len(got.Stdout) != 2 || got.Stdout[0] != "Pacemaker "+cli.PacemakerVersion+"\n" {
		t.Fatalf("%s does not hold Pacemaker %s: %s%s", dir, cli.PacemakerVersion, got.Stdout, stderr)
	}
	return tools
}

// quorateTools links the name of each tool to the quorate program.
func quorateTools(t *testing.T) toolSet {
	t.Helper()
	dir := t.TempDir()
	program := filepath.Join(tier.Programs(t), "quorate")
	list, err := exec.CommandContext(t.Context(), program, "tools").Output()
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(list)) {
		if name, ok := strings.CutPrefix(strings.TrimSpace(line), "sbin "); ok {
			if err := os.Symlink(program, filepath.Join(dir, name)); err != nil {
				t.Fatal(err)
			}
		}
	}
	return toolSet{"PATH=" + dir + ":/usr/bin:/bin", paths.RootVariable + "=" + t.TempDir()}
}

// run runs a command line in a new directory with a fresh copy of the CIB. It also returns the standard error output.
func (s toolSet) run(t *testing.T, line commandLine) (commandResult, string) {
	t.Helper()
	dir, err := os.MkdirTemp("", "commands") // The path of t.TempDir would contain parts of the command line.
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	file := filepath.Join(dir, "cib.xml")
	start, err := os.ReadFile(filepath.Join(commandsDir, "cib.xml"))
	if err = errors.Join(err, os.WriteFile(file, start, 0o600)); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), commandTimeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", line.text)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = dir, &stdout, &stderr, withoutNetwork()
	cmd.Env = append(slices.Clone(s), "CIB_file="+file, "CIB_shadow_dir="+dir, "HOME="+dir, "TZ=UTC", "LC_ALL=C")
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	if err := cmd.Run(); cmd.ProcessState == nil || ctx.Err() != nil {
		t.Fatalf("%s: %v\n%s", line.text, err, &stderr)
	}
	result := commandResult{Code: cmd.ProcessState.ExitCode(), CIB: comparableCIB(t, file)}
	if line.compareOutput {
		result.Stdout = slices.Collect(strings.Lines(stdout.String()))
	}
	return result, stderr.String()
}

// withoutNetwork returns the attributes of a process group with its own network namespace. Pacemaker's daemons listen
// on abstract sockets, so its tools cannot reach a cluster on the test machine from there.
func withoutNetwork() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{
		Setpgid:     true,
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}
}

// lifetimeEnd matches the end of a constraint with a lifetime.
var lifetimeEnd = regexp.MustCompile(`^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d`)

// comparableCIB returns a CIB file as one line for each element, with sorted attributes. It omits the record of who
// wrote the file last, and replaces the times that depend on the clock.
func comparableCIB(t *testing.T, file string) []string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	root, err := document.Parse(text)
	if err != nil {
		t.Fatalf("the CIB is damaged: %v", err)
	}
	for _, name := range []string{"cib-last-written", "update-origin", "update-client", "update-user"} {
		document.Unset(root, name)
	}
	var b strings.Builder
	for e := range document.All(root, "") {
		e.SortAttrs()
		b.WriteString(e.GetPath())
		for _, a := range e.Attr {
			fmt.Fprintf(&b, " %s=%q", a.Key, relativeTime(a.Key, a.Value))
		}
		b.WriteString("\n")
	}
	return slices.Collect(strings.Lines(b.String()))
}

// relativeTime converts the end of a lifetime to its distance from the present, and masks the time of a ticket grant.
// It returns the values of other attributes unchanged.
func relativeTime(name, value string) string {
	if name == "last-granted" {
		return "NOW"
	}
	if at, err := time.Parse(time.DateTime, lifetimeEnd.FindString(value)); err == nil && at.After(time.Now()) {
		return "NOW+" + time.Until(at).Round(timestampTolerance).String()
	}
	return value
}
