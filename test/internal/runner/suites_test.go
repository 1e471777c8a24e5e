// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const moduleRoot = "../../.."

// This test checks the table of suites against the tests of this module.
func TestEveryTestBelongsToOneSuite(t *testing.T) {
	packages, err := listPackages(t.Context(), "go", moduleRoot)
	if err != nil {
		t.Fatal(err)
	}
	checkEveryTestFileIsListed(t, packages)
	tests, err := findTests(packages)
	if err != nil {
		t.Fatal(err)
	}
	suites := planSuites(rules, exceptions, tests)
	for _, e := range exceptions {
		if !slices.ContainsFunc(tests, e.matches) {
			t.Errorf("the exception for %s %s names no test", e.dir, e.test)
		}
	}
	if last := rules[len(rules)-1]; slices.ContainsFunc(tests, func(x test) bool { return !last.matches(x) }) {
		t.Errorf("the last rule, %s, must match every test", last.name)
	}
	for _, r := range rules {
		if _, err := selectSuites(suites, "list", []string{r.name}); err != nil {
			t.Errorf("the rule %s matches no test", r.name)
		}
	}
}

// checkEveryTestFileIsListed reports test files that "go test ./..." does not see, for example because they have a build
// constraint or belong to another module.
func checkEveryTestFileIsListed(t *testing.T, packages []*testPackage) {
	t.Helper()
	listed := map[string]bool{}
	for _, p := range packages {
		for _, file := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
			listed[path.Join(p.relativeDir(), file)] = true
		}
	}
	// The directory bin holds build output.
	ignored := []string{".git", "bin"}
	err := fs.WalkDir(os.DirFS(moduleRoot), ".", func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (slices.Contains(ignored, file) || entry.Name() == "testdata"):
			return fs.SkipDir
		case strings.HasSuffix(file, "_test.go") && !listed[file]:
			t.Errorf("no suite runs %s; put it in this module, and use tier.RequireFull instead of a build constraint", file)
		case strings.HasSuffix(file, "_test.go"):
			_, err = os.Stat(filepath.Join(moduleRoot, file)) // Go's test cache then notices changes to the file.
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestTestsAreAssignedToTheFirstMatchingRule(t *testing.T) {
	r := sampleModule(t, map[string]string{
		"lib": `func TestPlain(t *testing.T) {}
func TestTool(t *testing.T) {}
func Testify() {}
func FuzzInput(f *testing.F) {}
func TestMain(m *testing.M) { m.Run() }
func Example() {
	// Output:
}
func Example_unchecked() {}`,
		"test/nodes": `func TestA(t *testing.T) {}
func TestB(t *testing.T) { helper() }
func TestC(t *testing.T) {}
func TestD(t *testing.T) { t.Log(t.needServers) }
func helper() { helper(); needServers() }`,
		"test/novel/sub": `func TestNew(t *testing.T) { testing.Short() }
func TestNewer(t *testing.T) {}`,
	})
	packages, err := listPackages(t.Context(), r.goCommand, r.root)
	if err != nil {
		t.Fatal(err)
	}
	tests, err := findTests(packages)
	if err != nil {
		t.Fatal(err)
	}
	table := []rule{
		{name: "other", files: "^other"},
		{name: "servers", uses: []string{"needServers"}},
		{name: "short", uses: []string{"testing.Short"}, parts: parts(2)},
		{name: "nodes", dirs: []string{"test/nodes"}, shardSize: 2},
		{name: "unit", files: "^sample|^$"},
	}
	suites := planSuites(table, []exception{{dir: "lib", test: "TestTool"}}, tests)
	var got strings.Builder
	printTests(&got, suites)
	const want = `servers test/nodes TestB
short-1 test/novel/sub TestNew
short-2 test/novel/sub TestNew
nodes-1 test/nodes TestA
nodes-1 test/nodes TestD
nodes-2 test/nodes TestC
unit lib TestPlain
unit lib FuzzInput
unit lib Example
unit test/novel/sub TestNewer
`
	if diff := cmp.Diff(want, got.String()); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
	for name, want := range map[string]int{"nodes": 2, "nodes-2": 1, "node": 0, "nodes-3": 0} {
		if got, err := selectSuites(suites, "list", []string{name}); len(got) != want || (err != nil) != (want == 0) {
			t.Errorf("%q selects %d suites with the error %v, want %d suites", name, len(got), err, want)
		}
	}
}
