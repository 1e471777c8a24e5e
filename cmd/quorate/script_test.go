// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/quorate/man"
)

// TestMain registers each tool as a testscript command that re-executes the test binary.
// The scripts work on CIB files and need no cluster.
func TestMain(m *testing.M) {
	commands := map[string]func(){
		"quorate": func() { os.Exit(dispatch(context.Background(), append([]string{"quorate"}, os.Args[1:]...))) },
	}
	for _, t := range tools() {
		commands[t.Name] = func() { os.Exit(dispatch(context.Background(), append([]string{t.Name}, os.Args[1:]...))) }
	}
	delete(commands, "install") // this tool would hide the system's install(1)
	testscript.Main(m, commands)
}

func TestToolScriptsPass(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir:                 "testdata/script",
		RequireExplicitExec: true,
		Setup: func(env *testscript.Env) error {
			env.Setenv("TZ", "UTC")
			env.Setenv("QUORATE_ROOT", env.WorkDir)
			source, err := filepath.Abs("../..")
			if err != nil {
				return err
			}
			env.Setenv("COMPLETIONS", filepath.Join(source, "dist/completions"))
			// Install the shipped agents, because the machine that runs the test might have no others.
			return os.CopyFS(filepath.Join(env.WorkDir, "usr/lib/quorate/ocf"), os.DirFS(filepath.Join(source, "agents/scripts/ocf")))
		},
	})
}

func TestEachToolHasUniqueNameAndSummary(t *testing.T) {
	seen := map[string]bool{}
	for _, tool := range tools() {
		if seen[tool.Name] {
			t.Errorf("two tools are named %s", tool.Name)
		}
		seen[tool.Name] = true
		if tool.Short == "" || tool.Run == nil {
			t.Errorf("%s: missing summary or Run function", tool.Name)
		}
	}
}

func TestEachToolHasManualPage(t *testing.T) {
	for _, tool := range tools() {
		if tool.Dir == cli.NoLink {
			continue
		}
		if _, err := os.Stat(filepath.Join("../../docs/man", tool.Name+".8")); err != nil {
			t.Errorf("%s: %v; run make generate to create the page", tool.Name, err)
		}
	}
}

// TestGeneratedManPagesAreUpToDate regenerates all pages and compares them with those in docs.
func TestGeneratedManPagesAreUpToDate(t *testing.T) {
	const docs = "../../docs"
	tmp := t.TempDir()
	for _, dir := range []string{"man", "operations"} {
		if err := os.Mkdir(filepath.Join(tmp, dir), 0o750); err != nil {
			t.Fatal(err)
		}
	}
	if code := man.Generate(t.Context(), tools(), []string{filepath.Join(docs, "man/src"), filepath.Join(tmp, "man"), filepath.Join(tmp, "operations")}); code != 0 {
		t.Fatal("exit status", code)
	}
	pages, err := filepath.Glob(filepath.Join(tmp, "*/*"))
	if err != nil || len(pages) < 10 {
		t.Fatalf("%d pages were generated, %v", len(pages), err)
	}
	for _, page := range pages {
		want, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		name, _ := filepath.Rel(tmp, page)
		if have, err := os.ReadFile(filepath.Join(docs, name)); err != nil || string(have) != string(want) {
			t.Errorf("docs/%s is not what make generate writes (%v)", name, err)
		}
	}
}
