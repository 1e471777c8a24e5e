// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"bufio"
	"bytes"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/clock/clocktest"
	"github.com/quorate/quorate/internal/testkit"
)

func sh(script string, args ...string) Command {
	return Command{Path: "/bin/sh", Args: append([]string{"-c", script, "sh"}, args...), Env: os.Environ()}
}

func fifo(t *testing.T) (path string, lines func() string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "fifo")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	// Open for reading and writing, so that the open does not block and reads never see
	// EOF.
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	_ = f.SetReadDeadline(time.Now().Add(30 * time.Second))
	r := bufio.NewReader(f)
	return path, func() string {
		t.Helper()
		s, err := r.ReadString('\n')
		if err != nil {
			t.Fatal(err)
		}
		return strings.TrimSpace(s)
	}
}

// pidfd opens a pidfd for a running process. It returns a function that waits for the
// process to exit.
func pidfd(t *testing.T, pid string) (died func() bool) {
	t.Helper()
	n, err := strconv.Atoi(pid)
	if err != nil {
		t.Fatal(err)
	}
	fd, err := unix.PidfdOpen(n, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Close(fd) })
	return func() bool {
		for {
			n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 10_000)
			if err != unix.EINTR {
				return err == nil && n == 1
			}
		}
	}
}

func TestRunHandlesInputOutputAndExitCode(t *testing.T) {
	c := sh("cat; echo err >&2; exit 7")
	c.Stdin = []byte("action=off\n")
	o := Runner{}.Run(t.Context(), c)
	if o.Err != nil || o.Code != 7 || string(o.Stdout) != "action=off\n" || string(o.Stderr) != "err\n" {
		t.Errorf("%+v", o)
	}
	if o.Ended.Before(o.Started) {
		t.Errorf("the program's end time %v is before its start time %v", o.Ended, o.Started)
	}
}

func TestRunSucceedsIfProgramIgnoresStdin(t *testing.T) {
	c := sh("exit 3")
	c.Stdin = bytes.Repeat([]byte("x"), 4<<20)
	if o := (Runner{}).Run(t.Context(), c); o.Code != 3 || o.Err != nil {
		t.Errorf("%+v", o)
	}
}

func TestProgramGetsNewSessionAndEmptyStdin(t *testing.T) {
	gate := filepath.Join(t.TempDir(), "gate")
	if err := syscall.Mkfifo(gate, 0o600); err != nil {
		t.Fatal(err)
	}
	var p agents.Process
	c := sh("read x; echo $$ $x; cut -d' ' -f5,6 /proc/$$/stat; read y <" + gate)
	c.Started = func(q agents.Process) {
		p = q
		if err := os.WriteFile(gate, []byte("\n"), 0); err != nil { // lets the program exit
			t.Error(err)
		}
	}
	o := Runner{}.Run(t.Context(), c)
	pid := strconv.Itoa(p.PID)
	if want := pid + "\n" + pid + " " + pid + "\n"; string(o.Stdout) != want {
		t.Errorf("got %q, want %q", o.Stdout, want)
	}
	if p.Start == 0 {
		t.Error("the process has no start time")
	}
}

func TestProgramInheritsNoDescriptorsOrSignalState(t *testing.T) {
	r, w, err := os.Pipe() // the child process must not inherit this pipe
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = r.Close(), w.Close() }()
	c := sh("ls /proc/self/fd; cat /proc/self/oom_score_adj; grep -E 'Sig(Blk|Ign)' /proc/self/status")
	c.Dir = "/"
	o := Runner{}.Run(t.Context(), c)
	// Descriptor 3 is the directory that ls itself opened. Signals 32 and 33 are not
	// checked: the C library reserves them, so the test cannot change how they are
	// handled.
	got := regexp.MustCompile(`SigIgn:\t0000000[0-3]80000000|SigIgn:\t0000000[0-3]00000000`).ReplaceAllString(string(o.Stdout), "SigIgn: none")
	want := "0\n1\n2\n3\n0\nSigBlk:\t0000000000000000\nSigIgn: none\n"
	if got != want {
		t.Errorf("%q, not %q", o.Stdout, want)
	}
}

