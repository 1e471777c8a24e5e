// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package envfile

import (
	"errors"
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func outer(name string) string { return map[string]string{"OUTER": "o p"}[name] }

func TestParseAgreesWithTheShell(t *testing.T) {
	for _, text := range []string{
		"A=1\nB=2",
		"# A=0\n\n  A=1 # it's one\nB=x#y\n",
		"export A=1 B=2\n",
		"A=1; export A; B=2;\n",
		"A=1\nexport A B\nB=2",
		`A="a 'b' \"c\" \$d \\ \e" B='a "b" $c \d'`,
		"A=\"one;\ntwo\"\nB=a\\\nb",
		`A=a\ b\;c B=x"y z"'w'`,
		`A=$OUTER:/x B="${A}y$UNSET"`,
		`A=${UNSET:-a b} B=${OUTER:-c}`,
		"A=1\nA=2\nB=$A$A",
		"A= B=\"\"",
		`A=a$ B="b$"`,
		"A=ü B=' '",
	} {
		cmd := exec.CommandContext(t.Context(), "/bin/sh", "-c", text+"\nprintf '%s\\0%s' \"$A\" \"$B\"")
		cmd.Env = []string{"OUTER=" + outer("OUTER")}
		want, err := cmd.Output()
		if err != nil {
			t.Fatalf("sh cannot run %q: %v", text, err)
		}
		vars, problems := Parse([]byte(text), outer)
		if got := vars["A"] + "\x00" + vars["B"]; got != string(want) || len(problems) > 0 {
			t.Errorf("%q: got %q and the problems %v, but the shell has %q", text, got, problems, want)
		}
	}
}

func TestParseAcceptsFilesForSystemdAndFromOtherEditors(t *testing.T) {
	want := map[string]string{"A": "/dev/a;/dev/b", "B": "-n node1"}
	for _, text := range []string{
		"A=/dev/a;/dev/b\nB=-n node1\n",
		"A = /dev/a;/dev/b \nB= -n node1 # the slot\n",
		"\ufeffA=\"/dev/a;/dev/b\"\r\nB='-n node1'\r\n",
	} {
		vars, problems := Parse([]byte(text), outer)
		if diff := cmp.Diff(want, vars); diff != "" || len(problems) > 0 {
			t.Errorf("%q: problems %v (-want +got):\n%s", text, problems, diff)
		}
	}
}

func TestParseReportsWhatOnlyAShellCanEvaluate(t *testing.T) {
	for text, want := range map[string]string{
		"\nA=$(secret x=y)":                      "line 2: A is ignored, because its value is the output of a command",
		"A=\"`secret`\"":                         "line 1: A is ignored, because its value is the output of a command",
		"A=${secret%x}":                          "line 1: A is ignored, because only $NAME",
		"A='secret":                              "line 1: A is ignored, because a closing quotation mark is missing",
		"# x\n. /etc/secret":                     "line 2: the line is ignored",
		"if secret; then\nA=1\nfi":               "line 2: A is ignored, because the assignment is part of a shell command",
		"if secret; then :; fi":                  "line 1: the line is ignored",
		"f() {\nA=secret\n}":                     "line 2: A is ignored",
		"A=secret\x00":                           "line 1: A is ignored, because the value is too long or contains a NUL byte",
		"A=" + strings.Repeat("$OUTER", 100_000): "line 1: A is ignored, because the value is too long",
	} {
		vars, problems := Parse([]byte(text+"\nB=2"), outer)
		if err := errors.Join(problems...); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%.40q: got the problems %v, want %q", text, err, want)
		}
		if diff := cmp.Diff(map[string]string{"B": "2"}, vars); diff != "" {
			t.Errorf("%.40q (-want +got):\n%s", text, diff)
		}
	}
}

func TestParseAsSystemdKeepsWhatAShellWouldInterpret(t *testing.T) {
	got := ParseAsSystemd([]byte("; x=1\nexport A=1\nB=$x # y\r\nC=\"a;\nb\"\nD=a;b c=d \n"))
	if diff := cmp.Diff(map[string]string{"B": "$x # y", "C": "a;\nb", "D": "a;b c=d"}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestCarriageReturnsAsLineEndingsAreReported(t *testing.T) {
	vars, problems := Parse([]byte("# note\rA=1\r"), outer)
	if len(vars) != 0 || len(problems) != 1 || !strings.Contains(problems[0].Error(), "carriage returns") {
		t.Errorf("variables %v, problems %v", vars, problems)
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte("export A=\"${B:-c}\\\n\" D='e' # f\nif x; then\nG=$(h)\nfi"))
	f.Fuzz(func(t *testing.T, data []byte) {
		vars, _ := Parse(data, outer)
		for _, vars := range []map[string]string{vars, ParseAsSystemd(data)} {
			for name, value := range vars {
				if leadingName(name) != name || len(value) > maxValue || strings.ContainsRune(value, 0) {
					t.Errorf("%q=%q cannot be passed to a program", name, value)
				}
			}
		}
	})
}
