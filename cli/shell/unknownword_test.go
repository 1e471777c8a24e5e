// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cli/shell/synopsis"
	"github.com/quorate/quorate/lrmd/classes"
)

const unknownWord = "zz-unknown"

// placeholderSamples holds values that exist in document1. Any other placeholder gets the value "1".
var placeholderSamples = map[string]string{
	"RESOURCE": "web", "PRIMITIVE": "web", "OBJECT": "web", "NODE": "alpha", "HOST": "alpha", "BOOLEAN": "true",
	"NAME": "sample", "NEW-ID": "sample", "SHADOW": "sample", "FILE": "cib.xml", "OPERATION": "monitor", "LIFETIME": "PT1M",
	"PROPERTY": "maintenance-mode", "NAME=VALUE": "a=1", "SERVICE": "virtual-ip", "ID": "sample", "OPTION": "pager",
}

// sampleArguments returns the argument lists with up to maxWords words that a usage line accepts. No list repeats a
// term, or has a short option or two words from a long list of choices.
func sampleArguments(usage string, args, terms []string) [][]string {
	const maxWords, maxChoices = 4, 7
	var lists [][]string
	if _, _, ok := synopsis.Check(usage, args); ok {
		lists = append(lists, args)
	}
	next := synopsis.Next(usage, args)
	if len(args) == maxWords || len(lists) > 0 && len(args) > 0 && len(next) > maxChoices {
		return lists
	}
	for _, term := range next {
		word := term
		if synopsis.IsPlaceholder(term) {
			if word = placeholderSamples[term]; word == "" {
				word = "1"
			}
		}
		if isShortOption := len(term) == 2 && term[0] == '-'; !isShortOption && !slices.Contains(terms, term) {
			lists = append(lists, sampleArguments(usage, append(slices.Clip(args), word), append(slices.Clip(terms), term))...)
		}
	}
	return lists
}

// commandLines returns sample command lines for all commands of a level and its sublevels. It visits each level once.
func commandLines(l *level, path []string, seen map[string]bool) (lines [][]string) {
	seen[l.name] = true
	for _, c := range l.commands {
		path := append(slices.Clip(path), c.name)
		if c.level != nil {
			if sub := c.level(); !seen[sub.name] {
				lines = append(lines, commandLines(sub, path, seen)...)
			}
			continue
		}
		samples := sampleArguments(c.usage, nil, nil)
		if len(samples) == 0 {
			samples = [][]string{nil}
		}
		slices.SortFunc(samples, slices.Compare) // Different placeholders have the same sample, so many lists are equal.
		for _, args := range slices.CompactFunc(samples, slices.Equal) {
			lines = append(lines, slices.Concat(path, args))
		}
	}
	return lines
}

// TestNoCommandIgnoresAWord appends an unknown word to the forms of every command. The command must fail, or the word must
// show up in its output or in a file, as the name of a new object does.
func TestNoCommandIgnoresAWord(t *testing.T) {
	t.Setenv("PATH", t.TempDir()) // No command can run ssh, systemctl or any other program.
	top := topLevel()
	top.commands = append(top.commands, globalCommands()...)
	lines := commandLines(top, nil, map[string]bool{})
	if len(lines) < 300 {
		t.Fatalf("found only %d command lines", len(lines))
	}
	for _, line := range lines {
		if line[0] == "help" || slices.Contains(line, "setnodes") || slices.Contains(line, "exclude") {
			continue // Help acts on nothing. The others keep all their words for later commands.
		}
		t.Run(strings.Join(line, " "), func(t *testing.T) {
			sh, out, calls := newTestShell(t)
			sh.agents = &agentCache{table: classes.Of()} // The real classes would ask systemd for its units.
			sh.force = !slices.Contains(line, "delete")  // Accept missing agents. A forced deletion accepts missing objects.
			t.Chdir(sh.io.Paths.Root)
			sh.setEnv("HOME", sh.io.Paths.Root)
			sh.reportError(sh.dispatch(t.Context(), append(line, unknownWord)))
			seen := out.String() + strings.Join(*calls, " ") + fmt.Sprint(sh.prefs) + contentOf(t, sh.io.Paths.Root)
			if !sh.failed && !strings.Contains(seen, unknownWord) {
				t.Errorf("the command ignores %s:\n%s", unknownWord, out)
			}
		})
	}
}

// contentOf returns the names and contents of all files below a directory.
func contentOf(t *testing.T, dir string) string {
	t.Helper()
	var all strings.Builder
	files := os.DirFS(dir)
	err := fs.WalkDir(files, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		text, err := fs.ReadFile(files, path)
		all.WriteString(path + "\n" + string(text))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all.String()
}

func TestCommandIsRefusedTogetherWithAFile(t *testing.T) {
	sh, out, _ := newTestShell(t)
	if code := run(t.Context(), sh.io, Options{}, []string{"-f", "commands.crm", "node", "standby", "alpha"}); code == 0 {
		t.Errorf("the file was ignored:\n%s", out)
	}
}

func TestAllCannotBeCombinedWithOtherWords(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	for _, line := range []string{
		"node standby --all off", "node standby alpha --all", "node maintenance --all off", "node standby alpha off",
		"node standby alpha reboot forever", "node show --all alpha",
	} {
		sh, out, _ := newTestShell(t)
		sh.runLine(t.Context(), line)
		text, err := os.ReadFile(filepath.Join(sh.io.Paths.Root, "cib.xml"))
		if err != nil || !sh.failed || string(text) != document1 {
			t.Errorf("%s: failed %t, %v\n%s%s", line, sh.failed, err, out, text)
		}
	}
}
