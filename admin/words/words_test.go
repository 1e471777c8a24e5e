// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package words

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

func TestSplitFollowsShellRules(t *testing.T) {
	for line, want := range map[string][]string{
		`a  b	c`:             {"a", "b", "c"},
		`x="a b" 'c d'e`:     {"x=a b", "c de"},
		`"say \"hi\"" a\ b`:  {`say "hi"`, "a b"},
		`"C:\dir" '\n' "\\"`: {`C:\dir`, `\n`, `\`},
		`a "" #b`:            {"a", "", "#b"},
		``:                   nil,
	} {
		got, err := Split(line)
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("Split(%q) = %q, %v; want %q", line, got, err, want)
		}
	}
	for line, want := range map[string]error{`a "b`: ErrQuote, `it's`: ErrQuote, `a \`: ErrEscape} {
		if _, err := Split(line); !errors.Is(err, want) {
			t.Errorf("Split(%q) = %v, want %v", line, err, want)
		}
	}
}

func TestQuotingRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		list := rapid.SliceOf(rapid.StringOf(rapid.SampledFrom([]rune(`ab=.-#$'"\ é`+"\t\n")))).Draw(t, "words")
		quoted := make([]string, len(list))
		for i, w := range list {
			quoted[i] = Quote(w)
		}
		for _, line := range []string{strings.Join(quoted, " "), Join(list)} {
			got, err := Split(line)
			if err != nil || !slices.Equal(got, list) {
				t.Fatalf("%q reads back as %q, %v", line, got, err)
			}
		}
	})
}

func TestCommandsContinueOverSeveralLines(t *testing.T) {
	text := `# first
one \
  two \
  three

# lost, since a blank line follows

# kept
four \

five "a \
b"
six \
  # an option that is off for now
  seven \
  # the last clause is off
eight
nine \`
	want := []Command{
		{Text: "one two three", Line: 2, Comments: []string{"# first"}},
		{Text: "four", Line: 9, Comments: []string{"# kept"}},
		{Text: `five "ab"`, Line: 11, Findings: []Finding{{Place: "line 12, column 1", Text: "a quoted value continues on this line, " +
			"and the spaces around the line break are dropped; put the value on one line"}}},
		{Text: "six seven", Line: 13},
		{Text: "eight", Line: 17},
		{Text: "nine", Line: 18},
	}
	var got []Command
	for cmd, err := range Commands(strings.NewReader(text)) {
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, cmd)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
