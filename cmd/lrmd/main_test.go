// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/client"
)

const asDaemon = "QUORATE_TEST_LRMD"

func TestMain(m *testing.M) {
	if os.Getenv(asDaemon) != "" || os.Args[0] == "quorate-reaper" {
		main()
	}
	// The tests mostly wait, so run more of them at once than there are processors.
	_ = flag.Set("test.parallel", "4")
	os.Exit(m.Run())
}

// A node is an lrmd process that runs in a temporary root directory.
type node struct {
	t      *testing.T
	root   string
	cmd    *osexec.Cmd
	client *client.Client
	ctx    context.Context //nolint:containedctx // lives only as long as one test
}

// agent is the test's resource agent. Its start action writes three PIDs to a FIFO and
// then hangs. The PIDs are those of the agent, its child, and a service that has
// detached into its own session. The monitor action writes a line to the FIFO.
const agent = `#!/bin/sh
case "$1" in
start) sleep 1000 & child=$!
	service=$(setsid sh -c 'echo $$; exec sleep 1000 >/dev/null' &)
	echo "$$ $child $service" >"$OCF_RESKEY_fifo"
	wait ;;
monitor) [ -z "$OCF_RESKEY_fifo" ] || echo monitor >"$OCF_RESKEY_fifo" ;;
esac
`

func newNode(t *testing.T) *node {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(cancel)
	n := &node{t: t, root: t.TempDir(), ctx: ctx}
	dir := filepath.Join(n.root, "usr/lib/ocf/resource.d/test")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "T"), []byte(agent), 0o755); err != nil {
		t.Fatal(err)
	}
	n.start()
	c, err := client.Dial(filepath.Join(n.root, "run/quorate/lrmd.sock"))
	if err != nil {
		t.Fatal(err)
	}
	n.client = c
	t.Cleanup(func() {
		_ = c.Close()
		_ = n.cmd.Process.Kill()
		_ = n.cmd.Wait()
	})
	return n
}

func (n *node) start() {
	n.t.Helper()
	n.cmd = osexec.CommandContext(n.ctx, os.Args[0], "--root", n.root, "--grace", "100ms")
	n.cmd.Env = append(os.Environ(), asDaemon+"=1")
	n.cmd.Stderr = os.Stderr
	if !testing.Verbose() {
		n.cmd.Stderr = nil
	}
	if err := n.cmd.Start(); err != nil {
		n.t.Fatal(err)
	}
}

// startWatch starts a watch, retrying until the daemon responds.
func (n *node) startWatch() lrmd.Watch {
	n.t.Helper()
	for {
		w, err := n.client.Watch(n.ctx)
		if err == nil {
			n.t.Cleanup(func() { _ = w.Close() })
			return w
		}
		if !errors.Is(err, ipc.ErrUnavailable) {
			n.t.Fatal(err)
		}
	}
}

func (n *node) execute(op lrmd.Op) int {
	n.t.Helper()
	op.Agent = lrmd.Agent{Class: "ocf", Provider: "test", Type: "T"}
	call, err := n.client.Execute(n.ctx, op)
	if err != nil {
		n.t.Fatal(err)
	}
	return call
}

func (n *node) fifo() (path string, line func() string) {
	n.t.Helper()
	path = filepath.Join(n.t.TempDir(), "fifo")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		n.t.Fatal(err)
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { _ = f.Close() })
	_ = f.SetReadDeadline(time.Now().Add(time.Minute))
	r := bufio.NewReader(f)
	return path, func() string {
		n.t.Helper()
		s, err := r.ReadString('\n')
		if err != nil {
			n.t.Fatal(err)
		}
		return strings.TrimSpace(s)
	}
}

func TestDaemonRecoversAfterSIGKILL(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	w := n.startWatch()
	beats, beat := n.fifo()
	n.execute(lrmd.Op{Resource: "web", Action: "monitor", Interval: 10 * time.Millisecond, Params: map[string]string{"fifo": beats}})
	if r, err := w.Next(n.ctx); err != nil || r.ExitCode != 0 {
		t.Fatal(r, err)
	}
	started, line := n.fifo()
	call := n.execute(lrmd.Op{Resource: "db", Action: "start", Timeout: time.Hour, UserData: "key", Params: map[string]string{"fifo": started}})
	var fds, pids [3]int
	for i, word := range strings.Fields(line()) {
		pid, err := strconv.Atoi(word)
		if err != nil {
			t.Fatal(err)
		}
		pids[i] = pid
		if fds[i], err = unix.PidfdOpen(pid, 0); err != nil {
			t.Fatal(err)
		}
	}
	if err := n.cmd.Process.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	_ = n.cmd.Wait()
	if _, err := w.Next(n.ctx); err == nil {
		t.Error("the watch survived the death of the daemon")
	}
	n.start()
	snap := n.startWatch().Snapshot()
	if snap.Boot == w.Snapshot().Boot {
		t.Error("the restarted daemon has the same boot ID")
	}
	for i, what := range []string{"agent", "agent's child"} {
		if !died(fds[i], 10_000) {
			t.Errorf("the %s is still running", what)
		}
	}
	if died(fds[2], 0) {
		t.Error("the service that the agent started is dead")
	}
	_ = syscall.Kill(pids[2], syscall.SIGKILL)
	var lost *lrmd.Result
	for _, r := range snap.Results {
		if r.CallID == call {
			lost = &r
		}
	}
	if lost == nil || !lost.Lost || lost.Op.UserData != "key" {
		t.Errorf("results: %+v", snap.Results)
	}
	for range 10 {
		if beat() != "monitor" {
			t.Error("the monitor did not resume")
		}
	}
	// Stop the daemon cleanly, to end the recurring monitor. If a monitor process outlived the test, it would
	// block forever while opening the FIFO.
	if err := n.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	_ = n.cmd.Wait()
}