func TestRunReportsFatalSignal(t *testing.T) {
	if o := (Runner{}).Run(t.Context(), sh("kill -SEGV $$")); o.Signal != syscall.SIGSEGV || o.TimedOut {
		t.Errorf("%+v", o)
	}
}

func TestFailureToStartProgramIsReported(t *testing.T) {
	plain := filepath.Join(t.TempDir(), "plain")
	if err := os.WriteFile(plain, []byte("#!/bin/sh\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	bad := filepath.Join(t.TempDir(), "bad")
	if err := os.WriteFile(bad, []byte("#!/no/such/interpreter\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]syscall.Errno{
		"/no/such/agent": syscall.ENOENT, plain: syscall.EACCES, bad: syscall.ENOENT,
	} {
		o := Runner{}.Run(t.Context(), Command{Path: path})
		if errno, ok := Errno(o.Err); !ok || errno != want {
			t.Errorf("%s: %v, want %v", path, o.Err, want)
		}
	}
}

// A recoveringClock simulates the end of a file descriptor shortage. It restores the
// descriptor limit as soon as a timer is created.
type recoveringClock struct {
	clock.Clock
	restoreLimit func()
}

func (c recoveringClock) NewTimer(d time.Duration) clock.ChanTimer {
	c.restoreLimit()
	return c.Clock.NewTimer(d)
}

func TestRunRetriesAfterFileDescriptorShortage(t *testing.T) {
	testkit.InOwnProcess(t, runUnderDescriptorLimit)
}

func runUnderDescriptorLimit(t *testing.T) {
	(Runner{}).Run(t.Context(), sh("exit 0")) // open any lazily opened files before lowering the limit
	var old unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &old); err != nil {
		t.Fatal(err)
	}
	restoreLimit := func() { _ = unix.Setrlimit(unix.RLIMIT_NOFILE, &old) }
	defer restoreLimit()
	lowerLimit := func() {
		if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 3, Max: old.Max}); err != nil {
			t.Fatal(err)
		}
	}
	c := sh("exit 7")
	c.Timeout = time.Minute
	lowerLimit()
	if o := (Runner{Clock: recoveringClock{clock.Runtime(), restoreLimit}}).Run(t.Context(), c); o.Code != 7 || o.Err != nil {
		t.Errorf("%+v", o)
	}
	lowerLimit()
	c.Timeout = time.Millisecond
	o := Runner{}.Run(t.Context(), c)
	restoreLimit()
	r := o.Result("Resource agent", "/x", c.Timeout, func(int) agents.ExitCode { return agents.OK })
	if r.Status != agents.StatusError || r.Exit != agents.GenericError || r.Reason != "/x: Too many open files" {
		t.Errorf("%+v", r)
	}
}

func TestIOErrorIsNotReportedAsMissingAgent(t *testing.T) {
	for err, want := range map[error]agents.Status{
		syscall.ENOENT: agents.StatusNotInstalled, syscall.ENAMETOOLONG: agents.StatusNotInstalled,
		syscall.EIO: agents.StatusError, syscall.ESTALE: agents.StatusError, syscall.ENOMEM: agents.StatusError,
	} {
		if r := Missing("ocf:x", &os.PathError{Op: "stat", Path: "/x", Err: err}); r.Status != want || r.Exit == agents.OK || r.Exit == agents.NotRunning {
			t.Errorf("%v: %+v", err, r)
		}
	}
}

// A triggeredClock is a clock whose one-minute timers are controlled by the test. Such a timer fires when the test
// closes the channel in the field "due".
type triggeredClock struct {
	clock.Clock
	due chan struct{}
}

func (c triggeredClock) AfterFunc(d time.Duration, f func()) clock.Timer {
	t := c.Clock.AfterFunc(d, f)
	if d == time.Minute {
		go func() { <-c.due; t.Reset(0) }()
	}
	return t
}

