// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package settle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

const (
	pollInterval = 100 * time.Millisecond
	// writeTimeout limits a write of a restart, which cannot be canceled.
	writeTimeout = 30 * time.Second
)

// A Cluster is a front end's access to the cluster. Errors of these functions are passed on, so the front end can word them.
type Cluster struct {
	Status func(context.Context) (crmd.Status, error) // asks the local controller
	Watch  func(context.Context) (cib.Watch, error)
	Read   func() (*etree.Element, *status.Cluster, error) // returns the current CIB and its unpacked form
	Write  func(context.Context, resource.Step) error      // only Restart needs it
}

// A PendingError means that a wait was canceled or has timed out.
type PendingError struct {
	Pending []string // the operations that were still running
}

// Error implements error.
func (e *PendingError) Error() string {
	return strings.Join(append([]string{"Pending actions:"}, e.Pending...), "\n\t")
}

// A FailedError means that the cluster has given up on a resource after a failed operation.
type FailedError struct{ Op *status.FailedOp }

// Error implements error.
func (e *FailedError) Error() string {
	return fmt.Sprintf("%s failed to %s on %s: %s\nTo see what would help, run: crm resource why %[1]s",
		e.Op.Rsc.XMLID(), e.Op.Task, e.Op.Node.Name, quote.Line(cmp.Or(e.Op.Reason, e.Op.Exit.Word())))
}

// Idle waits until the cluster has nothing left to do.
func (c Cluster) Idle(ctx context.Context) error {
	return c.await(ctx, func(*etree.Element, *status.Cluster) bool { return true })
}

// await waits until the cluster is idle and isDone returns true. It checks both again after each CIB change.
func (c Cluster) await(ctx context.Context, isDone func(*etree.Element, *status.Cluster) bool) error {
	w, err := c.Watch(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = w.Close() }()
	changed := make(chan struct{}, 1)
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
	var unfinished *PendingError // nil if the latest check has failed
	err = Wait(ctx, Options{Poll: pollInterval, Wake: changed}, func() (Progress, error) {
		unfinished = nil
		st, err := c.Status(ctx)
		if err != nil {
			return Busy, err
		}
		root, state, err := c.Read()
		if err != nil {
			return Busy, err
		}
		unfinished = &PendingError{Pending: pendingOps(root)}
		isIdle := st.DC != "" && st.Idle && (st.State == "S_IDLE" || st.State == "S_NOT_DC") && len(unfinished.Pending) == 0
		return ProgressOf(isIdle, isIdle && isDone(root, state)), nil
	})
	if err != nil && unfinished != nil {
		return unfinished
	}
	return err
}

// pendingOps lists the operations that the status section shows as pending.
func pendingOps(root *etree.Element) []string {
	var out []string
	for history := range document.All(document.Section(root, "status"), "lrm_resource") {
		for op := range document.Children(history, "lrm_rsc_op") {
			if status.IsRunning(history, op) {
				out = append(out, document.Get(op, "operation_key")+" on "+document.Get(op, "on_node"))
			}
		}
	}
	return out
}

// Restart runs the plan for restarting the named resource. It reverts every write that it has attempted, even after an error.
func (c Cluster) Restart(ctx context.Context, name string, plan resource.Restart) error {
	var err error
	attempted := 0
	for err == nil && attempted < len(plan.Stop) {
		err = c.writeUninterruptibly(ctx, plan.Stop[attempted])
		if isMissing(err) {
			err = fmt.Errorf("%s was not restarted, because another command has just changed its target-role or deleted it", name)
			break
		}
		attempted++
	}
	if err == nil {
		err = c.awaitTask(ctx, name, "stop", plan.HasStopped)
	}
	for _, s := range plan.Resume[:attempted] {
		if failure := c.writeUninterruptibly(ctx, s); !isMissing(failure) {
			err = errors.Join(err, failure)
		}
	}
	if err != nil {
		return err
	}
	return c.awaitTask(ctx, name, "start", plan.HasStarted)
}

// isMissing reports whether a write has failed because the CIB lacks the element that it expects.
func isMissing(err error) bool {
	refusal, ok := errors.AsType[*cib.Error](err)
	return ok && refusal.Code == cib.CodeNoSuch
}

// writeUninterruptibly completes a step of a restart, even if the user presses Ctrl-C. If the write that stops the
// resource or the write that starts it again were interrupted, the resource could stay stopped.
func (c Cluster) writeUninterruptibly(ctx context.Context, s resource.Step) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
	defer cancel()
	return c.Write(ctx, s)
}

// awaitTask waits until the stop or start of a restart is done, or until the cluster has given up on it.
func (c Cluster) awaitTask(ctx context.Context, name, task string, isDone func(*status.Cluster) bool) error {
	var failure *status.FailedOp
	err := c.await(ctx, func(root *etree.Element, state *status.Cluster) bool {
		if failure = nil; isDone(state) {
			return true
		}
		failure = finalFailure(root, state, name, task)
		return failure != nil
	})
	if err != nil || failure == nil {
		return err
	}
	return &FailedError{Op: failure}
}

// finalFailure returns a failed operation of the resource, or of a part of the same group, clone or bundle, if the
// scheduler plans nothing more. An idle controller does not prove that, because it may not have seen the last change yet.
func finalFailure(root *etree.Element, state *status.Cluster, name, task string) *status.FailedOp {
	r := resource.Find(state, name)
	i := slices.IndexFunc(state.Failed, func(f *status.FailedOp) bool {
		return r != nil && f.Rsc != nil && f.Task == task && f.Rsc.Top(true) == r.Top(true)
	})
	if i < 0 {
		return nil
	}
	plan, err := sched.Schedule(sched.Input{CIB: schema.Current(root), Now: time.Now()})
	if err != nil || slices.ContainsFunc(plan.Changes, func(c sched.Change) bool { return !c.Blocked && c.Verb != "Leave" }) {
		return nil
	}
	return state.Failed[i]
}
