// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"context"
	"encoding/gob"
	"errors"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/clock"
)

// canServe is set if another instance of this program would act as a subreaper.
var canServe atomic.Bool

// ServeSubreaper does not return if this process was started as a subreaper. A program must call it
// at the start of main, or [Runner.Run] ignores the Subreaper field of its commands.
func ServeSubreaper() {
	if isSubreaper(os.Args) {
		syscall.Exit(subreaperMain())
	}
	canServe.Store(true)
}

// callerFD is the descriptor of a subreaper's connection to its caller.
const callerFD = 3

// subreaperMain is the main function of a subreaper. It returns the exit code.
func subreaperMain() int {
	if unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != nil {
		return 1
	}
	_ = os.WriteFile("/proc/self/comm", []byte(subreaperName), 0) // Otherwise ps shows "exe".
	syscall.CloseOnExec(callerFD)
	conn := os.NewFile(callerFD, "caller")
	s := &supervisor{
		out: gob.NewEncoder(conn), callerGone: make(chan struct{}),
		exits: make(chan os.Signal, 1), kills: make(chan os.Signal, 1),
	}
	signal.Notify(s.exits, syscall.SIGCHLD)
	signal.Notify(s.kills, killSignal)
	ctx, cancel := signal.NotifyContext(context.Background(), cancelSignal)
	defer cancel()
	var c Command
	if s.out.Encode(report{}) != nil || gob.NewDecoder(conn).Decode(&c) != nil {
		return 1
	}
	ctx, abandon := context.WithCancel(ctx)
	go func() {
		_, _ = conn.Read(make([]byte, 1)) // The caller sends nothing more.
		close(s.callerGone)
		abandon()
	}()
	last := lastReport(s.run(ctx, c))
	last.Lingers = last.Lingers && reapChildren()
	_ = s.out.Encode(last)
	if last.Lingers {
		s.linger()
	}
	return 0
}

// lastReport returns the report for an outcome. It sets Lingers unless the program has succeeded,
// because the processes that a successful program leaves are the service.
func lastReport(o Outcome) report {
	r := report{Ended: true, Lingers: o.Code != 0 || o.Signal != 0 || o.Err != nil || o.TimedOut || o.Cancelled}
	if o.Err != nil {
		r.Errno, _ = Errno(o.Err)
		r.Error, o.Err = o.Err.Error(), nil
	}
	r.Outcome = o
	return r
}

// A supervisor is the state of a subreaper process.
type supervisor struct {
	out          *gob.Encoder
	callerGone   chan struct{}
	exits, kills chan os.Signal
}

// run runs the program. Meanwhile it reaps the orphans that exit, because the program may be
// waiting for their PIDs to disappear.
func (s *supervisor) run(ctx context.Context, c Command) Outcome {
	started, done := make(chan agents.Process), make(chan Outcome)
	c.Started = func(p agents.Process) { started <- p }
	go func() { done <- runChild(ctx, clock.Runtime(), c, s.killProgram) }()
	var program agents.Process
	var exits <-chan os.Signal // nil until the program can be told from the orphans
	for {
		select {
		case program = <-started:
			exits = s.exits
			_ = s.out.Encode(report{Program: program})
		case <-exits:
			if IsAlive(program) {
				reapOrphans(program.PID)
			}
		case out := <-done:
			return out
		}
	}
}

// killProgram kills the program. If the caller has crashed, the program was not overdue, and its
// other sessions may hold a healthy service. They are spared so that a stop can end them cleanly.
func (s *supervisor) killProgram(leader int) []int {
	select {
	case <-s.callerGone:
		return killGroupsOfSession(leader)
	default:
		return killTree(leader)
	}
}

// linger returns when no descendant is left. After killSignal, it keeps killing its children, whose
// own children it then adopts. Only this goroutine reaps them, so their PIDs cannot be reused.
func (s *supervisor) linger() {
	var again <-chan time.Time
	for pause := minBackoff; reapChildren(); {
		select {
		case <-s.exits:
			continue
		case <-s.kills:
		case <-again:
			pause = min(2*pause, maxBackoff)
		}
		for _, pid := range children() {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
		again = clock.Runtime().NewTimer(pause).C()
	}
}

// children returns the PIDs of this process's children, including zombies.
func children() (pids []int) {
	self := os.Getpid()
	for pid, st := range readProcesses() {
		if st.ppid == self {
			pids = append(pids, pid)
		}
	}
	return pids
}

// reapOrphans reaps the children that have exited, except for the program.
func reapOrphans(program int) {
	for _, pid := range children() {
		if pid != program {
			_, _ = unix.Wait4(pid, nil, unix.WNOHANG, nil)
		}
	}
}

// reapChildren reaps the children that have exited, and reports whether any child remains.
func reapChildren() bool {
	for {
		pid, err := unix.Wait4(-1, nil, unix.WNOHANG|unix.WALL, nil)
		if pid <= 0 && !errors.Is(err, unix.EINTR) {
			return err == nil
		}
	}
}
