// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"context"
	"time"

	"github.com/quorate/quorate/crmd/engine"
	"github.com/quorate/quorate/lrmd"
)

// onWatchdogUse arranges for renew to be called whenever the node would be reset if this
// controller stalled. It does so by wrapping two functions in cfg. The first wrapper calls
// renew after the watchdog has been fed. The second wrapper calls renew if the executor
// reports that it is watching SBD disks. Whenever those disks are slow, the executor needs the
// controller's reports to avoid a reset.
func onWatchdogUse(cfg *engine.Config, renew func()) {
	feed, vouch := cfg.Feed, cfg.Vouch
	cfg.Feed = func(ctx context.Context, timeout time.Duration) (string, error) {
		name, err := feed(ctx, timeout)
		if err == nil && timeout > 0 {
			renew()
		}
		return name, err
	}
	cfg.Vouch = func(ctx context.Context, s lrmd.Standing) (string, error) {
		watcher, err := vouch(ctx, s)
		if watcher == "lrmd" || watcher == lrmd.WrongSlot {
			renew()
		}
		return watcher, err
	}
}
