// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/procstate"
	"github.com/quorate/quorate/internal/realtime"
)

// A subreaper may keep running across an upgrade, and the new release must still be able to find and signal the
// subreaper. Therefore, do not change the process name, the names of the environment variables or killSignal.
const (
	subreaperName = "quorate-reaper"
	// idleName is the name that ps shows for a subreaper whose program has ended.
	// [IsSupervising] checks for this name, so the name must not change between releases.
	idleName = "quorate-linger"
	// These environment variables tell a subreaper its resource and action. Passing the resource name on the command
	// line would be unsafe. A resource often has the same name as its daemon, and some agents kill the daemon with
	// "pkill -f NAME". That command would match the subreaper too.
	resourceVariable, actionVariable = "QUORATE_RESOURCE=", "QUORATE_ACTION="
	handoverVariable                 = "QUORATE_HANDOVER="
	// cancelSignal makes a subreaper cancel its run.
	cancelSignal = syscall.SIGTERM
	// killSignal makes a subreaper kill all of its descendants.
	killSignal = syscall.SIGUSR1
)

// cancelTimeout is how long a subreaper may take to report a canceled run.
const cancelTimeout = 2 * UnkillableAfter

var errSubreaperLost = errors.New("the process that supervised the program has died or is not responding")

// A report is a message from a subreaper to its caller. The first report is empty and asks for the [Command]. The
// second report identifies the program's process, and is omitted if the program could not be started. The last
// report contains the outcome.
type report struct {
	Program agents.Process
	Ended   bool
	Outcome Outcome // its Err field is nil; the error is sent in Errno or Error
	Errno   syscall.Errno
	Error   string
	Lingers bool
}

// A subreaper is the caller's handle for a subreaper process.
type subreaper struct {
	process agents.Process
	conn    *os.File
	reports chan report // closed when the connection ends
	// mayHaveRun is set as soon as the caller begins to send the command to the subreaper. Read mayHaveRun only after
	// the reports channel has been closed.
	mayHaveRun bool
	canceled   bool // the caller has sent cancelSignal
}

// runBelowSubreaper runs a program below a new subreaper. It returns false if the subreaper could
// not be started, in which case the program has not run.
func runBelowSubreaper(ctx context.Context, ck clock.Clock, c Command) (Outcome, bool) {
	if out, ok := takeSavedOutcome(c); ok {
		return out, true
	}
	started := ck.Wall()
	s, err := startSubreaper(c.Subreaper)
	if err != nil {
		return Outcome{}, false
	}
	go s.converse(c)
	last, program := s.await(ctx, ck, c)
	_ = s.conn.Close()
	for range s.reports { // waits for converse to return
	}
	if !s.mayHaveRun {
		sendSignal(s.process, syscall.SIGKILL)
		return Outcome{}, false
	}
	out := last.Outcome
	if c.Subreaper.Handover != "" && !out.Cancelled {
		_ = os.Remove(c.Subreaper.Handover)
	}
	switch {
	case !last.Ended:
		out, last.Lingers = killUnsupervised(program), true
	case last.Errno != 0:
		out.Err = &os.PathError{Op: "fork/exec", Path: c.Path, Err: last.Errno}
	case last.Error != "":
		out.Err = errors.New(last.Error)
	case out.Cancelled && ctx.Err() == nil && s.canceled:
		out.Cancelled, out.TimedOut = false, true
	case out.Cancelled && ctx.Err() == nil: // Another process has sent cancelSignal to the subreaper.
		out.Cancelled, out.Signal = false, cancelSignal
	}
	if last.Lingers {
		c.Subreaper.Lingers(s.process)
	}
	out.Started, out.Ended = started, ck.Wall()
	return out, true
}

func startSubreaper(cfg *agents.Subreaper) (*subreaper, error) {
	preventInheritance()
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	defer null.Close()
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("socketpair: %w", err)
	}
	ours, theirs := os.NewFile(uintptr(fds[0]), "subreaper"), os.NewFile(uintptr(fds[1]), "caller")
	defer theirs.Close()
	env := []string{cfg.Mark, resourceVariable + cfg.Resource, actionVariable + cfg.Action, handoverVariable + cfg.Handover, "GOMAXPROCS=1"}
	// This path names the running executable even after an upgrade has replaced its file.
	p, err := realtime.StartProcess("/proc/self/exe", []string{subreaperName}, &os.ProcAttr{
		Dir: "/", Env: env, Files: []*os.File{null, null, null, theirs},
		Sys: &syscall.SysProcAttr{Setsid: true},
	})
	if err != nil {
		_ = ours.Close()
		return nil, err
	}
	s := &subreaper{process: agents.Process{PID: p.Pid, Start: StartTime(p.Pid)}, conn: ours, reports: make(chan report)}
	go func() {
		awaitExit(p.Pid)
		_, _ = p.Wait()
	}()
	if s.process.Start == 0 {
		_ = ours.Close() // Closing the connection makes the subreaper exit.
		return nil, errSubreaperLost
	}
	return s, nil
}

