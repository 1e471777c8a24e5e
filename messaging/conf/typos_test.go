// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const validConfig = "totem {\ncluster_name: mail\ntoken: 900\n}\nnodelist {\nnode {\nname: mx1\nring0_addr: 192.0.2.1\n}\n}\n"

func TestEncodingAndLineEndingsDoNotChangeMeaning(t *testing.T) {
	want, err := Read("f", []byte(validConfig))
	if err != nil {
		t.Fatal(err)
	}
	wide := "\xff\xfe" + strings.Join(strings.Split(validConfig, ""), "\x00") + "\x00"
	for text, warnings := range map[string]int{"\uFEFF" + validConfig: 0, wide: 1, strings.ReplaceAll(validConfig, "\n", "\r\n"): 0} {
		got, err := Read("f", []byte(text))
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		if diff := cmp.Diff(want.Entries, got.Entries); diff != "" || len(got.Warnings) != warnings {
			t.Errorf("%q: warnings %v\n%s", text, got.Warnings, diff)
		}
	}
	cr := strings.ReplaceAll("# note\n"+validConfig, "\n", "\r")
	if _, err := Read("f", []byte(cr)); err == nil || !strings.Contains(err.Error(), "carriage returns") {
		t.Errorf("a file with carriage returns as line endings returns the error %v", err)
	}
	if _, err := Parse("f", []byte(wide)); err == nil || !strings.Contains(err.Error(), "UTF-16") {
		t.Errorf("Parse accepts UTF-16: %v", err)
	}
}

func TestTyposAreReportedWithLineAndCause(t *testing.T) {
	for _, c := range []struct{ old, typed, want string }{
		{"totem", "Totem", `error: f:1: unknown section "Totem" (did you mean "totem"?)`},
		{"nodelist", "NODELIST", `error: f:5: unknown section "NODELIST" (did you mean "nodelist"?)`},
		{"token", "TOKEN", `(did you mean "token"?) is stored`},
		{"mx1", "mx1  # old", `f:7: nodelist.node.name: "# old" is part of the value`},
		{"mail", "“mail”", "f:2: totem.cluster_name: the typographic quotes"},
		{"mx1", "mx–1", "typographic dash"},
		{"mx1", "mx1\u200b", "invisible"},
		{"900", `"900"`, "was given (the quotes are part"},
		{"900", "900;", `was given (the ";" at the end`},
		{"token:", "token =", `(write "key: value")`},
		{"node {", "node { # first", "(" + ownLine + ")"},
		{"token: 900", "cluster_uuid: 5e1f", "[]"},
	} {
		cfg, err := Read("f", []byte(strings.Replace(validConfig, c.old, c.typed, 1)))
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(cfg.Warnings)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%q: got %s, want %s", c.typed, got, c.want)
		}
	}
}
