// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package arm64

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testkit/tier"
)

const (
	top = "../../.."
	// filesVariable is set in the namespace. It names the directory that the test has prepared.
	filesVariable = "QUORATE_EMULATED_FILES"
	// binaryFormat matches the ELF header of an arm64 program. The flag P passes the program's name on, which selects the tool.
	binaryFormat = `:arm64:M::\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00` +
		`:\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\xfe\xff\xff\xff:EMULATOR:PF`
)

// run runs a command in the top directory of the source tree, and returns its output.
func run(t *testing.T, argv ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	cmd.Dir = top
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// emulate lets prepare fill a directory, and then calls body in a new process that can run arm64 programs. That process
// has only a loopback network, and all processes that it starts end with it.
func emulate(t *testing.T, prepare, body func(t *testing.T, dir string)) {
	t.Helper()
	tier.RequireFull(t)
	if dir := os.Getenv(filesVariable); dir != "" {
		setUpNamespace(t, filepath.Join(dir, "qemu"))
		body(t, dir)
		return
	}
	if os.Geteuid() != 0 {
		tier.Missing(t, "the tests for arm64 need root, to map all users into a namespace")
	}
	dir := t.TempDir()
	must(t, os.Chmod(filepath.Dir(dir), 0o755)) // the nodes run as another user
	must(t, os.Chmod(dir, 0o755))
	run(t, "cp", filepath.Join(tier.Debian(t, "qemu-user", "qemu-user-static"), "usr/bin/qemu-aarch64-static"), filepath.Join(dir, "qemu"))
	prepare(t, dir)

	users := []syscall.SysProcIDMap{{Size: 1 << 16}}
	// The shell is the namespace's first process, and collects the orphans.
	cmd := exec.CommandContext(t.Context(), "sh", "-c", `"$@"; exit`, "sh", os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v", "-test.timeout=20m")
	cmd.Env = append(os.Environ(), filesVariable+"="+dir)
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  unix.CLONE_NEWUSER | unix.CLONE_NEWNS | unix.CLONE_NEWNET | unix.CLONE_NEWPID,
		UidMappings: users, GidMappings: users, GidMappingsEnableSetgroups: true,
	}
	out, err := cmd.CombinedOutput()
	t.Logf("in the namespace:\n%s", out)
	if err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()+" ") {
		t.Fatalf("the test did not pass in its namespace: %v", err)
	}
}

func setUpNamespace(t *testing.T, emulator string) {
	t.Helper()
	if users, _ := os.ReadFile("/proc/self/uid_map"); strings.Join(strings.Fields(string(users)), " ") != "0 0 65536" {
		t.Fatalf("%s is set outside the test's own user namespace", filesVariable)
	}
	must(t, unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""))
	must(t, unix.Mount("proc", "/proc", "proc", 0, ""))
	const formats = "/proc/sys/fs/binfmt_misc"
	if err := unix.Mount("binfmt_misc", formats, "binfmt_misc", 0, ""); err != nil {
		t.Fatalf("cannot mount binfmt_misc in a user namespace, which needs Linux 6.7: %v", err)
	}
	must(t, os.WriteFile(formats+"/register", []byte(strings.Replace(binaryFormat, "EMULATOR", emulator, 1)), 0o200))
	run(t, "ip", "link", "set", "lo", "up")
}
