// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/clock"
)

const (
	// KeepOutput is the default number of bytes kept from the end of each output stream.
	KeepOutput = 64 << 10
	// UnkillableAfter is how long a killed process may take to exit before it is
	// abandoned.
	UnkillableAfter = 5 * time.Second
	// maxDrain limits how much output is read after the program has exited. The value is the largest pipe capacity that
	// an unprivileged process can set.
	maxDrain = 1 << 20
)

// A Command is a program to run.
type Command struct {
	Path string
	Args []string // command-line arguments, without the program name
	Env  []string
	// Dir is the working directory. If it is empty, missing or inaccessible, the program
	// runs in /.
	Dir string
	// Stdin is the program's standard input. If it is nil, the program reads from
	// /dev/null.
	Stdin   []byte
	Timeout time.Duration // 0 means no timeout
	// Deadline is the time on the [clock.Boottime] clock at which the program is killed, or 0 for no deadline. If the
	// program starts late, the Timeout expires later too, but the Deadline does not move. A program that starts after
	// the deadline is killed before it receives its standard input.
	Deadline time.Duration
	// User is the user to run the program as. If it is nil, the current user is used.
	User *syscall.Credential
	// Keep is the number of bytes kept from the end of each output stream. The default is
	// [KeepOutput].
	Keep int
	// The Started callback receives the new process before Run waits for the process.
	Started func(agents.Process)
	// If the Subreaper field is set, the program runs as the child of a subreaper process. The timeout is
	// then measured with the runtime clock instead of the Runner's clock.
	Subreaper *agents.Subreaper
}

// An Outcome describes how a program ended. At most one of Err, Signal, TimedOut and
// Cancelled is set. If none of them is set, the program exited normally and Code is its
// exit code.
type Outcome struct {
	Code   int            // exit code, if the program exited normally
	Signal syscall.Signal // signal that killed the program; not set if Run itself sent the signal
	// Err says why the program could not be started. If the system is short of memory, processes or file descriptors,
	// Run first retries for half of the timeout, and only then sets Err.
	Err error
	// TimedOut and Cancelled report that the process group was killed because the timeout
	// expired or the context was canceled.
	TimedOut, Cancelled bool
	// Stuck is set if the process or one of its children survived SIGKILL for longer than
	// [UnkillableAfter].
	Stuck bool
	// If Stuck is set, Survivors lists the process groups that could not be killed.
	Survivors      []agents.Process
	Stdout, Stderr []byte
	Started, Ended time.Time
}

// A Runner runs programs. The zero value is ready to use, and it is safe for concurrent
// use.
type Runner struct {
	// Clock measures timeouts. If it is nil, the runtime clock is used.
	Clock clock.Clock
}

// Run runs the program and waits for it to finish.
func (r Runner) Run(ctx context.Context, c Command) Outcome {
	ck := r.Clock
	if ck == nil {
		ck = clock.Runtime()
	}
	if c.Subreaper != nil && canServe.Load() && ctx.Err() == nil {
		if out, ok := runBelowSubreaper(ctx, ck, c); ok {
			return out
		}
		// The subreaper could not be started, for example for lack of memory. A missing subreaper is not a
		// sufficient reason to fail a stop action, so run the program without a subreaper.
	}
	return runChild(ctx, ck, c, killTree)
}

// runChild runs the program as a direct child of this process. The last argument is a function that kills the
// program if necessary. That function must return the IDs of the process groups that it has killed.
func runChild(ctx context.Context, ck clock.Clock, c Command, kill func(leader int) []int) Outcome {
	out := Outcome{Started: ck.Wall()}
	if err := ctx.Err(); err != nil {
		out.Cancelled, out.Ended = true, out.Started
		return out
	}
	preventInheritance()
	s, p, err := startWithRetry(ctx, ck, c)
	if err != nil {
		out.Cancelled, out.Ended = ctx.Err() != nil, ck.Wall()
		if !out.Cancelled {
			out.Err = err
		}
		return out
	}
	if c.Timeout > 0 {
		c.Timeout = max(c.Timeout-s.waited, time.Millisecond)
	}
	left := c.Deadline - clock.Boottime().Now()
	isLate := c.Deadline > 0 && left <= 0
	if isLate {
		kill(p.Pid)
	} else if c.Deadline > 0 {
		c.Timeout = min(cmp.Or(c.Timeout, left), left)
	}
	resetOOMScore(p.Pid)
	if c.Started != nil {
		c.Started(agents.Process{PID: p.Pid, Start: StartTime(p.Pid)})
	}
	s.startIO(c.Stdin)
	w := &waiter{p: p, killGroups: kill, exited: make(chan struct{})}
	go w.wait()
	w.supervise(ctx, ck, c.Timeout, &out)
	if isLate && !out.Cancelled {
		out.Signal, out.TimedOut = 0, true
	}
	out.Stdout, out.Stderr = s.finish()
	out.Ended = ck.Wall()
	return out
}

