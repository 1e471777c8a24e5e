// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"fmt"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
)

// ToleratePause lengthens the systemd watchdog's timeout, if necessary, so that systemd does not kill the daemon for a
// pause of the given length. It never sets a shorter timeout than the unit's. Without a watchdog, it does nothing.
func ToleratePause(pause time.Duration) error {
	interval, err := daemon.SdWatchdogEnabled(false)
	if err != nil || interval == 0 {
		return err
	}
	// The last ping can be a third of the interval old when the pause begins, and the next one follows a health check.
	timeout := max(interval, pause+interval/2)
	if _, err := daemon.SdNotify(false, fmt.Sprintf("WATCHDOG_USEC=%d", timeout.Microseconds())); err != nil {
		return fmt.Errorf("set the timeout of the systemd watchdog: %w", err)
	}
	return nil
}
