// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/quorate/quorate/cli/crm/config"
	"github.com/quorate/quorate/crmd/survival"
	"github.com/quorate/quorate/messaging/conf"
)

// survivalPatience is how long a commit may be held up by trying failures.
const survivalPatience = time.Second

// warnOfRegressions names the failures that resources survive now and will not after changes.
func (sh *shell) warnOfRegressions(ctx context.Context, changed *config.Config) {
	ctx, cancel := context.WithTimeout(ctx, survivalPatience)
	defer cancel()
	in := survival.Input{CIB: changed.Base(), Now: time.Now(), Canceled: ctx.Err}
	if sh.io.Env("CIB_file") == "" {
		in.Ring, _ = conf.Load(sh.io.Paths.CorosyncConf()) // without it, each node has one vote
	}
	list, err := survival.Regressions(in, changed.Root())
	for _, r := range list {
		sh.warn("%s will no longer survive the loss of %s: %s", strings.Join(r.Resources, " "), r.Failure, r.Detail)
	}
	// Other errors are about the CIB itself, and the commit's checks tell them.
	if errors.Is(err, context.DeadlineExceeded) && sh.interactive {
		sh.info("There was no time to try all failures; quorate survives does.")
	}
}