// These values of si_code mean that a signal killed the child. See sigaction(2).
const cldKilled, cldDumped = 2, 3

// A waiter waits for one process. Killing and reaping are mutually exclusive, so that a
// kill never hits an unrelated process that has reused the PID.
type waiter struct {
	p          *os.Process
	killGroups func(leader int) []int
	exited     chan struct{}
	mu         sync.Mutex
	reaped     bool             // guarded by mu
	killed     []int            // the process groups that were killed; guarded by mu
	state      *os.ProcessState // guarded by mu until the exited channel is closed
}

// wait waits for the process to exit and reaps it. If the process died from a signal, wait first kills the rest of
// the process group. Otherwise, a surviving child could start the service after the cluster has stopped the
// resource.
func (w *waiter) wait() {
	defer close(w.exited)
	awaitExit(w.p.Pid)
	var info unix.Siginfo
	for {
		err := unix.Waitid(unix.P_PID, w.p.Pid, &info, unix.WEXITED|unix.WNOWAIT, nil)
		if !errors.Is(err, unix.EINTR) {
			break
		}
	}
	if info.Code == cldKilled || info.Code == cldDumped {
		w.kill()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.reaped = true
	w.state, _ = w.p.Wait() // does not block, because the process has exited
}

// The kill method kills the process together with the commands that the process is running. The method does
// nothing if the process has already been reaped.
func (w *waiter) kill() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.reaped {
		w.killed = append(w.killed, w.killGroups(w.p.Pid)...)
	}
}

// survivors returns the killed process groups that still have a living member.
func (w *waiter) survivors() []agents.Process {
	w.mu.Lock()
	defer w.mu.Unlock()
	var alive []agents.Process
	for _, group := range w.killed {
		if p := (agents.Process{PID: group}); !slices.Contains(alive, p) && GroupSurvives(p) {
			alive = append(alive, p)
		}
	}
	return alive
}

func (w *waiter) groupSurvives() bool { return len(w.survivors()) > 0 }

// hasExited asks the kernel whether the process has exited. Checking the channel w.exited would not be reliable,
// because the channel is closed only some time after the exit. The delay can be long if the calling process has
// been paused.
func (w *waiter) hasExited() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.reaped {
		return w.state != nil
	}
	var info unix.Siginfo
	err := unix.Waitid(unix.P_PID, w.p.Pid, &info, unix.WEXITED|unix.WNOWAIT|unix.WNOHANG, nil)
	return err == nil && info.Signo != 0
}

// supervise waits for the process, and kills it if the timeout expires or ctx is canceled. If the process
// turns out to have exited already, its real outcome is reported, even after the deadline.
func (w *waiter) supervise(ctx context.Context, ck clock.Clock, timeout time.Duration, out *Outcome) {
	var late <-chan time.Time
	if timeout > 0 {
		t := ck.NewTimer(timeout)
		defer t.Stop()
		late = t.C()
	}
	select {
	case <-w.exited:
	case <-late:
		out.TimedOut = !w.hasExited()
	case <-ctx.Done():
		out.Cancelled = !w.hasExited()
	}
	if !out.TimedOut && !out.Cancelled {
		<-w.exited
		w.recordExit(out)
		if out.Signal == 0 {
			return
		}
	}
	w.kill()
	if out.Stuck = w.survivesKill(ck); out.Stuck {
		out.Survivors = w.survivors()
	}
}

// survivesKill waits for the killed process groups to exit. It reports whether a member is still
// alive after [UnkillableAfter].
func (w *waiter) survivesKill(ck clock.Clock) bool {
	t := ck.NewTimer(UnkillableAfter)
	defer t.Stop()
	select {
	case <-w.exited:
	case <-t.C():
		return !w.hasExited() || w.groupSurvives()
	}
	// The killed process has exited, but one of its children may still be stuck.
	for w.groupSurvives() {
		select {
		case <-t.C():
			return w.groupSurvives()
		default:
			_, _ = unix.Poll(nil, groupPollMillis)
		}
	}
	return false
}

// groupPollMillis is the interval at which a killed process group is checked for
// surviving members.
const groupPollMillis = 20

func (w *waiter) recordExit(out *Outcome) {
	if w.state == nil {
		out.Err = errors.New("exec: the exit status is unknown because another caller reaped the process")
		return
	}
	ws, ok := w.state.Sys().(syscall.WaitStatus)
	if ok && ws.Signaled() {
		out.Signal = ws.Signal()
		return
	}
	out.Code = w.state.ExitCode()
}