func died(fd, ms int) bool {
	for {
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, ms)
		if !errors.Is(err, unix.EINTR) {
			return n == 1
		}
	}
}

// This test checks that lrmd has no operation history after a clean stop and restart. The old history could be
// wrong, because an administrator might start or stop resources by hand while the cluster is down for maintenance.
func TestCleanRestartClearsOperationHistory(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	w := n.startWatch()
	n.execute(lrmd.Op{Resource: "web", Action: "monitor", Interval: time.Hour})
	if r, err := w.Next(n.ctx); err != nil || r.ExitCode != 0 {
		t.Fatal(r, err)
	}
	started, line := n.fifo()
	n.execute(lrmd.Op{Resource: "db", Action: "start", Timeout: time.Hour, Params: map[string]string{"fifo": started}})
	pid, err := strconv.Atoi(strings.Fields(line())[2])
	if err != nil {
		t.Fatal(err)
	}
	service, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.PidfdSendSignal(service, unix.SIGKILL, nil, 0); _ = unix.Close(service) }()
	if err := n.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	// The client that watches lrmd must receive a final result for every operation.
	for _, want := range []lrmd.Result{{CallID: 1, Status: lrmd.StatusCancelled}, {CallID: 2, Status: lrmd.StatusError, Lost: true}} {
		if r, err := w.Next(n.ctx); err != nil || r.CallID != want.CallID || r.Status != want.Status || r.Lost != want.Lost {
			t.Errorf("%+v, %v", r, err)
		}
	}
	if err := n.cmd.Wait(); err != nil {
		t.Error(err)
	}
	if died(service, 0) {
		t.Error("the service that the agent started is dead")
	}
	n.start()
	if s := n.startWatch().Snapshot(); len(s.Results)+len(s.Recurring)+len(s.InFlight) != 0 {
		t.Errorf("the next daemon knows %+v", s)
	}
	if call := n.execute(lrmd.Op{Resource: "web", Action: "monitor"}); call != 3 {
		t.Errorf("next call id %d", call)
	}
}

func TestDaemonExitsOnSIGTERM(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.startWatch()
	if err := n.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := n.cmd.Wait(); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(filepath.Join(n.root, "run/quorate/lrmd.sock")); !os.IsNotExist(err) {
		t.Errorf("socket left behind: %v", err)
	}
}

func BenchmarkOperation(b *testing.B) {
	dir := b.TempDir()
	agents := filepath.Join(dir, "usr/lib/ocf/resource.d/test")
	if err := os.MkdirAll(agents, 0o755); err != nil {
		b.Fatal(err)
	}
	if err := os.Symlink("/bin/true", filepath.Join(agents, "T")); err != nil {
		b.Fatal(err)
	}
	cmd := osexec.CommandContext(b.Context(), os.Args[0], "--root", dir)
	cmd.Env = append(os.Environ(), asDaemon+"=1")
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	c, err := client.Dial(filepath.Join(dir, "run/quorate/lrmd.sock"))
	if err != nil {
		b.Fatal(err)
	}
	var w lrmd.Watch
	for w == nil {
		if w, err = c.Watch(b.Context()); err != nil && !errors.Is(err, ipc.ErrUnavailable) {
			b.Fatal(err)
		}
	}
	op := lrmd.Op{Resource: "r", Action: "start", Agent: lrmd.Agent{Class: "ocf", Provider: "test", Type: "T"}}
	for b.Loop() {
		if _, err := c.Execute(b.Context(), op); err != nil {
			b.Fatal(err)
		}
		if r, err := w.Next(b.Context()); err != nil || r.ExitCode != 0 {
			b.Fatal(r, err)
		}
	}
}

// This test checks that a fence agent is killed if lrmd exits while the agent is running. If lrmd stops cleanly,
// it kills the agent before exiting. If lrmd crashes, the restarted lrmd kills the agent. In both cases, the
// controller then runs the agent again.
func TestFenceAgentIsKilledWhenExecutorExits(t *testing.T) {
	t.Parallel()
	for _, sig := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
		n := newNode(t)
		_ = n.startWatch()
		path, line := n.fifo()
		dir := filepath.Join(n.root, "usr/sbin")
		text := "#!/bin/sh\necho $$ >" + path + "\nexec sleep 1000\n"
		if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, "fence_hang"), []byte(text), 0o755)); err != nil {
			t.Fatal(err)
		}
		devices := &client.Devices{Client: n.client, Clock: clock.Runtime()}
		call := fence.Call{Device: "pdu", Agent: "fence_hang", Action: "monitor", Timeout: time.Minute}
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan agents.Result, 1)
		go func() { ended <- devices.Call(ctx, call) }()
		pid, err := strconv.Atoi(line())
		if err != nil {
			t.Fatal(err)
		}
		fd, err := unix.PidfdOpen(pid, 0)
		if err != nil {
			t.Fatal(err)
		}
		if err := n.cmd.Process.Signal(sig); err != nil {
			t.Fatal(err)
		}
		_ = n.cmd.Wait()
		if sig == syscall.SIGKILL {
			n.start()
			if again, err := strconv.Atoi(line()); err != nil || again == pid {
				t.Errorf("the agent of the next daemon is %d, %v", again, err)
			}
		}
		if !died(fd, 0) {
			t.Errorf("%v: the fence agent is still running", sig)
		}
		_ = unix.Close(fd)
		cancel()
		<-ended
		_ = n.cmd.Process.Signal(syscall.SIGTERM) // stopping the daemon kills the remaining agent
		_ = n.cmd.Wait()
	}
}
