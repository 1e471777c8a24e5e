// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package schema

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/testkit/tier"
)

// Like Pacemaker's test runner, this test runs the transformation on every file, whether or not the file needs it.
func TestUpgradeStepsPassPacemakerRegressionTests(t *testing.T) {
	dir := filepath.Join(tier.PacemakerSource(t), "cts/schemas")
	for _, s := range []struct {
		directory, last string
		run             func(*etree.Element, func(string)) error
		to              version
	}{
		{"test-2", "2", upgrade210, v30},
		{"test-3", "99", upgrade310, v40},
	} {
		files, _ := filepath.Glob(filepath.Join(dir, s.directory, "xml", "*.xml"))
		if len(files) == 0 {
			t.Errorf("%s has no files", filepath.Join(dir, s.directory))
		}
		for _, f := range files {
			name := strings.TrimSuffix(filepath.Base(f), ".xml")
			t.Run(s.directory+"/"+name, func(t *testing.T) {
				got, notes := parseFile(t, f), []string{}
				if err := s.run(got, func(n string) { notes = append(notes, n) }); err != nil {
					t.Fatal(err)
				}
				document.Set(got, "validate-with", schemaNames[s.to])
				want := parseFile(t, filepath.Join(dir, s.directory, "ref", name+".ref-"+s.last))
				if d := cmp.Diff(formatWithoutComments(want), formatWithoutComments(got)); d != "" {
					t.Errorf("-classic +ours\n%s", d)
				}
				if d := cmp.Diff(messagesIn(t, filepath.Join(dir, s.directory, "ref.err", name+".ref.err-*")), notes); d != "" {
					t.Logf("notes: -classic +ours\n%s", d)
				}
			})
		}
	}
}

func parseFile(t *testing.T, path string) *etree.Element {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	root, err := document.Parse(text)
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return root
}

// formatWithoutComments formats a document without its comments.
func formatWithoutComments(root *etree.Element) string {
	root = document.Clone(root)
	walkTree(root, func(e *etree.Element) {
		var kept []etree.Token
		for _, k := range e.Child {
			if _, comment := k.(*etree.Comment); !comment {
				kept = append(kept, k)
			}
		}
		e.Child = kept
	})
	return string(document.Format(root))
}

// messagesIn reads the files that match pattern, and returns the messages in them. The files hold the output of
// Pacemaker's upgrade style sheets.
func messagesIn(t *testing.T, pattern string) []string {
	t.Helper()
	files, _ := filepath.Glob(pattern)
	all := []string{}
	for _, f := range files {
		text, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			if line = strings.TrimSpace(line); line != "" {
				all = append(all, line)
			}
		}
	}
	return all
}
