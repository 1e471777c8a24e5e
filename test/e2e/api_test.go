// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// This test builds the programs in docs/operations/api.md in a module of their own, and runs them on real daemons.
func TestDocumentedAPIProgramsWorkOutsideTheModule(t *testing.T) {
	b := startBareOf(t, 1, "../..")
	one := b.Members()[0]
	b.run(one, "crm_attribute", "-n", "stonith-enabled", "-v", "false")
	b.run(one, "cibadmin", "-C", "-o", "resources", "-X", `<primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>`)

	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join("../..", name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	const module = "github.com/quorate/quorate"
	tree, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	// The module starts from our requirements, so that building it needs no network.
	files := map[string]string{
		"go.sum": read("go.sum"),
		"go.mod": strings.Replace(read("go.mod"), "module "+module, "module example", 1) +
			fmt.Sprintf("\nrequire %s v0.0.0\nreplace %[1]s => %q\n", module, tree),
	}
	for i, m := range regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(read("docs/operations/api.md"), -1) {
		files[filepath.Join(strconv.Itoa(i), "main.go")] = m[1]
	}
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for i, want := range []string{"web is running on node1\n", "uplink is fast on node1\n", "members: 1\nnode 1 says hello\n"} {
		program := filepath.Join(b.Bin, "example"+strconv.Itoa(i))
		build := exec.CommandContext(t.Context(), "go", "build", "-o", program, "./"+strconv.Itoa(i))
		build.Dir = dir
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", build, err, out)
		}
		ctx, cancel := context.WithTimeout(t.Context(), settleTimeout)
		out, err := one.Command(ctx, program).CombinedOutput()
		cancel()
		if err != nil || !strings.HasSuffix(string(out), want) {
			t.Errorf("program %d printed %q (%v), want %q at the end", i, out, err, want)
		}
	}
}
