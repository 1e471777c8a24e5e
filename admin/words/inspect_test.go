// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package words

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"pgregory.net/rapid"
)

// read returns the commands of a text, and its findings with one on each line.
func read(text string) (commands []string, findings string) {
	for cmd, err := range Commands(iotest.HalfReader(strings.NewReader(text))) {
		if err != nil {
			findings += "error " + err.Error()
		}
		if cmd.Text != "" {
			commands = append(commands, cmd.Text)
		}
		findings += format(cmd.Findings)
	}
	return commands, findings
}

func format(list []Finding) (text string) {
	for _, f := range list {
		text += fmt.Sprintln(map[bool]string{true: "error", false: "warning"}[f.Fatal], f)
	}
	return text
}

func TestPastedTextDrawsFindingWithItsPlace(t *testing.T) {
	for text, want := range map[string]string{
		"p ip=”192.0.2.1″":                      "error line 1, column 6: ” (U+201D)",
		"\np \\\n  état=‘/run/x’":               "error line 3, column 8: ‘ (U+2018)",
		`p a="“x”"`:                             "warning line 1, column 6: “",
		"p a=1\u00a0b=2":                        "error line 1, column 6: U+00A0 looks like a space",
		"p a=\"1\u202f2\"":                      "warning line 1, column 7: U+202F",
		"p a=x\u200by":                          "error line 1, column 6: U+200B is an invisible",
		"p a=x\u00ady":                          "error line 1, column 6: U+00AD",
		"l -inf: node–2":                        "warning line 1, column 13: – (U+2013)",
		`p o="-a –v"`:                           "warning line 1, column 9: –",
		"p f=/etc/ﬁle":                          "warning line 1, column 10: ﬁ (U+FB01)",
		"p a＝1":                                 "warning line 1, column 4: ＝",
		"p a=&quot;x&quot;":                     "warning line 1, column 5: &quot;",
		"p a=caf\xe9":                           "warning line 1, column 8: the byte 0xE9",
		"p a=1 # it's “one”":                    "error line 1, column 7: # starts a comment",
		"p a=1 #one":                            "error line 1, column 7: # starts a comment",
		"group g a #one":                        "warning line 1, column 11: # starts a comment",
		"set a.b 1 # one":                       "warning line 1, column 11: # starts a comment",
		`p a=1 \ op monitor`:                    "error line 1, column 7: a backslash",
		`p a=1\ op monitor`:                     "warning line 1, column 6: a backslash",
		"p a=1 \\ # one\n  op monitor":          "error line 1, column 7: a backslash",
		"p \\\n   > a=1":                        `error line 2, column 4: the line starts with the prompt ">"`,
		"crm(live/n1)configure*# show":          "error line 1, column 1: the line starts with the prompt",
		"root# crm status":                      `error line 1, column 1: the line starts with the prompt "root#"`,
		"[root@n1 ~]# crm status":               "error line 1, column 1: the line starts with the prompt",
		"n1:~ # crm status":                     "error line 1, column 1: the line starts with the prompt",
		"$ crm status":                          "error line 1, column 1: the line starts with the prompt",
		"# crm configure property a=1":          "warning line 1, column 1: this line is a comment",
		"show | grep x":                         "error line 1, column 6: the crm shell has no pipes",
		"show\n# a\rproperty x=1\n":             "warning line 2, column 4: U+000D does not end the line",
		"# a\rproperty x=1\r":                   "error the file has carriage returns as line endings",
		"#\x00\n\x00a\x00":                      "error the file starts with NUL bytes",
		"show\np a=1\rproperty x=1\n":           "error line 2, column 6: U+000D is a line break",
		"p a=1\u2028property x=1":               "error line 1, column 6: U+2028 is a line break",
		`xml <p id="a–b"/>`:                     "warning line 1, column 13: –",
		"a\n" + strings.Repeat("x", maxLine+10): "error line 2 is longer than 16 MiB",
	} {
		if _, got := read(text); !strings.HasPrefix(got, want) {
			t.Errorf("%.40q draws %q, want %q", text, got, want)
		}
	}
}

func TestLegitimateTextDrawsNoFinding(t *testing.T) {
	for _, text := range []string{
		"primitive größe D description=\"l’été\u00a0: “a” – b, 3–5\" a=日本語 b=\"می\u200cخواهم\" c=\"it’s – fine\"",
		"location l r rule $role=Promoted #uname eq a and defined #kind",
		"node n attributes #health-disk=red x=a#b y=\"# z\" url=http://h/?a=1&b=2",
		`p a=my\ file b="x \ y" '#c' "|"`,
		"node attribute n set #health-x red",
		"cluster run ls | wc",
		`xml <p a="&quot;\" b="'"><!-- “x” # y --></p>`,
		"# a “comment” – with &amp; anything",
	} {
		if _, got := read(text); got != "" {
			t.Errorf("%q draws %s", text, got)
		}
	}
}

func TestLineEndsAndByteOrderMarksDoNotChangeCommands(t *testing.T) {
	const text = "# first\na \\\n  b=1\nc\n"
	var wide strings.Builder
	for _, c := range []byte(text) {
		wide.Write([]byte{c, 0})
	}
	for _, variant := range []string{strings.ReplaceAll(text, "\n", "\r\n"), "\ufeff" + text, "\xff\xfe" + wide.String()} {
		if got, findings := read(variant); !slices.Equal(got, []string{"a b=1", "c"}) || findings != "" {
			t.Errorf("%q is read as %q with the findings %q", variant, got, findings)
		}
	}
}

func TestArgumentsDrawTheSameFindings(t *testing.T) {
	for want, args := range map[string][]string{
		"error argument 2, character 4: ”":      {"p", "ip=”1″"},
		"error argument 2, character 4: U+00A0": {"p", "a=1\u00a0b=2"},
		"warning argument 2, character 6: –":    {"p", "o=-a –v"},
		"":                                      {"p", "description=a “b”\n– c", "", "a=x | y", "set", "b", "#c"},
	} {
		if got := format(InspectArguments(args)); !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("%q draws %q, want %q", args, got, want)
		}
	}
}

func TestQuotedWordsNeverDrawFatalFinding(t *testing.T) {
	hostile := rapid.StringOf(rapid.SampledFrom([]rune("a=#|>$'\"\\ “–ﬁ\u00a0\u200b\u2028\t&;")))
	rapid.Check(t, func(t *rapid.T) {
		word := hostile.Draw(t, "word")
		read(word + "\\\n" + word) // must not panic
		InspectArguments([]string{word, word})
		if _, got := read("p a=1 " + Quote(word)); strings.Contains(got, "error line") {
			t.Fatal(got)
		}
	})
}

func TestMarkMasksSecrets(t *testing.T) {
	for _, list := range [][]string{{"p", "api_key=hunter2", "x"}, {"set", "db.passwd", "hunter2"}, {"p", "$id:key=hunter2"}} {
		if got := Mark(list, 0); strings.Contains(got, "hunter2") {
			t.Error(got)
		}
	}
}
