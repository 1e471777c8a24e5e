// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/preview"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/pacemaker/crmresource"
	"github.com/quorate/quorate/internal/value"
)

// briefWait is how long the shell waits for the cluster to react after an interactive commit. If a resource fails
// immediately when it starts, this wait lets the shell report the failure.
const briefWait = 2 * time.Second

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
		_ = crmresource.Wait(ctx, sh.io, briefWait)
	}
	if now, err := sh.loadCIB(ctx); err == nil {
		sh.whyStopped(config.View(now), ids)
	}
	return err
}

func (sh *shell) whyStopped(conf *config.Config, ids []string) {
	answers, err := preview.WhyStopped(conf.Root(), conf.Concerned(ids), time.Now())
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
	timeout, ok := value.Duration(sh.prefs.Get("wait-timeout"))
	if !ok {
		return fmt.Errorf("the option wait-timeout must be a time such as 90s, not %q", sh.prefs.Get("wait-timeout"))
	}
	return sh.call("crm_resource", func(io *cli.IO) error { return crmresource.Wait(ctx, io, timeout) })
}
