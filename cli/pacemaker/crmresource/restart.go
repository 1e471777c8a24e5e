// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"cmp"
	"context"
	"time"

	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/crmd"
)

// restartDefault is the time that a restart may take if --timeout is not given.
const restartDefault = 5 * time.Minute

// restart stops a resource and starts it again.
func (k *invocation) restart() error {
	plan, err := k.target().Restart()
	if err != nil {
		return k.toolError(err)
	}
	limit, err := parseDuration("--timeout", k.o.timeout)
	if err != nil {
		return err
	}
	return k.withController(func(c crmd.Controller) error {
		ctx, cancel := context.WithTimeout(k.ctx, cmp.Or(limit, restartDefault))
		defer cancel()
		return k.runRestart(ctx, c, plan)
	})
}

func (k *invocation) runRestart(ctx context.Context, c crmd.Controller, plan resource.Restart) error {
	return waitError(k.cluster(c).Restart(ctx, k.o.resource, plan))
}
