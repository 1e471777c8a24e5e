// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/admin/settle"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/pengine/status"
)

// These constants control waiting for the cluster.
const (
	cleanupTimeout = 60 * time.Second
	waitDefault    = time.Hour
)

// withController connects to the local controller and calls f.
func (k *invocation) withController(f func(crmd.Controller) error) error {
	if cibsource.File(k.io) != "" {
		return exit.Errorf(exit.UnimplementFeature, "crm_resource: this command needs a running cluster and does not work with CIB_file")
	}
	c, err := cibsource.Controller(k.io)
	if err == nil {
		defer func() { _ = c.Close() }()
		err = f(c)
	}
	switch {
	case err == nil:
		return nil
	case errors.Is(err, ipc.ErrUnavailable):
		return &exit.ErrorCode{
			Code: exit.Disconnect,
			Err:  err,
			Msg:  "crm_resource: Could not connect to the controller: Connection refused",
		}
	case errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, ipc.ErrSilent):
		return &exit.ErrorCode{Code: exit.Timeout, Err: err, Msg: "Error performing operation: " + exit.Timeout.String()}
	}
	if _, coded := errors.AsType[*exit.ErrorCode](err); coded {
		return err
	}
	return &exit.ErrorCode{Code: cibsource.Code(err), Err: err, Msg: "Error performing operation: " + err.Error()}
}

// cleanup clears failures or, for --refresh, the whole operation history.
func (k *invocation) cleanup() error {
	interval, err := parseDuration("--interval", k.o.interval)
	if err != nil {
		return err
	}
	return k.runCleanup(resource.CleanupOptions{
		Refresh:   k.o.verb == "refresh",
		Exact:     k.o.force,
		Operation: k.o.operation,
		Interval:  interval,
	})
}

func (k *invocation) runCleanup(o resource.CleanupOptions) error {
	req, lines := k.target().Cleanup(o)
	err := k.withController(func(c crmd.Controller) error {
		ctx, cancel := context.WithTimeout(k.ctx, cleanupTimeout)
		defer cancel()
		return c.Cleanup(ctx, req)
	})
	if err != nil || k.o.quiet {
		return err
	}
	for _, line := range lines {
		k.io.Printf("%s\n", line)
	}
	return nil
}

// injectFailure implements --fail, which makes the cluster treat the resource as failed.
func (k *invocation) injectFailure() error {
	node := k.o.node
	if node == "" {
		n := k.r.CurrentNode()
		if n == nil {
			return exit.Errorf(exit.Unsatisfied, "crm_resource: Resource '%s' is not running", k.o.resource)
		}
		node = n.Name
	}
	return k.withController(func(c crmd.Controller) error { return c.Fail(k.ctx, k.o.resource, node) })
}

// wait waits until the cluster has nothing left to do.
func (k *invocation) wait() error {
	limit, err := parseDuration("--timeout", k.o.timeout)
	if err != nil {
		return err
	}
	return k.waitUpTo(limit)
}

func (k *invocation) waitUpTo(limit time.Duration) error {
	return k.withController(func(c crmd.Controller) error {
		ctx, cancel := context.WithTimeout(k.ctx, cmp.Or(limit, waitDefault))
		defer cancel()
		return waitError(k.cluster(c).Idle(ctx))
	})
}

// cluster returns the access that a wait needs.
func (k *invocation) cluster(c crmd.Controller) settle.Cluster {
	return settle.Cluster{
		Status: c.Status,
		Watch:  k.store.Watch,
		Read: func() (*etree.Element, *status.Cluster, error) {
			err := k.load()
			return k.root, k.c, err
		},
		Write: func(ctx context.Context, s resource.Step) error {
			defer func(own context.Context) { k.ctx = own }(k.ctx)
			k.ctx = ctx
			return k.apply(resource.Change{s}, nil)
		},
	}
}

// waitError converts the error of a wait into the tool's message and exit code.
func waitError(err error) error {
	if _, ok := errors.AsType[*settle.PendingError](err); ok {
		return exit.Errorf(exit.Timeout, "%w\nError performing operation: %s", err, exit.Timeout)
	}
	if _, ok := errors.AsType[*settle.FailedError](err); ok {
		return exit.Errorf(exit.Error, "crm_resource: %w", err)
	}
	return err
}
