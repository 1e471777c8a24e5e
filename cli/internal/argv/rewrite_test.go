// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package argv

import (
	"io"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func testFlags() *pflag.FlagSet {
	fs := pflag.NewFlagSet("tool", pflag.ContinueOnError)
	fs.SetOutput(io.Discard)
	fs.BoolP("query", "Q", false, "")
	fs.BoolP("quiet", "q", false, "")
	fs.BoolFuncP("live", "L", "", func(string) error { return nil })
	fs.StringP("scope", "o", "", "")
	fs.Bool("score", false, "")
	fs.StringP("level", "m", "", "")
	OptionalValue(fs.Lookup("level"), "2")
	Alias(fs, "scope", "section", "S")
	AllowAbbreviations(fs, "score")
	fs.BoolP("help", "?", false, "")
	return fs
}

func TestRewrite(t *testing.T) {
	for _, tt := range []struct{ in, want string }{
		{"-LQq", "-L -Q -q"},
		{"-Qonodes", "-Q -onodes"},
		{"-Qo nodes", "-Q -o nodes"},
		{"-o -Qm3 --scope --que -S --help", "-o -Qm3 --scope --que -S --help"},
		{"-o -- -Qq", "-o -- -Q -q"},
		{"-Qm3", "-Q --level=3"},
		{"-m=3", "-m=3"},
		{"-Qm 3", "-Q --level=3"},
		{"--level 3", "--level=3"},
		{"-m -Q", "-m -Q"},
		{"--level a=b", "--level a=b"},
		{"--que --sco nodes --sec=x --lev 1", "--query --scope nodes --section=x --level=1"},
		{"--score --vers", "--score --version"},
		{"-Q --help --nonsense", "-Q --help"},
		{"-Qh -Z", "-Q --help"},
		{"-?Z", "--help"},
		{"--he", "--help"},
		{"--help-output x", "--help"},
		{"--help-nonsense", "--help-nonsense"},
		{"-QZq --nonsense", "-Q -Zq --nonsense"},
		{"a - -- -Qq --help", "a - -- -Qq --help"},
		{"--qu", "option --qu is ambiguous; use one of --query, --quiet"},
	} {
		words, err := Rewrite(testFlags(), strings.Fields(tt.in))
		got := strings.Join(words, " ")
		if err != nil {
			got = err.Error()
		}
		if got != tt.want {
			t.Errorf("Rewrite(%s) = %s, want %s", tt.in, got, tt.want)
		}
	}
}

func TestAbbreviationsAreOffByDefault(t *testing.T) {
	fs := pflag.NewFlagSet("tool", pflag.ContinueOnError)
	fs.Bool("query", false, "")
	if got, err := Rewrite(fs, []string{"--que", "--he"}); err != nil || strings.Join(got, " ") != "--que --he" {
		t.Errorf("Rewrite returned %q, %v, want the words unchanged", got, err)
	}
}

// FuzzRewriteKeepsValues checks that any word reaches the tool unchanged as the value of an option.
func FuzzRewriteKeepsValues(f *testing.F) {
	f.Add("-Qm3", "--que")
	f.Add("--help", "-é")
	f.Fuzz(func(t *testing.T, value, other string) {
		_, _ = Rewrite(testFlags(), []string{other, value}) // This must not panic.
		fs := testFlags()
		words, err := Rewrite(fs, []string{"-Qo", value})
		if err == nil {
			err = fs.Parse(words)
		}
		if got := fs.Lookup("scope").Value.String(); err != nil || got != value {
			t.Errorf("the value %q arrives as %q (error: %v)", value, got, err)
		}
	})
}
