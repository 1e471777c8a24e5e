// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/crmd"
)

const (
	// writeTimeout is the timeout for CIB writes that Ctrl-C cannot interrupt.
	writeTimeout = 30 * time.Second
	// restartDefault is the time that a restart may take if --timeout is not given.
	restartDefault = 5 * time.Minute
)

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

// runRestart applies the plan of a restart. It reverts every write that it has attempted, even after an error.
func (k *invocation) runRestart(ctx context.Context, c crmd.Controller, plan resource.Restart) error {
	var err error
	attempted := 0
	for err == nil && attempted < len(plan.Stop) {
		err = k.applyUninterruptibly(plan.Stop[attempted])
		attempted++
	}
	if err == nil {
		err = k.awaitIdle(ctx, c, func() bool { return plan.HasStopped(k.c) })
	}
	for _, s := range plan.Resume[:attempted] {
		if failure := k.applyUninterruptibly(s); exit.Of(failure) != exit.NoSuch {
			err = errors.Join(err, failure)
		}
	}
	if err != nil {
		return err
	}
	return k.awaitIdle(ctx, c, func() bool { return plan.HasStarted(k.c) })
}

// applyUninterruptibly completes a step of a restart, even if the user presses Ctrl-C. If the write that stops the
// resource or the write that starts it again were interrupted, the resource could stay stopped.
func (k *invocation) applyUninterruptibly(s resource.Step) error {
	interruptible := k.ctx
	lasting, cancel := context.WithTimeout(context.WithoutCancel(interruptible), writeTimeout)
	defer cancel()
	k.ctx = lasting
	defer func() { k.ctx = interruptible }()
	return k.apply(resource.Change{s}, nil)
}
