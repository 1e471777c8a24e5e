// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"strings"
	"time"

	"github.com/quorate/quorate/cli/crm/config"
	"github.com/quorate/quorate/cli/crm/forecast"
)

// glance is how long the prompt waits after a commit, to tell of a start that fails at once.
const glance = "2s"

// foretell prints what the cluster will do because of changes, and reports whether that
// touches something that runs.
func (sh *shell) foretell(conf *config.Config) (disturbs bool) {
	f, err := forecast.Of(conf.Base(), conf.Root(), time.Now())
	if err != nil {
		sh.warn("cannot tell what the cluster will do: %s", err)
		return true
	}
	if len(f.Actions) > 0 {
		sh.info("The cluster will then:\n  %s", strings.Join(f.Actions, "\n  "))
	}
	if len(f.Lost) > 0 {
		sh.warn("These will run nowhere: %s", strings.Join(f.Lost, " "))
	}
	if len(f.Unmanaged) > 0 {
		sh.warn("These will not be recovered if they fail: %s", strings.Join(f.Unmanaged, " "))
	}
	return f.Disturbs
}

// followUp waits as the user wants after objects were changed, and says why those of their
// resources that are meant to run do not.
func (sh *shell) followUp(ctx context.Context, ids []string) error {
	err := sh.await(ctx)
	conf := sh.configuration(ctx)
	if len(conf.Concerned(ids)) == 0 {
		return err
	}
	if sh.interactive && !sh.wait && sh.live() {
		_, _ = sh.silently(ctx, "crm_resource", "--wait", "--timeout", glance) // a slow start is no fault
	}
	if now, err := sh.present(ctx); err == nil {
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
		sh.warn("cannot tell whether the resources will run: %s", err)
	}
}

// await waits until the cluster has done what was asked for, where the user wants that.
func (sh *shell) await(ctx context.Context) error {
	if !sh.wait {
		return nil
	}
	return sh.settle(ctx)
}

// settle waits until the cluster is idle. When the time is up, the tool names what is pending.
func (sh *shell) settle(ctx context.Context) error {
	if !sh.live() {
		return nil
	}
	return sh.tool(ctx, "crm_resource", "--wait", "--timeout", sh.prefs.Get("wait-timeout"))
}
