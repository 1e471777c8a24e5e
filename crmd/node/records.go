// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"context"
	"net"
	"sync"

	"github.com/quorate/quorate/crmd/engine"
	"github.com/quorate/quorate/crmd/records/keeper"
	recordsserver "github.com/quorate/quorate/crmd/records/server"
	crmdserver "github.com/quorate/quorate/crmd/server"
	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/envfile"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/lrmd/classes"
	lrmdclient "github.com/quorate/quorate/lrmd/client"
)

func newKeeper(env *daemon.Env, cfg engine.Config, e *engine.Lazy, executor *lrmdclient.Client, settings envfile.Environment) *keeper.Keeper {
	devices := &lrmdclient.Devices{
		Client: executor, Clock: env.Clock, Log: env.Log,
		Own: classes.Fence(classes.Config{Paths: env.Paths, Env: settings.List(), Clock: env.Clock, Log: env.Log}),
	}
	return keeper.New(keeper.Config{
		Bus:        cfg.Bus,
		Store:      cfg.Store,
		Paths:      env.Paths,
		Call:       devices.Call,
		Clock:      env.Clock,
		Log:        env.Log,
		Executor:   executor,
		ReliedOnBy: e.Creditors,
	})
}

// serve serves the controller API and the records API on one socket until ctx is done.
func serve(ctx context.Context, env *daemon.Env, c crmdserver.Controller, k *keeper.Keeper, lis net.Listener) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	wg.Go(func() { k.Run(ctx) })
	s := crmdserver.New(c, env.Log, recordsserver.Methods())
	recordsserver.Register(s, k.As)
	return ipc.Serve(ctx, s, lis)
}
