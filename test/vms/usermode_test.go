// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vms

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// This test checks that Debian's diskless sbd spares a node that stops cleanly, and resets one that loses quorum.
func TestDebiansDisklessSBDInUserModeLinux(t *testing.T) {
	debian, programs, work := tier.Debian(t, "uml-sbd", "user-mode-linux", "sbd"), tier.Programs(t), t.TempDir()
	script, err := filepath.Abs("testdata/diskless.sh")
	if err != nil {
		t.Fatal(err)
	}
	console, err := os.Create(filepath.Join(work, "console"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = console.Close() }()
	ctx, cancel := context.WithTimeout(interrupted, 10*time.Minute)
	defer cancel()
	guest := exec.CommandContext(ctx, filepath.Join(debian, "usr/bin/linux.uml"),
		"mem=768M", "rootfstype=hostfs", "rootflags=/", "ro", "quiet", "con=null", "con0=null,fd:1", "uml_dir="+work,
		"init="+script, "programs="+programs, "debian="+debian, "work="+work)
	guest.Stdout, guest.Stderr = console, console
	// The guest's processes are processes of the host, and its kernel signals their whole group when it ends.
	guest.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
	guest.Cancel = func() error { return syscall.Kill(-guest.Process.Pid, syscall.SIGKILL) }
	if err := guest.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = guest.Cancel() }() // A kernel that crashes can leave processes behind.
	runErr := guest.Wait()
	steps, _ := os.ReadFile(filepath.Join(work, "steps")) // A missing file fails the comparison.
	text, _ := os.ReadFile(console.Name())                // So does a missing console.
	// Either the watchdog or sbd itself resets the guest. The kernel may crash instead of booting again.
	wasReset := regexp.MustCompile(`(?s)losing quorum.*(softdog: Initiating system reboot|Rebooting system)`).Match(text)
	if want := "booted\nwatched\nspared\nwatched\nlosing quorum\n"; string(steps) != want || !wasReset {
		t.Errorf("the guest ended with %v after the steps %q, want %q and a reset; its console:\n%s", runErr, steps, want, text)
	}
}
