// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"context"
	"time"

	"github.com/quorate/quorate/crmd/engine"
	"github.com/quorate/quorate/lrmd"
)

// onWatchdogUse arranges for renew to be called whenever the node would be reset if this controller stalled. It does so
// by wrapping two functions in cfg. The first wrapper calls renew after the watchdog has been fed. The second wrapper
// calls renew if the executor reports that it is watching SBD disks. A stall matters in that case too: while those
// disks are slow, the executor resets the node unless the controller keeps reporting that the node is healthy.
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