func TestTimeoutKillsWholeProcessGroup(t *testing.T) {
	path, line := fifo(t)
	ck := triggeredClock{clock.Runtime(), make(chan struct{})}
	c := sh("trap '' TERM INT HUP; (trap '' TERM; exec sleep 1000) & echo $! >$1; wait", path)
	c.Timeout = time.Minute
	done := make(chan Outcome, 1)
	go func() { done <- Runner{Clock: ck}.Run(context.Background(), c) }()
	died := pidfd(t, line())
	close(ck.due)
	if o := <-done; !o.TimedOut || o.Stuck || !died() {
		t.Errorf("%+v", o)
	}
}

func TestCancellationKillsProcessGroup(t *testing.T) {
	path, line := fifo(t)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan Outcome, 1)
	go func() { done <- Runner{}.Run(ctx, sh("sleep 1000 & echo $! >$1; wait", path)) }()
	died := pidfd(t, line())
	cancel()
	if o := <-done; !o.Cancelled || !died() {
		t.Errorf("%+v", o)
	}
}

func TestUnkillableProcessIsAbandoned(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	var agent agents.Process
	c := sh("exec sleep 1000")
	c.Started = func(p agents.Process) {
		agent = p
		cancel()
	}
	ck := pausedClock{clocktest.NewManual(time.Now())}
	o := runChild(ctx, ck, c, func(int) []int { return nil }) // the kill has no effect
	if !o.Cancelled || !o.Stuck || ck.Now() != UnkillableAfter {
		t.Errorf("%+v after %v", o, ck.Now())
	}
	r := o.Result("Resource agent", "/x", time.Hour, func(int) agents.ExitCode { return agents.OK })
	if !r.Stuck || r.Status != agents.StatusCancelled || r.Exit == agents.OK {
		t.Errorf("%+v", r)
	}
	if err := syscall.Kill(agent.PID, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	// The PID exists until the process is reaped. Only the reaping parent is told of that, so the test has to poll.
	for deadline := time.Now().Add(time.Minute); syscall.Kill(agent.PID, 0) == nil; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the abandoned process was not reaped after its exit")
		}
	}
}

// This test checks the path for kernels that have no pidfd.
func TestExitIsNoticedWithoutPidfd(t *testing.T) {
	s, p, err := start(sh("echo out; exec >&- 2>&-; sleep 0.1; exit 7"))
	if err != nil {
		t.Fatal(err)
	}
	var o Outcome
	(&waiter{p: p, streams: s, killGroups: killTree}).supervise(t.Context(), clock.Runtime(), 0, &o)
	if stdout, _ := s.finish(); o.Code != 7 || string(stdout) != "out\n" {
		t.Errorf("the outcome is %+v with the output %q, want the exit code 7 and \"out\"", o, stdout)
	}
}

func TestEndlessOutputDoesNotPreventTimeout(t *testing.T) {
	c := sh("cat /dev/zero & cat /dev/zero >&2")
	c.Timeout = 100 * time.Millisecond
	if o := (Runner{}).Run(t.Context(), c); !o.TimedOut || o.Stuck {
		t.Errorf("TimedOut is %t and Stuck is %t, want only a timeout", o.TimedOut, o.Stuck)
	}
}

func TestRunDoesNotWaitForBackgroundDaemon(t *testing.T) {
	path, line := fifo(t)
	o := Runner{}.Run(t.Context(), sh("sleep 1000 & echo $! >$1; echo started", path))
	if o.Code != 0 || string(o.Stdout) != "started\n" {
		t.Errorf("%+v", o)
	}
	pid, _ := strconv.Atoi(line())
	if err := syscall.Kill(pid, 0); err != nil {
		t.Errorf("the daemon is gone: %v", err)
	}
	_ = syscall.Kill(pid, syscall.SIGKILL)
}

