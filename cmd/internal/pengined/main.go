// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengined

import (
	"context"
	"errors"
	"flag"

	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/readings"
	"github.com/quorate/quorate/pengine/engine"
	"github.com/quorate/quorate/pengine/server"
)

// Main runs the daemon and exits the process.
func Main() { daemon.Main("pengined", daemon.OutlastingDrain(setup)) }

func setup(*flag.FlagSet) func(ctx context.Context, env *daemon.Env) error {
	return func(ctx context.Context, env *daemon.Env) error {
		e, err := engine.New(engine.Config{Dir: env.Paths.PengineDir(), Clock: env.Clock, Log: env.Log, Metrics: env.Metrics})
		if err != nil {
			return err
		}
		lis, err := ipc.Listen(env.Paths.Socket("pengined"))
		if err != nil {
			return errors.Join(err, e.Close())
		}
		d := &diagnoser{query: queryCIB(env.Paths.Socket("cibd")), clock: env.Clock, log: env.Log}
		r := &refresher{compute: d.conditions, clock: env.Clock}
		defer r.computing.Wait()
		defer readings.Serve(ctx, env.Paths.Socket(readings.ConditionsSocket), env.Log, r.conditions)()
		env.Ready()
		return errors.Join(ipc.Serve(ctx, server.New(e, env.Log), lis), e.Close())
	}
}
