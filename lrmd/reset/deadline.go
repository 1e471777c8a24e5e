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
)

// The other nodes count on a reset one timeout after the last feed. The end of the executor can break
// that promise: Linux restarts the countdown when an armed device is closed, some drivers stop it, and
// the software watchdog ends with its process. The executor therefore records the deadline of each
// feed, and the next executor enforces it. The record also says whether the controller uses the
// watchdog, because the next executor's SBD watcher must not feed it alone in that case.

const (
	// deadlineFile holds the time since boot at which the watchdog is due, followed by the controller's
	// timeout. Both are in nanoseconds.
	deadlineFile = "/run/quorate-watchdog-deadline"
	// deviceHeadStart lets a watchdog that is on time reset the machine itself.
	deviceHeadStart = 10 * time.Millisecond
	// maxOverdue is the age beyond which a deadline is ignored. An executor of an older release, which
	// does not maintain deadlineFile, may have fed or disarmed the watchdog since then.
	maxOverdue = time.Minute
)

// recordDeadlineLocked updates deadlineFile, or removes it if the watchdog is not armed.
func (g *Guard) recordDeadlineLocked() {
	path := g.Paths.Abs(deadlineFile)
	if g.deadline == 0 || overwrite(path, fmt.Sprintf("%020d %020d", g.deadline, g.claims[controllerUser].timeout)) != nil {
		_ = os.Remove(path) // An outdated deadline would reset a healthy node.
	}
}

// overwrite replaces a text of fixed length. It does not truncate the file, so it needs no new space.
func overwrite(path, text string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	_, err = f.WriteString(text)
	return err
}

// inheritDeadline resets the machine at the deadline of the previous executor, unless the watchdog is
// fed or disarmed first. The returned function must be called when the executor exits.
func (g *Guard) inheritDeadline() (exit func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	text, _ := os.ReadFile(g.Paths.Abs(deadlineFile)) // if this fails, so does the parsing
	var due, asked time.Duration
	_, err := fmt.Sscanf(string(text), "%d %d", &due, &asked)
	now := g.Clock.Now()
	if err != nil || due <= 0 || now > due+maxOverdue {
		return g.closeWatchdog
	}
	if _, err := os.Stat(g.Paths.Abs(stateFile)); asked == 0 && errors.Is(err, fs.ErrNotExist) {
		// Only an SBD watcher that nobody relies on has armed the watchdog. The next one may need longer to start.
		g.disarmForSBDLocked()
		return g.closeWatchdog
	}
	g.deadline, g.claims[controllerUser] = due, claim{timeout: asked} // The claim has expired until it is renewed.
	timer := g.Clock.AfterFunc(max(due-now, 0)+deviceHeadStart, func() { g.enforce(due) })
	return func() {
		timer.Stop()
		g.closeWatchdog()
	}
}

func (g *Guard) enforce(due time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.deadline != due {
		return
	}
	g.Log.Error("self-fencing this machine now", "how", sbd.Reset.String(), "why", "the watchdog was not fed in time across a restart of lrmd")
	if err := g.End(sbd.Reset); err != nil {
		g.Log.Error("cannot reset this machine", "error", err.Error())
	}
}

// closeWatchdog leaves an armed watchdog with the time that remains, because no executor may follow.
func (g *Guard) closeWatchdog() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.deadline == 0 || g.Close == nil {
		return
	}
	if err := g.Close(g.deadline - g.Clock.Now()); err != nil {
		g.Log.Warn("cannot shorten the watchdog timeout to the remaining time; the reset may come late after lrmd exits",
			"error", err.Error())
	}
}
