// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"strings"
	"time"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/cli/crm/forecast"
)

// briefWait is how long the shell waits for the cluster to react after an interactive commit. If a resource fails
// immediately when it starts, this wait lets the shell report the failure.
const briefWait = "2s"

// printForecast prints the actions that the cluster will take as a result of the changes in conf. It reports
// whether any of those actions affects a running resource.
func (sh *shell) printForecast(conf *config.Config) (disturbs bool) {
	f, err := forecast.Of(conf.Base(), conf.Root(), time.Now())
	if err != nil {
		sh.warn("cannot predict what the cluster will do: %s", err)
		return true
	}
	if len(f.Actions) > 0 {
		sh.info("The cluster will then:\n  %s", strings.Join(f.Actions, "\n  "))
	}
	if len(f.Lost) > 0 {
		sh.warn("These resources will run nowhere: %s", strings.Join(f.Lost, " "))
	}
	if len(f.Unmanaged) > 0 {
		sh.warn("These resources will not be recovered if they fail: %s", strings.Join(f.Unmanaged, " "))
	}
	return f.Disturbs
}

// awaitAndExplain explains why resources are not running after a configuration change. If the shell's "wait"
// option is set, it first waits until the cluster is idle. It then checks each resource that the change affects.
// If the resource is enabled but stopped, awaitAndExplain prints the reason.
func (sh *shell) awaitAndExplain(ctx context.Context, ids []string) error {
	err := sh.waitIfRequested(ctx)
	conf := sh.configuration(ctx)
	if len(conf.Concerned(ids)) == 0 {
		return err
	}
	if sh.interactive && !sh.wait && sh.isLive() {
		// Ignore a timeout of this wait, because a resource might just be slow to start.
		_, _ = sh.runToolQuietly(ctx, "crm_resource", "--wait", "--timeout", briefWait)
	}
	if now, err := sh.loadCIB(ctx); err == nil {
		sh.whyStopped(config.View(now), ids)
	}
	return err
}

func (sh *shell) whyStopped(conf *config.Config, ids []string) {
	answers, err := forecast.WhyStopped(conf.Root(), conf.Concerned(ids), time.Now())
	for _, a := range answers {
		sh.warn("%s", a)
	}
	if err != nil {
		sh.warn("cannot predict whether the resources will run: %s", err)
	}
}

// waitIfRequested waits until the cluster is idle, but only if the shell's "wait" option is set.
func (sh *shell) waitIfRequested(ctx context.Context) error {
	if !sh.wait {
		return nil
	}
	return sh.waitUntilIdle(ctx)
}

// waitUntilIdle waits until the cluster is idle. On a timeout, crm_resource lists the pending actions.
func (sh *shell) waitUntilIdle(ctx context.Context) error {
	if !sh.isLive() {
		return nil
	}
	return sh.runTool(ctx, "crm_resource", "--wait", "--timeout", sh.prefs.Get("wait-timeout"))
}
