// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lab

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
)

// reapVariable is the name of an environment variable. If the variable is set, the test program acts as the reaper,
// which is the process that cleans up after the tests. The variable's value is the directory to clean up.
const reapVariable = "QUORATE_LAB_REAP"

// Reap returns immediately unless this process was started as the reaper, which is the
// process that cleans up a lab. The reaper waits for its parent to exit, cleans up and
// exits. A test program that uses a lab must call Reap before it does anything else.
func Reap() {
	dir := os.Getenv(reapVariable)
	if dir == "" {
		return
	}
	// Standard input reaches EOF when the program that created the lab exits.
	_, _ = io.Copy(io.Discard, os.Stdin)
	if err := destroy(dir); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// Guard arranges for a directory to be cleaned up when this process exits. It is meant for clusters that are
// created without a [Lab]. The cleanup first kills every process whose QUORATE_ROOT is under the directory. It
// then removes the directory. To clean up immediately, call Close on the returned value.
func Guard(dir string) (io.Closer, error) { return startReaper(dir) }

// startReaper starts a process that destroys the lab when this process exits.
func startReaper(dir string) (io.Closer, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("lab: %w", err)
	}
	cmd := exec.Command(self)
	cmd.Env = append(os.Environ(), reapVariable+"="+dir)
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // keep Ctrl-C from killing the reaper
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, fmt.Errorf("lab: %w", err)
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("lab: reaper: %w", err)
	}
	go func() { _ = cmd.Wait() }()
	return in, nil
}

// destroy kills a lab's processes, and removes its mounts and its directory. It needs only the directory's
// contents, and is idempotent.
func destroy(dir string) error {
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	supervisors, _ := filepath.Glob(filepath.Join(dir, "node*", "supervisor"))
	for _, f := range supervisors {
		killSupervisor(f)
	}
	killProcessesUnder(dir)
	var err error
	for range 50 { // a file system stays busy until its processes have exited
		if err = unmountBelow(dir); err == nil {
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	if err != nil {
		return fmt.Errorf("lab: cannot clean up: %w", err)
	}
	removeGroups(dir)
	if err := os.RemoveAll(dir); err != nil {
		return fmt.Errorf("lab: %w", err)
	}
	return nil
}

// killSupervisor kills a node, given the file that holds its supervisor's PID and start time. The start time guards
// against a reused PID.
func killSupervisor(file string) {
	text, err := os.ReadFile(file)
	if err != nil {
		return
	}
	pid, born, _ := strings.Cut(strings.TrimSpace(string(text)), " ")
	p, err := strconv.Atoi(pid)
	if err != nil || startTime(p) != born {
		return
	}
	for _, child := range children(p) {
		_ = syscall.Kill(child, syscall.SIGKILL)
	}
	_ = syscall.Kill(p, syscall.SIGKILL)
}

// killProcessesUnder kills the processes whose QUORATE_ROOT is under dir.
func killProcessesUnder(dir string) {
	files, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, f := range files {
		env, err := os.ReadFile(f)
		if err != nil || !bytes.Contains(env, []byte("QUORATE_ROOT="+dir+"/")) {
			continue
		}
		if pid, err := strconv.Atoi(filepath.Base(filepath.Dir(f))); err == nil {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	}
}

// unmountBelow unmounts every file system under dir, the innermost first.
func unmountBelow(dir string) error {
	mounts, err := mountinfo.GetMounts(func(m *mountinfo.Info) (skip, stop bool) {
		return !strings.HasPrefix(m.Mountpoint, dir+"/"), false
	})
	if err != nil {
		return err
	}
	for _, m := range slices.Backward(mounts) {
		if err := unix.Unmount(m.Mountpoint, 0); err != nil {
			return fmt.Errorf("unmount %s: %w", m.Mountpoint, err)
		}
	}
	return nil
}
