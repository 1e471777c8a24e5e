// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"encoding/json"
	"fmt"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// mutantSwitch is a source file that is added to each edited package. All mutants are compiled into
// one program, and the variable in this file selects the active one.
const mutantSwitch = `package %s

import "os"

var activeMutant = os.Getenv("QUORATE_MUTANT")
`

// mutatedSources applies the edits of all mutants. It returns the contents of the edited files,
// keyed by absolute path.
func mutatedSources(t *testing.T) map[string]string {
	t.Helper()
	conditions := map[edit][]string{}
	for _, name := range slices.Sorted(maps.Keys(mutants)) {
		for _, e := range mutants[name] {
			conditions[e] = append(conditions[e], fmt.Sprintf("activeMutant == %q", name))
		}
	}
	sources := map[string]string{}
	for e, names := range conditions {
		path, err := filepath.Abs(filepath.Join("..", "..", "..", e.file))
		if err != nil {
			t.Fatal(err)
		}
		original, err := os.ReadFile(path)
		if n := strings.Count(string(original), e.old); err != nil || n != 1 {
			t.Errorf("%q occurs %d times in %s (%v); adapt the mutant to the code", e.old, n, e.file, err)
			continue
		}
		if sources[path] == "" {
			sources[path] = string(original)
		}
		condition := "(" + strings.Join(names, " || ") + ")"
		replacement := strings.NewReplacer("$0", e.old, "MUTANT", condition).Replace(e.replacement)
		sources[path] = strings.Replace(sources[path], e.old, replacement, 1)
		file, err := parser.ParseFile(token.NewFileSet(), path, sources[path], parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		sources[filepath.Join(filepath.Dir(path), "mutant.go")] = fmt.Sprintf(mutantSwitch, file.Name.Name)
	}
	return sources
}

func TestMutantsMatchCurrentSource(t *testing.T) {
	mutatedSources(t)
	for name := range mutants {
		loadScenario(t, name)
	}
}

// buildMutants compiles this package's tests together with all mutants, and returns the path of the test binary.
func buildMutants(t *testing.T) string {
	t.Helper()
	dir, replace := t.TempDir(), map[string]string{}
	write := func(name string, data []byte) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for path, text := range mutatedSources(t) {
		replace[path] = write(fmt.Sprint(len(replace), ".go"), []byte(text))
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(dir, "mutants.test")
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-ldflags=-s",
		"-overlay", write("overlay.json", overlay), "-o", program)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("go test -c: %v\n%s", err, out)
	}
	return program
}

var verdict = regexp.MustCompile(`FAILURE ((?:G\d|expect): .*)`)

// replayMutant runs a seed or a scenario file with the named mutant enabled. An empty name enables no
// mutant. It returns the violated guarantee, or "" if the run passes.
func replayMutant(t *testing.T, program, mutant, scenario string) string {
	t.Helper()
	run := exec.CommandContext(t.Context(), program, "-test.run=Replay", "-replay="+scenario)
	run.Env = append(os.Environ(), "QUORATE_MUTANT="+mutant)
	out, err := run.CombinedOutput()
	if found := verdict.FindSubmatch(out); found != nil {
		return string(found[1])
	}
	if err != nil {
		t.Errorf("%s with the mutant %q ends without a verdict: %v", scenario, mutant, err)
	}
	return ""
}

func TestMutantsAreCaught(t *testing.T) {
	tier.RequireFull(t)
	program := buildMutants(t)
	for _, name := range slices.Sorted(maps.Keys(mutants)) {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "scenario.txt")
			for _, s := range withEachTiming(loadScenario(t, name)) {
				if err := os.WriteFile(file, []byte(s.String()), 0o600); err != nil {
					t.Fatal(err)
				}
				failure := replayMutant(t, program, name, file)
				if failure == "" {
					continue
				}
				t.Logf("caught by %s", failure)
				if failure := replayMutant(t, program, "", file); failure != "" {
					t.Errorf("the scenario fails without the mutant too: %s\n%s", failure, s)
				}
				return
			}
			t.Error("the scenario does not catch the mutant")
		})
	}
}