func TestLargeOutputIsDrainedAndTruncated(t *testing.T) {
	o := Runner{}.Run(t.Context(), sh("head -c 104857600 /dev/zero; echo -n end; echo ocf-exit-reason:late >&2"))
	if o.Code != 0 || len(o.Stdout) != KeepOutput || !bytes.HasSuffix(o.Stdout, []byte("end")) {
		t.Errorf("got exit code %d and %d bytes of output", o.Code, len(o.Stdout))
	}
	if string(o.Stderr) != "ocf-exit-reason:late\n" {
		t.Errorf("stderr %q", o.Stderr)
	}
}

func TestBufferedOutputIsReadAfterExit(t *testing.T) {
	for range 50 {
		if o := (Runner{}).Run(t.Context(), sh("echo one; echo two >&2")); string(o.Stdout) != "one\n" || string(o.Stderr) != "two\n" {
			t.Fatalf("%q %q", o.Stdout, o.Stderr)
		}
	}
}

func TestLeftoverProcessIsKilledOnlyIfStartTimeMatches(t *testing.T) {
	path, line := fifo(t)
	started := make(chan agents.Process, 1)
	c := sh("sleep 1000 & echo $! >$1; wait", path)
	c.Started = func(p agents.Process) { started <- p }
	done := make(chan Outcome, 1)
	go func() { done <- Runner{}.Run(t.Context(), c) }()
	died, p := pidfd(t, line()), <-started
	if KillLeftOver(agents.Process{PID: p.PID, Start: p.Start + 1}) {
		t.Error("killed a process with a different start time")
	}
	if !KillLeftOver(p) || !died() {
		t.Error("the leftover process group was not killed")
	}
	if o := <-done; o.Signal != syscall.SIGKILL {
		t.Errorf("%+v", o)
	}
}

func TestFindMarkedReturnsTheAgentButNotItsDaemon(t *testing.T) {
	path, line := fifo(t)
	agent := filepath.Join(t.TempDir(), "agent")
	script := "#!/bin/sh\nsetsid sleep 1000 & echo $! >" + path + "\nwait\n"
	if err := os.WriteFile(agent, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	mark := "QUORATE_CALL=test/" + t.Name() + strconv.Itoa(os.Getpid())
	started := make(chan agents.Process, 1)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan Outcome, 1)
	go func() {
		done <- Runner{}.Run(ctx, Command{Path: agent, Env: append(os.Environ(), mark), Started: func(p agents.Process) { started <- p }})
	}()
	daemon, _ := strconv.Atoi(line())
	p := <-started
	if got := FindMarked(mark, func(args, _ []string) bool { return slices.Contains(args, agent) }); len(got) != 1 || got[0] != p {
		t.Errorf("found %v, want %v", got, p)
	}
	cancel()
	<-done
	_ = syscall.Kill(daemon, syscall.SIGKILL)
}

func TestTailBufferKeepsLastBytes(t *testing.T) {
	for _, chunk := range []int{1, 3, 7, 10, 11, 64} {
		tl := tail{keep: 10}
		var all []byte
		for i := range 5 {
			p := bytes.Repeat([]byte{byte('a' + i)}, chunk)
			all = append(all, p...)
			tl.write(p)
		}
		want := all[max(0, len(all)-10):]
		if got := tl.bytes(); !bytes.Equal(got, want) {
			t.Errorf("chunks of %d: %q, want %q", chunk, got, want)
		}
	}
}

func BenchmarkRun(b *testing.B) {
	c := Command{Path: "/bin/true"}
	for b.Loop() {
		Runner{}.Run(context.Background(), c)
	}
}

// This test checks that the children of an agent are killed when the agent dies from a signal. If a child of a
// start action survived, the child could start the service after the cluster has stopped the resource.
func TestFatalSignalKillsProcessGroup(t *testing.T) {
	o := Runner{}.Run(t.Context(), sh("sleep 30 & echo $!; kill -TERM $$"))
	child, err := strconv.Atoi(strings.TrimSpace(string(o.Stdout)))
	if err != nil || o.Signal != syscall.SIGTERM || o.Stuck {
		t.Fatalf("%+v", o)
	}
	if StartTime(child) != 0 {
		_ = syscall.Kill(child, syscall.SIGKILL)
		t.Error("the child has outlived the program")
	}
}
