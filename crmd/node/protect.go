// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"context"
	"time"

	"github.com/quorate/quorate/crmd/engine"
	"github.com/quorate/quorate/lrmd"
)

// onWatchdogUse wraps the two functions in cfg that call the executor about the watchdog and the SBD disks. The
// wrappers call renew whenever the executor's answer shows that the watchdog depends on this controller to prevent
// a reset. An executor that watches SBD disks counts too, because its watchdog depends on the controller whenever
// the disks are slow.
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
