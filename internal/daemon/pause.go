// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"github.com/quorate/quorate/internal/atomicfile"
)

// ToleratePause records how long a pause of this machine the other nodes tolerate, so that no daemon of this node is
// killed as hung after such a pause. It takes effect at once for this daemon, and with their next watchdog ping for the
// others. The caller must run [Env.KillHungDaemons], so that a daemon that really hangs is still restarted in time.
func (e *Env) ToleratePause(pause time.Duration) error {
	e.toleratesLongPause.Store(pause > shortPause)
	if err := atomicfile.WriteFile(e.Paths.ToleratedPause(), []byte(pause.String()), 0o644); err != nil {
		return err
	}
	interval, err := daemon.SdWatchdogEnabled(false)
	if err != nil || interval == 0 {
		return err
	}
	if _, err := daemon.SdNotify(false, e.watchdogPing(interval)); err != nil {
		return fmt.Errorf("set the timeout of the systemd watchdog: %w", err)
	}
	return nil
}

// watchdogPing returns the notification that resets the systemd watchdog and sets its timeout. The interval is the
// unit's WatchdogSec.
func (e *Env) watchdogPing(interval time.Duration) string {
	return fmt.Sprintf("%s\nWATCHDOG_USEC=%d", daemon.SdNotifyWatchdog, e.hangTimeout(interval).Microseconds())
}

// hangTimeout returns the time without a successful health check after which the daemon counts as hung. It is never
// shorter than the interval, which is the unit's WatchdogSec.
func (e *Env) hangTimeout(interval time.Duration) time.Duration {
	// The last ping can be a third of the interval old when the pause begins, and the next one follows a health check.
	return max(interval, e.toleratedPause()+interval/2)
}

// toleratedPause returns the value that [Env.ToleratePause] has recorded, or 0 if there is none.
func (e *Env) toleratedPause() time.Duration {
	// Some daemons run as root, and the directory belongs to another user.
	f, err := os.OpenFile(e.Paths.ToleratedPause(), os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return 0
	}
	defer func() { _ = f.Close() }()
	text, _ := io.ReadAll(io.LimitReader(f, 64)) // ParseDuration rejects an empty text
	pause, _ := time.ParseDuration(string(text))
	return pause
}
