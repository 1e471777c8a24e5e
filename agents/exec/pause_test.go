// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/clock/clocktest"
	"github.com/quorate/quorate/internal/procstate"
)

// A pausedClock is a clock that simulates a long pause of the calling process. Each timer has already expired when
// AfterFunc returns it.
type pausedClock struct{ *clocktest.Manual }

func (c pausedClock) AfterFunc(d time.Duration, f func()) clock.Timer {
	t := c.Manual.AfterFunc(d, f)
	c.Advance(d)
	return t
}

// awaitZombie waits until a child has exited, without reaping it.
func awaitZombie(p agents.Process) { _, _ = peekExit(p.PID, 0) }

// This test checks that a program does not count as timed out merely because its caller was paused. The program
// starts a service and exits in time, but the caller notices the exit only after the deadline. Run must report the
// program's exit code and must not kill the service.
func TestPausedCallerDoesNotCauseProgramTimeout(t *testing.T) {
	c := sh("sleep 1000 & echo $!; exit 7")
	c.Timeout, c.Started = time.Minute, awaitZombie
	o := Runner{Clock: pausedClock{clocktest.NewManual(time.Now())}}.Run(t.Context(), c)
	service, err := strconv.Atoi(strings.TrimSpace(string(o.Stdout)))
	if err != nil {
		t.Fatal(err)
	}
	if StartTime(service) == 0 || procstate.IsKilled(service) {
		t.Error("the service was killed")
	} else {
		_ = syscall.Kill(service, syscall.SIGKILL)
	}
	if o.TimedOut || o.Stuck || o.Code != 7 {
		t.Errorf("the outcome is %+v, want the exit code 7", o)
	}
}
