// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cib/document"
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
	idlePoll       = 100 * time.Millisecond
	// settleTime is how long the cluster must stay idle before a wait ends. A new CIB change takes
	// a moment to reach the DC, so the cluster can briefly look idle before it reacts.
	settleTime = 300 * time.Millisecond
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
		return k.awaitIdle(ctx, c, nil)
	})
}

// awaitIdle waits until the cluster is idle and the optional "done" callback returns true. It checks
// both conditions again after each CIB change.
func (k *invocation) awaitIdle(ctx context.Context, c crmd.Controller, done func() bool) error {
	changed := make(chan struct{}, 1)
	w, err := k.store.Watch(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = w.Close() }()
	go func() {
		for {
			if _, err := w.Next(ctx); err != nil {
				return
			}
			select {
			case changed <- struct{}{}:
			default:
			}
		}
	}()
	var since time.Time // the time at which the cluster became idle
	for {
		st, err := c.Status(ctx)
		if err != nil {
			return err
		}
		if err := k.load(); err != nil {
			return err
		}
		switch {
		case !k.isSettled(st) || done != nil && !done():
			since = time.Time{}
		case since.IsZero():
			since = time.Now()
		case time.Since(since) >= settleTime:
			return nil
		}
		tick := time.NewTimer(idlePoll)
		select {
		case <-ctx.Done():
			tick.Stop()
			return k.timedOut()
		case <-changed:
			tick.Stop()
		case <-tick.C:
		}
	}
}

// isSettled reports whether the DC is idle and no operation is pending. It relies on what the local controller
// knows about the DC.
func (k *invocation) isSettled(st crmd.Status) bool {
	return st.DC != "" && st.Idle && (st.State == "S_IDLE" || st.State == "S_NOT_DC") && len(k.pendingOps()) == 0
}

// pendingOps lists the operations that the status section shows as pending.
func (k *invocation) pendingOps() []string {
	var out []string
	for history := range document.All(document.Section(k.root, "status"), "lrm_resource") {
		for op := range document.Children(history, "lrm_rsc_op") {
			if status.IsRunning(history, op) {
				out = append(out, document.Get(op, "operation_key")+" on "+document.Get(op, "on_node"))
			}
		}
	}
	return out
}

func (k *invocation) timedOut() error {
	lines := []string{"Pending actions:"}
	for _, op := range k.pendingOps() {
		lines = append(lines, "\t"+op)
	}
	return exit.Errorf(exit.Timeout, "%s\nError performing operation: %s", strings.Join(lines, "\n"), exit.Timeout)
}
