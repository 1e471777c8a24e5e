// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/procstate"
)

// canServe is set once the program has called [ServeSubreaper]. That call shows that the executable can be started as
// a subreaper.
var canServe atomic.Bool

// ServeSubreaper checks whether this process was started as a subreaper. If so, it runs the subreaper's main
// function and exits the process. Otherwise it returns immediately. A program must call ServeSubreaper at the
// start of main, or [Runner.Run] will not use subreapers.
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
	setProcessName(subreaperName) // Without a name, ps would show "exe".
	syscall.CloseOnExec(callerFD)
	conn := os.NewFile(callerFD, "caller")
	s := &supervisor{
		out: json.NewEncoder(conn), callerGone: make(chan struct{}),
		exits: make(chan os.Signal, 1), kills: make(chan os.Signal, 1),
	}
	signal.Notify(s.exits, syscall.SIGCHLD)
	signal.Notify(s.kills, killSignal)
	ctx, cancel := signal.NotifyContext(context.Background(), cancelSignal)
	defer cancel()
	if s.out.Encode(report{}) != nil {
		return 1
	}
	c, err := readCommand(conn)
	if err != nil {
		return 1
	}
	ctx, abandon := context.WithCancel(ctx)
	defer abandon()
	handover := valueIn(os.Environ(), handoverVariable)
	go func() {
		// The caller sends no more data, so this read returns only when the connection closes.
		_, _ = conn.Read(make([]byte, 1))
		close(s.callerGone)
		if handover == "" {
			abandon()
		}
	}()
	out, program := s.run(ctx, c)
	last := lastReport(c, out)
	last.Lingers = last.Lingers && reapChildren()
	if handover != "" {
		// Save the outcome even if the caller is still alive. The caller might hang and be killed before reading
		// the final report.
		saveOutcome(handover, c, program, out)
	}
	setProcessName(idleName)
	_ = s.out.Encode(last)
	if last.Lingers {
		s.linger(isAction("migrate_to"))
	}
	return 0
}

func setProcessName(name string) { _ = os.WriteFile("/proc/self/comm", []byte(name), 0) }

// lastReport returns the final report for an outcome. The Lingers flag is set only if the program did not
// succeed. After a success, any remaining processes are the service itself and need no tracking.
func lastReport(c Command, o Outcome) report {
	r := report{Ended: true, Lingers: !isSuccess(c, o.Code) || o.Signal != 0 || o.Err != nil || o.TimedOut || o.Cancelled}
	if o.Err != nil {
		r.Errno, _ = Errno(o.Err)
		r.Error, o.Err = o.Err.Error(), nil
	}
	r.Outcome = o
	return r
}

// isSuccess reports whether the executor will regard a command as successful, given the command's exit code. Exit
// code 0 is always a success. The exit code for "active but degraded" is also a success if an OCF agent returns it
// from an action other than stop.
func isSuccess(c Command, code int) bool {
	isOCF := slices.ContainsFunc(c.Env, func(v string) bool { return strings.HasPrefix(v, "OCF_RA_VERSION_MAJOR=") })
	return code == 0 || code == int(agents.Degraded) && isOCF && !isAction("stop")
}

// isAction reports whether this subreaper runs the given action of a resource.
func isAction(action string) bool { return slices.Contains(os.Environ(), actionVariable+action) }

// A supervisor is the state of a subreaper process.
type supervisor struct {
	out          *json.Encoder
	callerGone   chan struct{}
	exits, kills chan os.Signal
}

// The run method runs the program. Meanwhile, the method reaps orphaned processes as they exit, because the
// program might be waiting for an orphan's PID to disappear.
func (s *supervisor) run(ctx context.Context, c Command) (Outcome, agents.Process) {
	started, done := make(chan agents.Process), make(chan Outcome)
	c.Started = func(p agents.Process) { started <- p }
	kill := func(leader int) []int { return s.killProgram(ctx, leader) }
	go func() { done <- runChild(ctx, clock.Runtime(), c, kill) }()
	var program agents.Process
	// Reap no orphans until the program's PID is known, so that the program is not reaped by mistake.
	var exits <-chan os.Signal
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
			return out, program
		}
	}
}

// killProgram kills the program and returns the IDs of the killed process groups. Normally it also kills the
// sessions that the program created.
//
// There is one exception: the subreaper's caller has exited, and the program is then canceled. The program has not
// timed out in that case, and might have started a healthy service in one of its sessions. killProgram leaves those
// sessions running, so that a later stop action can shut the service down cleanly.
func (s *supervisor) killProgram(ctx context.Context, leader int) []int {
	select {
	case <-s.callerGone:
		if ctx.Err() != nil {
			return killGroupsOfSession(leader)
		}
	default:
	}
	return killTree(leader)
}

// linger waits until all descendants of the subreaper have exited. After killSignal arrives, it kills the subreaper's
// children in a loop. One round is not enough, because the subreaper adopts the children of each process that it
// kills. A kill cannot hit a reused PID, because only this goroutine reaps children.
//
// If killsAtOnce is set, no signal is needed. The cluster relies on a failed migration to have ended soon after its timeout,
// even if the executor is no longer there to ask for that.
func (s *supervisor) linger(killsAtOnce bool) {
	var again <-chan time.Time
	if killsAtOnce {
		again = clock.Runtime().NewTimer(0).C()
	}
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
	for pid, st := range procstate.All() {
		if st.Parent == self {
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
