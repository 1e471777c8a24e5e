// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/crmd/survival"
	"github.com/quorate/quorate/messaging/conf"
)

// survivalTimeout limits how long a commit may be delayed by the simulation of failures.
const survivalTimeout = time.Second

// warnOfRegressions warns if the uncommitted changes reduce fault tolerance. For example, it warns if a resource
// would survive the loss of a node with the current configuration, but not with the changed configuration.
func (sh *shell) warnOfRegressions(ctx context.Context, changed *config.Config) []survival.Regression {
	ctx, cancel := context.WithTimeout(ctx, survivalTimeout)
	defer cancel()
	in := survival.Input{CIB: changed.Base(), Now: time.Now(), Canceled: ctx.Err}
	if sh.io.Env("CIB_file") == "" {
		in.Ring, _ = conf.Load(sh.io.Paths.CorosyncConf()) // without corosync.conf, each node has one vote
	}
	list, err := survival.Regressions(in, changed.Root())
	for _, r := range list {
		sh.warn("%s will no longer survive the loss of %s: %s", strings.Join(r.Resources, " "), r.Failure, r.Detail)
	}
	// If the simulation timed out, tell the user. Ignore any other error: it means that the CIB is invalid, which
	// the commit's own validation reports.
	if errors.Is(err, context.DeadlineExceeded) && sh.interactive {
		sh.info("There was not enough time to simulate all failures; run 'quorate survives' for a full check.")
	}
	return list
}
