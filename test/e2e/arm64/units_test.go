// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package arm64

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// unemulated lists the tests that need a kernel interface that the emulator lacks, by directory.
var unemulated = map[string][]string{
	// This test truncates shared memory, and the emulator reports the resulting SIGBUS without its address.
	"internal/qb": {"TestDamageEndsOnlyThatConnection"},
}

// largePages lists the packages that also run with pages of 64 KiB, which some arm64 kernels have.
var largePages = []string{"internal/qb", "messaging/native"}

// dependentPackages returns the directories of the packages that use raw memory or the machine's byte order.
// It leaves out agents/shipped, because most of its tests start processes in new namespaces, which the emulator cannot do.
func dependentPackages(t *testing.T) []string {
	t.Helper()
	files := run(t, "git", "-c", "safe.directory=*", "grep", "-lE", `"unsafe"$|binary\.NativeEndian`, "--",
		"*.go", ":!*.pb.go", ":!*_test.go", ":!test", ":!agents/shipped")
	var dirs []string
	for file := range strings.FieldsSeq(files) {
		dirs = append(dirs, filepath.Dir(file))
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

func TestArchitectureDependentPackages(t *testing.T) {
	compile := func(t *testing.T, dir string) {
		t.Helper()
		argv := []string{"env", "GOARCH=arm64", "go", "test", "-vet=off", "-c", "-o", dir}
		for _, p := range dependentPackages(t) {
			argv = append(argv, "./"+p)
		}
		run(t, argv...)
	}
	emulate(t, compile, func(t *testing.T, dir string) {
		t.Helper()
		for _, p := range dependentPackages(t) {
			t.Run(p, func(t *testing.T) { runTests(t, dir, p) })
		}
		for _, p := range largePages {
			t.Run(p+"-64k", func(t *testing.T) { runTests(t, dir, p, "QEMU_PAGESIZE=65536") })
		}
	})
}

func runTests(t *testing.T, dir, pkg string, environ ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), filepath.Join(dir, filepath.Base(pkg)+".test"), "-test.v", "-test.timeout=4m",
		"-test.skip=^("+strings.Join(unemulated[pkg], "|")+")$")
	cmd.Dir = filepath.Join(top, pkg)
	cmd.Env = slices.Concat(os.Environ(), []string{"QUORATE_TEST_TIER=quick"}, environ)
	out, err := cmd.CombinedOutput()
	passed, skipped := strings.Count(string(out), "\n--- PASS: "), strings.Count(string(out), "\n--- SKIP: ")
	t.Logf("%d tests passed, and %d were skipped", passed, skipped)
	if err != nil || passed == 0 {
		t.Errorf("%v\n%s", err, out)
	}
}
