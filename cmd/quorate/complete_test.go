// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/quick"
)

// This test checks that the shell completion scripts list only tools that support completion. The scripts get
// their suggestions by running the tool with a completion request. A tool without completion support might execute
// that request as a real command.
func TestCompletionScriptsListOnlySupportedTools(t *testing.T) {
	zsh, err := os.ReadFile("../../dist/completions/_quorate")
	if err != nil {
		t.Fatal(err)
	}
	bash, err := os.ReadFile("../../dist/completions/quorate")
	if err != nil {
		t.Fatal(err)
	}
	first, _, _ := strings.Cut(string(zsh), "\n")
	asked := strings.Fields(strings.TrimPrefix(first, "#compdef "))
	_, list, _ := strings.Cut(string(bash), "-F _quorate ")
	if got := strings.Fields(strings.ReplaceAll(list, "\\\n", " ")); !slices.Equal(got, asked) {
		t.Errorf("bash asks %v, zsh %v", got, asked)
	}
	for _, name := range asked {
		tool, ok := find(name)
		if !ok {
			t.Errorf("there is no tool %s", name)
			continue
		}
		if name == "crm" || strings.HasPrefix(name, "corosync") {
			continue // these tools use a different completion protocol; see completion.txtar
		}
		var out, errs bytes.Buffer
		stdio := &cli.IO{Stdout: &out, Stderr: &errs, Env: func(string) string { return "" }, Tool: name}
		stdio.Paths.Root = t.TempDir()
		if code := tool.Run(t.Context(), stdio, []string{"--complete-word", name, "--he"}); code != 0 || out.String() != "--help\n" || errs.Len() > 0 {
			t.Errorf("%s answers %d %q %q", name, code, &out, &errs)
		}
	}
}

func TestCompletionOffersClusterObjects(t *testing.T) {
	file := filepath.Join(t.TempDir(), "cib.xml")
	const text = `<cib><configuration><crm_config/><nodes><node id="1" uname="node1"/><node id="2" uname="other"/></nodes>` +
		`<resources><clone id="c"><primitive id="web" class="lsb" type="x"/></clone></resources><constraints/></configuration><status/></cib>`
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ tool, previous, word, want string }{
		{"crm_standby", "--node", "", "node1\nother\n"},
		{"crm_standby", "-N", "no", "node1\n"},
		{"crm_resource", "-r", "", "web\nc\n"},
		{"crm_resource", "-Lr", "w", "web\n"},
		{"crm_resource", "--output-as", "", "text\nxml\n"},
		{"crm_resource", "web", "we", ""},
	} {
		var out bytes.Buffer
		stdio := &cli.IO{Stdout: &out, Stderr: &out, Env: func(name string) string { return map[string]string{"CIB_file": file}[name] }, Tool: c.tool}
		tool, _ := find(c.tool)
		quick.CarryOut(t.Context(), tool, stdio, []string{"--complete-word", c.previous, c.word})
		if out.String() != c.want {
			t.Errorf("%s %s %s: %q, want %q", c.tool, c.previous, c.word, &out, c.want)
		}
	}
}
