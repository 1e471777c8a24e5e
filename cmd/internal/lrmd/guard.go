// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

import (
	"context"
	"os"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/crmd/client"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/envfile"
	"github.com/quorate/quorate/internal/realtime"
	"github.com/quorate/quorate/lrmd/reset"
)

// startGuard starts the component that feeds the node's watchdog. If the node has SBD disks and is not in service
// yet, startGuard does not return until the disks are being monitored.
func startGuard(ctx context.Context, env *daemon.Env, protector *realtime.Protector) (g *reset.Guard, stop func(), err error) {
	dog := &reset.Watchdog{
		Root: env.Paths.Root, Device: os.Getenv("WATCHDOG_DEVICE"), Clock: env.Clock,
		Record: env.Paths.Abs("/run/quorate-watchdog-device"),
	}
	dog.Inherit()
	feed := func(timeout time.Duration) (string, error) {
		name, err := dog.Feed(timeout)
		if err == nil && timeout > 0 {
			protector.Renew()
		}
		return name, err
	}
	g = &reset.Guard{Paths: env.Paths, Clock: env.Clock, Log: env.Log, Watchdog: feed, End: dog.End, Close: dog.Close}
	g.InService = func() bool { return hasControllerStarted(ctx, env.Paths.Socket("crmd")) }
	// Report startup progress to systemd, which then extends the unit's start timeout. The function env.Stopping
	// sends these reports. Despite its name, the function also works during startup.
	stop, err = g.Watch(ctx, sbd.Variables(envfile.FromList(os.Environ())), env.Stopping)
	if err != nil && ctx.Err() == nil {
		env.Stopping(err.Error())
		err = daemon.Final(err)
	}
	return g, stop, err
}

// hasControllerStarted reports whether a controller is running and has finished its startup, which needs an executor.
func hasControllerStarted(ctx context.Context, socket string) bool {
	c, err := client.Dial(socket)
	if err != nil {
		return false
	}
	defer func() { _ = c.Close() }()
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	st, err := c.Status(ctx)
	return err == nil && st.State != string(fsa.Starting)
}
