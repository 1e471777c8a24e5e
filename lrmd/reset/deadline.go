// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/internal/paths"
)

// The other nodes assume that this node resets one watchdog timeout after its watchdog was last fed. If the executor
// exits, that reset could come late or not at all. Closing an armed watchdog device restarts the countdown, and with
// some drivers even stops the countdown. The software watchdog ends with the executor's process. The executor therefore
// records the reset deadline each time it feeds the watchdog, and the next executor enforces that deadline.
//
// The controller and the SBD watcher share the watchdog. Each of the two must renew its request to feed the watchdog by
// a separate deadline. The executor records these two deadlines as well, so that a restart of the executor does not
// change the time of a reset.

const (
	// deadlineFile holds four numbers, all in nanoseconds:
	//   - the time at which the watchdog will expire, measured from boot;
	//   - the watchdog timeout that the controller requested;
	//   - the deadline for the controller's next feed;
	//   - the deadline for the SBD watcher's next feed.
	//
	// If the last two numbers are missing, both deadlines count as expired.
	deadlineFile = paths.WatchdogDeadline
	// deviceHeadStart is how long the executor waits after the watchdog deadline before it resets the machine
	// itself. The delay gives the watchdog device a chance to reset the machine first.
	deviceHeadStart = 10 * time.Millisecond
	// maxLogDelay is how long a reset waits for its log message to be written.
	maxLogDelay = 100 * time.Millisecond
	// maxOverdue limits how far in the past a recorded deadline can be. An older deadline is probably stale and is
	// ignored. Release 70c3bf3 fed and disarmed the watchdog without updating deadlineFile.
	maxOverdue = time.Minute
)

// recordDeadlineLocked updates deadlineFile, or removes it if the watchdog is not armed.
func (g *Guard) recordDeadlineLocked() {
	path := g.Paths.Abs(deadlineFile)
	controller := g.claims[controllerUser]
	text := fmt.Sprintf("%020d %020d %020d %020d", g.deadline, controller.timeout, controller.deadline, g.claims[sbdUser].deadline)
	if g.deadline == 0 || overwrite(path, text) != nil {
		_ = os.Remove(path) // If an outdated deadline stayed in the file, a healthy node would be reset.
	}
}

// overwrite replaces the content of a file in place. The text must have the same length in every call. The file is
// not truncated, so the write needs no new disk space.
func overwrite(path, text string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	_, err = f.WriteString(text)
	return err
}

// recordedDeadline reads deadlineFile. The deadline is 0 if there is no valid, recent record.
func (g *Guard) recordedDeadline() (due time.Duration, c claims) {
	text, _ := os.ReadFile(g.Paths.Abs(deadlineFile)) // if reading fails, parsing fails too
	fields, _ := fmt.Sscanf(string(text), "%d %d %d %d",
		&due, &c[controllerUser].timeout, &c[controllerUser].deadline, &c[sbdUser].deadline)
	if fields < 2 || due <= 0 || g.Clock.Now() > due+maxOverdue {
		return 0, claims{}
	}
	return due, c
}

// AwaitReset enforces the watchdog's deadline after an executor has exited and left the watchdog armed. It waits for
// the deadline and then resets the machine. It returns immediately if the watchdog is not armed. If an executor feeds
// or disarms the watchdog before the deadline, AwaitReset returns without resetting the machine. It uses only the
// Guard's Paths, Clock, Log and End fields.
func (g *Guard) AwaitReset() error {
	const poll = 50 * time.Millisecond
	due, _ := g.recordedDeadline()
	if due == 0 {
		return nil
	}
	g.Log.Warn("the watchdog is still armed; this machine will be reset unless lrmd feeds it", "within", max(due-g.Clock.Now(), 0))
	for {
		isDue := g.Clock.Now() > due+deviceHeadStart
		if latest, _ := g.recordedDeadline(); latest != due {
			return nil
		}
		if isDue {
			return g.End(sbd.Reset)
		}
		<-g.Clock.NewTimer(poll).C()
	}
}

// inheritDeadline takes over the watchdog deadline that the previous executor recorded. It starts a timer
// that resets the machine at that deadline, unless the watchdog is fed or disarmed first. The returned
// function must be called when the executor exits.
func (g *Guard) inheritDeadline() (exit func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	due, old := g.recordedDeadline()
	if due == 0 {
		return g.closeWatchdog
	}
	if _, err := os.Stat(g.Paths.Abs(stateFile)); old[controllerUser].timeout == 0 && errors.Is(err, fs.ErrNotExist) {
		// The previous executor armed the watchdog only for SBD, and the cluster does not currently rely on SBD to
		// fence this node. Disarm the watchdog, because this executor's SBD watcher might not start feeding it
		// before the deadline.
		g.disarmForSBDLocked()
		return g.closeWatchdog
	}
	// The SBD watcher's deadline has no effect unless createWatcher resumes the previous executor's watcher.
	g.deadline, g.claims = due, old
	g.scheduleResetLocked()
	return g.closeWatchdog
}

// scheduleResetLocked starts a timer that resets the machine if the watchdog device has not fired by the deadline.
// The timer is needed because Linux stops most watchdog devices when a reboot begins. If the reboot then hangs on
// a disk, all processes keep running.
func (g *Guard) scheduleResetLocked() {
	g.cancelResetLocked()
	if due := g.deadline; due > 0 {
		g.resetTimer = g.Clock.AfterFunc(max(due-g.Clock.Now(), 0)+deviceHeadStart, g.enforce)
	}
}

func (g *Guard) cancelResetLocked() {
	if g.resetTimer != nil {
		g.resetTimer.Stop()
	}
}

// enforce resets the machine. It must not lock mu, because the goroutine that feeds the watchdog keeps mu locked for as
// long as the watchdog driver blocks.
func (g *Guard) enforce() {
	// Logging blocks if the systemd journal has stopped reading, so start a timer that resets the machine without
	// waiting for the log. The error is ignored, because there is no fallback if that reset fails.
	impatient := g.Clock.AfterFunc(maxLogDelay, func() { _ = g.End(sbd.Reset) })
	g.Log.Error("self-fencing this machine now", "how", sbd.Reset.String(), "why", "the watchdog was not fed in time")
	impatient.Stop()
	if err := g.End(sbd.Reset); err != nil {
		g.Log.Error("cannot reset this machine", "error", err.Error())
	}
}

// limitPowerOffLocked starts a timer that resets the machine if a power-off has not completed by the watchdog's
// deadline. The timer is needed because Linux stops most watchdogs before a power-off and then waits for each
// disk. All processes keep running during that wait.
func (g *Guard) limitPowerOffLocked(now time.Duration) {
	if g.powerOffLimit != nil {
		return
	}
	left := max(g.deadline-now, 0)
	if g.deadline == 0 {
		left = g.watcher.Timeouts().Watchdog
	}
	// The timer's callback must not lock mu, because mu is held for as long as the power-off blocks. The error is
	// ignored, because there is no fallback if the reset fails.
	g.powerOffLimit = g.Clock.AfterFunc(left, func() { _ = g.End(sbd.Reset) })
}

// closeWatchdog closes an armed watchdog device, and makes sure that the device still fires at the current deadline.
// Only the device can enforce that deadline, because this executor is exiting and another one might never start.
func (g *Guard) closeWatchdog() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.cancelResetLocked()
	if g.deadline == 0 || g.Close == nil {
		return
	}
	if err := g.Close(g.deadline - g.Clock.Now()); err != nil {
		g.Log.Warn("cannot shorten the watchdog timeout before lrmd exits; the watchdog may reset this node later "+
			"than it should",
			"error", err.Error())
	}
}