// converse waits until the subreaper is ready and sends it the command. It then forwards the subreaper's reports
// to the channel s.reports.
func (s *subreaper) converse(c Command) {
	defer close(s.reports)
	in := json.NewDecoder(s.conn)
	if in.Decode(&report{}) != nil {
		return
	}
	if c.Env == nil {
		c.Env = os.Environ()
	}
	s.mayHaveRun = true
	err := writeCommand(s.conn, c)
	for err == nil {
		var r report
		if err = in.Decode(&r); err == nil {
			s.reports <- r
		}
	}
}

// The await method waits for the subreaper's final report, and returns that report and the program's process. The
// returned report is empty if the subreaper is dead or hung. If the report is overdue, the method tells the
// subreaper to cancel the run and then waits a little longer. Without the extra wait, a pause of the whole machine
// could be mistaken for a hung subreaper.
func (s *subreaper) await(ctx context.Context, ck clock.Clock, c Command) (last report, program agents.Process) {
	timer := ck.NewTimer(c.Timeout + UnkillableAfter)
	defer timer.Stop()
	if c.Timeout <= 0 {
		timer.Stop()
	}
	for cancel := ctx.Done(); ; {
		select {
		case r, ok := <-s.reports:
			if !ok || r.Ended {
				return r, program
			}
			program = r.Program
			if c.Timeout > 0 && !s.canceled {
				timer.Reset(c.Timeout + UnkillableAfter)
			}
			if c.Started != nil {
				c.Started(program)
			}
			continue
		case <-cancel:
			if c.Subreaper.Handover != "" && errors.Is(context.Cause(ctx), ErrCallerExits) {
				return report{Ended: true, Outcome: Outcome{Cancelled: true}}, program
			}
		case <-timer.C():
			if s.canceled {
				return report{}, program
			}
		}
		cancel, s.canceled = nil, true
		sendSignal(s.process, cancelSignal)
		timer.Reset(cancelTimeout)
	}
}

// killUnsupervised kills a program whose subreaper has failed, and returns the outcome of the run.
func killUnsupervised(program agents.Process) Outcome {
	out := Outcome{Err: errSubreaperLost}
	if now := StartTime(program.PID); program.PID <= 1 || now != 0 && now != program.Start {
		return out
	}
	w := &waiter{killed: killTree(program.PID)}
	for left := killWait; left > 0 && w.groupSurvives(); left -= groupPollMillis * time.Millisecond {
		_, _ = unix.Poll(nil, groupPollMillis)
	}
	out.Survivors = w.survivors()
	out.Stuck = len(out.Survivors) > 0
	return out
}

// sendSignal sends a signal to a process, unless the process has exited.
func sendSignal(p agents.Process, sig syscall.Signal) {
	// FindProcess opens a pidfd, so the PID cannot be reused between the check and the signal.
	handle, err := os.FindProcess(p.PID)
	if err != nil {
		return
	}
	if IsAlive(p) {
		_ = handle.Signal(sig)
	}
	_ = handle.Release()
}

// IsAlive reports whether a process is still running. It errs toward true if /proc cannot be read,
// for example for lack of file descriptors.
func IsAlive(p agents.Process) bool {
	st, err := procstate.ReadStat(p.PID)
	if err != nil {
		return p.PID > 1 && !procstate.IsGone(err)
	}
	return st.IsAlive() && st.Start == p.Start
}

// KillDescendants makes a lingering subreaper kill all of its descendants. The subreaper exits
// when they are gone.
func KillDescendants(subreaper agents.Process) { sendSignal(subreaper, killSignal) }

// FindSubreapers searches for subreaper processes that belong to the current user and have the given KEY=value
// entry in their environment. It calls the callback once for each matching process.
func FindSubreapers(mark string, found func(p agents.Process, resource, action string)) {
	var accepted [][]string
	processes := FindMarked(mark, func(args, env []string) bool {
		ok := isSubreaper(args)
		if ok {
			accepted = append(accepted, env)
		}
		return ok
	})
	for i, p := range processes {
		if IsOwn(p) {
			found(p, valueIn(accepted[i], resourceVariable), valueIn(accepted[i], actionVariable))
		}
	}
}

func isSubreaper(args []string) bool { return len(args) == 1 && args[0] == subreaperName }

// valueIn finds the entry in env that begins with prefix, and returns the text after the prefix. It returns "" if
// there is no such entry.
func valueIn(env []string, prefix string) string {
	for _, entry := range env {
		if value, ok := strings.CutPrefix(entry, prefix); ok {
			return value
		}
	}
	return ""
}

// IsOwn reports whether a process has the same real user as this one. The check is needed because any user can
// start a process with the arguments and the environment of an agent.
func IsOwn(p agents.Process) bool {
	b, _ := os.ReadFile("/proc/" + strconv.Itoa(p.PID) + "/status")
	return strings.Contains(string(b), "\nUid:\t"+strconv.Itoa(os.Getuid())+"\t")
}
