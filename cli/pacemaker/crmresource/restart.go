// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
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
		err = k.awaitStep(ctx, c, "stop", plan.HasStopped)
	}
	for _, s := range plan.Resume[:attempted] {
		if failure := k.applyUninterruptibly(s); exit.Of(failure) != exit.NoSuch {
			err = errors.Join(err, failure)
		}
	}
	if err != nil {
		return err
	}
	return k.awaitStep(ctx, c, "start", plan.HasStarted)
}

// awaitStep waits until the stop or start of a restart is done, or until the cluster has given up on it.
func (k *invocation) awaitStep(ctx context.Context, c crmd.Controller, task string, done func(*status.Cluster) bool) error {
	var failure *status.FailedOp
	err := k.awaitIdle(ctx, c, func() bool {
		if failure = nil; done(k.c) {
			return true
		}
		failure = k.finalFailure(task)
		return failure != nil
	})
	if err != nil || failure == nil {
		return err
	}
	id := failure.Rsc.XMLID()
	return exit.Errorf(exit.Error, "crm_resource: %s failed to %s on %s: %s\nTo see what would help, run: crm resource why %s",
		id, task, failure.Node.Name, quote.Line(cmp.Or(failure.Reason, failure.Exit.Word())), id)
}

// finalFailure returns a failed operation of the resource, or of a part of the same group, clone or bundle, if the
// scheduler plans nothing more. An idle controller does not prove that, because it may not have seen the last change yet.
func (k *invocation) finalFailure(task string) *status.FailedOp {
	r := resource.Find(k.c, k.o.resource)
	i := slices.IndexFunc(k.c.Failed, func(f *status.FailedOp) bool {
		return r != nil && f.Rsc != nil && f.Task == task && f.Rsc.Top(true) == r.Top(true)
	})
	if i < 0 {
		return nil
	}
	plan, err := sched.Schedule(sched.Input{CIB: schema.Current(k.root), Now: time.Now()})
	if err != nil || slices.ContainsFunc(plan.Changes, func(c sched.Change) bool { return !c.Blocked && c.Verb != "Leave" }) {
		return nil
	}
	return k.c.Failed[i]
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
