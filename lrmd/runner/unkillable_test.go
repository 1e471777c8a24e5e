// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents/ocf"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/queue"
)

// mountHungFilesystem mounts a FUSE file system that accepts one request and never answers it.
// The process that made the request cannot be killed until the test ends. The returned function
// waits for that request.
func mountHungFilesystem(t *testing.T) (dir string, accept func()) {
	t.Helper()
	dir = t.TempDir()
	fd, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		t.Skipf("FUSE is not available: %v", err)
	}
	t.Cleanup(func() {
		_ = unix.Close(fd)
		_ = unix.Unmount(dir, unix.MNT_DETACH)
	})
	if err := unix.Mount("hung", dir, "fuse", 0, fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0", fd)); err != nil {
		t.Skipf("FUSE is not available: %v", err)
	}
	request, reply := make([]byte, 1<<20), make([]byte, 80)
	accept = func() {
		_, err := unix.Read(fd, request)
		for errors.Is(err, unix.EINTR) {
			_, err = unix.Read(fd, request)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	accept()
	// Answer FUSE_INIT with the length, the request's ID and the protocol version 7.23.
	binary.NativeEndian.PutUint32(reply, uint32(len(reply)))
	copy(reply[8:16], request[8:16])
	binary.NativeEndian.PutUint32(reply[16:], 7)
	binary.NativeEndian.PutUint32(reply[20:], 23)
	if _, err := unix.Write(fd, reply); err != nil {
		t.Fatal(err)
	}
	return dir, accept
}

// inMountNamespace reruns the test in a private mount namespace. It returns true in the rerun,
// where the test should continue, and false in the original process.
func inMountNamespace(t *testing.T) bool {
	t.Helper()
	const inChild = "QUORATE_TEST_NAMESPACE"
	if os.Getenv(inChild) != "" {
		return true
	}
	t.Parallel()
	cmd := osexec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v", "-test.timeout=5m")
	cmd.Env, cmd.SysProcAttr = append(os.Environ(), inChild+"=1"), &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	switch out, err := cmd.CombinedOutput(); {
	case errors.Is(err, syscall.EPERM):
		t.Skip("this test needs root to create a mount namespace")
	case err != nil:
		t.Errorf("%v\n%s", err, out)
	case bytes.Contains(out, []byte("--- SKIP: "+t.Name()+" ")):
		t.Skipf("%s", out)
	}
	return false
}

// dirOp returns an operation for the test agent named "Dir", which does nothing except look up a directory.
func dirOp(resource, action, dir string, timeout time.Duration) lrmd.Op {
	return lrmd.Op{
		Resource: resource, Agent: lrmd.Agent{Class: "ocf", Provider: "test", Type: "Dir"}, Action: action,
		Timeout: timeout, Params: map[string]string{"dir": dir},
	}
}

// runOp runs an operation and waits for its result.
func runOp(t *testing.T, e *Executor, op lrmd.Op) lrmd.Result {
	t.Helper()
	w, err := e.Watch(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	call, err := e.Execute(t.Context(), op)
	if err != nil {
		t.Fatal(err)
	}
	for {
		res, err := w.Next(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if res.CallID == call {
			return res
		}
	}
}

// installAgent installs an OCF agent of the provider "test" in dir.
func installAgent(t *testing.T, dir, name, script string) {
	t.Helper()
	// A process that a parallel test forks would inherit the open file, which could then not be executed.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	if err := os.MkdirAll(filepath.Join(dir, "test"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "test", name), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
}

// This test checks which resources are blocked by agents that cannot be killed. The agent of a start action must block
// only the resource that it was starting. The agent of a monitor must not block any resource. The test restarts the
// executor twice, and checks both rules after each restart.
func TestUnkillableAgentDoesNotBlockOtherResources(t *testing.T) {
	if !inMountNamespace(t) {
		return
	}
	dir := t.TempDir()
	installAgent(t, dir, "Dir", "#!/bin/sh\ntest -d \"$OCF_RESKEY_dir\"\n")
	cfg := config(t, ocf.New(ocf.Config{Dirs: []string{dir}, Env: os.Environ()}))
	e := open(t, cfg)
	runOp(t, e, dirOp("web", "start", dir, time.Minute))
	for resource, action := range map[string]string{"share": "monitor", "disk": "start"} {
		hung, accept := mountHungFilesystem(t)
		if _, err := e.Execute(t.Context(), dirOp(resource, action, hung, time.Hour)); err != nil {
			t.Fatal(err)
		}
		accept()
	}
	for restart := range 2 {
		_ = e.Close()
		e = open(t, cfg)
		for _, resource := range []string{"web", "share"} {
			if res := runOp(t, e, dirOp(resource, "monitor", dir, time.Minute)); res.Status != lrmd.StatusDone {
				t.Fatalf("restart %d: the probe of %s ended with %v: %s", restart, resource, res.Status, res.ExitReason)
			}
		}
		if res := runOp(t, e, dirOp("disk", "stop", dir, 10*time.Millisecond)); res.ExitReason != queue.BlockedReason {
			t.Errorf("restart %d: the stop of disk ran, although its start can still complete", restart)
		}
	}
}

// This test checks that an executor starts quickly even if a crashed executor has left many unkillable agents
// behind. The startup time must not grow with the number of agents, because the controller cannot feed the
// watchdog until the executor has started.
func TestManyUnkillableAgentsDoNotSlowStartup(t *testing.T) {
	if !inMountNamespace(t) {
		return
	}
	const agents, waitForOne = 6, 2 * time.Second
	dir := t.TempDir()
	installAgent(t, dir, "Dir", "#!/bin/sh\ntest -d \"$OCF_RESKEY_dir\"\n")
	cfg := config(t, ocf.New(ocf.Config{Dirs: []string{dir}, Env: os.Environ()}))
	cfg.Queue = queue.DefaultConfig(agents)
	old := open(t, cfg)
	for i := range agents {
		hung, accept := mountHungFilesystem(t)
		if _, err := old.Execute(t.Context(), dirOp(fmt.Sprint("share", i), "monitor", hung, time.Hour)); err != nil {
			t.Fatal(err)
		}
		accept()
	}
	next := cfg
	_ = old.runInLoop(t.Context(), func() { next.Dir = copyJournal(t, cfg.Dir, func(l string) string { return l }) })
	began := time.Now()
	open(t, next)
	if took := time.Since(began); took > agents*waitForOne/2 {
		t.Errorf("the executor took %v to start", took)
	}
}