// streams holds a program's standard input, output and error.
type streams struct {
	child          [3]*os.File
	in             *os.File // write end of stdin; nil if there is no input
	stdout, stderr *capture
	readers        sync.WaitGroup
	waited         time.Duration // time spent retrying to start the program
}

func openStreams(c Command) (*streams, error) {
	s := &streams{}
	var err error
	defer func() {
		if err != nil {
			s.closeChild()
			s.closePipes()
		}
	}()
	if c.Stdin == nil {
		s.child[0], err = os.Open(os.DevNull)
	} else {
		s.child[0], s.in, err = os.Pipe()
	}
	if err != nil {
		return nil, err
	}
	keep := c.Keep
	if keep <= 0 {
		keep = KeepOutput
	}
	s.stdout, s.child[1], err = newCapture(keep)
	if err != nil {
		return nil, err
	}
	s.stderr, s.child[2], err = newCapture(keep)
	if err != nil {
		return nil, err
	}
	return s, nil
}

func (s *streams) closeChild() {
	for i, f := range s.child {
		if f != nil {
			_ = f.Close()
			s.child[i] = nil
		}
	}
}

// closePipes closes the pipes of a program that could not be started.
func (s *streams) closePipes() {
	if s.in != nil {
		_ = s.in.Close()
	}
	for _, c := range []*capture{s.stdout, s.stderr} {
		if c != nil {
			_ = c.pipe.Close()
		}
	}
}

// startIO starts goroutines that write the program's input and read its output.
func (s *streams) startIO(stdin []byte) {
	if s.in != nil {
		s.readers.Go(func() {
			// A program need not read its input, so a write error is ignored. The write can
			// fail with EPIPE, or time out after the program has exited.
			_, _ = s.in.Write(stdin)
			_ = s.in.Close()
		})
	}
	s.readers.Go(s.stdout.drain)
	s.readers.Go(s.stderr.drain)
}

// finish reads the data left in the pipes, without waiting for EOF, and returns the
// output.
func (s *streams) finish() (stdout, stderr []byte) {
	past := time.Unix(1, 0)
	if s.in != nil {
		_ = s.in.SetWriteDeadline(past)
	}
	_ = s.stdout.pipe.SetReadDeadline(past)
	_ = s.stderr.pipe.SetReadDeadline(past)
	s.readers.Wait()
	s.stdout.drainAndClose()
	s.stderr.drainAndClose()
	return s.stdout.bytes(), s.stderr.bytes()
}

// A capture reads one output stream and keeps its last bytes.
type capture struct {
	pipe *os.File
	tail tail
}

func newCapture(keep int) (*capture, *os.File, error) {
	// os.Pipe would add the program's end to the runtime's poller too, which costs five system calls.
	var fds [2]int
	if err := unix.Pipe2(fds[:], unix.O_CLOEXEC); err != nil {
		return nil, nil, os.NewSyscallError("pipe2", err)
	}
	_, _ = unix.FcntlInt(uintptr(fds[0]), unix.F_SETFL, unix.O_NONBLOCK) // This cannot fail for a new pipe.
	r, w := os.NewFile(uintptr(fds[0]), "|0"), os.NewFile(uintptr(fds[1]), "|1")
	return &capture{pipe: r, tail: tail{keep: keep}}, w, nil
}

var buffers = sync.Pool{New: func() any { b := make([]byte, 32<<10); return &b }}

func (c *capture) drain() {
	b := buffers.Get().(*[]byte)
	defer buffers.Put(b)
	for {
		n, err := c.pipe.Read(*b)
		c.tail.write((*b)[:n])
		if err != nil {
			return
		}
	}
}

// drainAndClose reads the data that remains in the pipe and then closes the pipe.
func (c *capture) drainAndClose() {
	defer func() { _ = c.pipe.Close() }()
	if c.pipe.SetReadDeadline(time.Time{}) != nil {
		return
	}
	raw, err := c.pipe.SyscallConn()
	if err != nil {
		return
	}
	b := buffers.Get().(*[]byte)
	defer buffers.Put(b)
	for got := 0; got < maxDrain; {
		n, rerr := 0, error(nil)
		err = raw.Read(func(fd uintptr) bool {
			n, rerr = syscall.Read(int(fd), *b)
			return true
		})
		if errors.Is(rerr, syscall.EINTR) {
			continue
		}
		if err != nil || rerr != nil || n <= 0 {
			return
		}
		c.tail.write((*b)[:n])
		got += n
	}
}

func (c *capture) bytes() []byte { return c.tail.bytes() }
