// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package words

import (
	"errors"
	"slices"
	"testing"
)

func TestArgumentsLoseTheirQuotationMarks(t *testing.T) {
	for _, tc := range []struct{ args, want []string }{
		{[]string{`a="1"`, `b='2'`, `"c"`, `$id="x"`, `d=""`, `""`}, []string{"a=1", "b=2", "c", "$id=x", "d=", ""}},
		{[]string{`a="one`, `two`, `three"`, "op"}, []string{"a=one two three", "op"}},
		{[]string{`a='{"k":"v"}'`, `b="it's"`, `c="\"x\""`}, []string{`a={"k":"v"}`, "b=it's", `c="x"`}},
		{[]string{`a="it's mine"`, `b="x y" c='z'`}, []string{"a=it's mine", "b=x y", "c=z"}},
		{[]string{"", "cleanup", "web\n", ""}, []string{"cleanup", "web"}},
	} {
		got, altered, err := FromArguments(tc.args)
		if !slices.Equal(got, tc.want) || altered != nil || err != nil {
			t.Errorf("%q: got %q, altered %v, error %v; want %q", tc.args, got, altered, err, tc.want)
		}
	}
}

func TestArgumentsThatAShellUnquotedStayAsTheyAre(t *testing.T) {
	for _, args := range [][]string{
		{"a=one two", `b="x y"`, `c={"k": "it's"}`, `d=sh -c "echo 'x'"`, `e=C:\\a b\`, "f=x\ty", "g=x\ny"},
		{`<primitive id="a" description="it's"/>`, `sed 's/a/b/'`, `a="x" isn't closed`},
		{"a=it's", "op"},
		{"a=it's", "b=it's mine"},
		{`a=5"`},
		{`a=x\`},
		{"param", "web", "set", "name", ""},
		{"options", "user", ""},
	} {
		got, altered, err := FromArguments(args)
		if !slices.Equal(got, args) || altered != nil || err != nil {
			t.Errorf("%q: got %q, altered %v, error %v", args, got, altered, err)
		}
	}
}

func TestCharactersRemovedFromWithinAValueAreReported(t *testing.T) {
	got, altered, err := FromArguments([]string{`a={"k":1}`, "b=1", `c=x\.y`, `d=x\`, "y", `e="x"y`})
	want := []string{"a={k:1}", "b=1", "c=x.y", "d=x y", "e=xy"}
	if !slices.Equal(got, want) || !slices.Equal(altered, []int{0, 2, 3, 5}) || err != nil {
		t.Errorf("got %q, altered %v, error %v", got, altered, err)
	}
}

func TestUnclosedQuotedValueIsAnError(t *testing.T) {
	for _, args := range [][]string{{`a="one`}, {`'one`, "two"}, {`a="one`, "b=x y"}} {
		if got, _, err := FromArguments(args); !errors.Is(err, ErrQuote) {
			t.Errorf("%q: got %q, error %v", args, got, err)
		}
	}
}
