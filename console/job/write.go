// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package job

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/ticket"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/console/feed"
	"github.com/quorate/quorate/console/plan"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/pengine/explain"
)

// Client is the name that the CIB records in update-client for the console's writes.
const Client = "console"

const writeTries = 50

// ErrOvertaken is returned if the configuration has changed since the plan was made.
var ErrOvertaken = errors.New("job: the configuration has changed")

// Permitted asks the CIB daemon whether it would accept the first write of a plan.
func Permitted(ctx context.Context, store cib.Store, s *view.Scene, p *plan.Plan) error {
	if len(s.Access.Roles) == 0 || len(p.Steps) == 0 || p.Steps[0].Kind > plan.Borrow {
		return nil
	}
	next, err := p.Steps[0].Change.Apply(s.Root)
	if err != nil {
		return err
	}
	diff := patch.Make(s.Root, next)
	if diff == nil {
		return nil
	}
	patch.WithoutVersions(diff)
	_, err = store.Do(ctx, cib.Request{Op: cib.OpApplyPatch, Data: document.Compact(diff), DryRun: true})
	return err
}

// Keep confirms the pending commit with the given ID, so that it is not rolled back.
func Keep(ctx context.Context, store cib.Store, id string) error {
	for range writeTries {
		if err := confirm(ctx, store, id); !isOutdated(err) {
			return err
		}
	}
	return errors.New("The change was not confirmed, because the configuration keeps changing. Try again.")
}

// isOutdated reports whether err means that the CIB daemon refused a patchset because the patchset was computed
// from an earlier CIB version.
func isOutdated(err error) bool {
	refusal, ok := errors.AsType[*cib.Error](err)
	return ok && refusal.Code == cib.CodeOld
}

func confirm(ctx context.Context, store cib.Store, id string) error {
	root, err := read(ctx, store, false)
	if err != nil {
		return err
	}
	if t, ok := trial.Pending(root); !ok || t.ID != id {
		return errors.New("This change has already been confirmed or rolled back. See the History page.")
	}
	diff, err := trial.Confirm(root)
	if err == nil {
		_, err = sendWithRetry(ctx, store, cib.Request{Op: cib.OpApplyPatch, Data: document.Compact(diff)})
	}
	return err
}

func read(ctx context.Context, store cib.Store, headOnly bool) (*etree.Element, error) {
	res, err := store.Do(ctx, cib.Request{Op: cib.OpQuery, NoChildren: headOnly})
	if err != nil {
		return nil, err
	}
	root, err := document.Parse(res.Output)
	if err == nil { // ACLs may hide the version numbers, but a patchset needs them
		document.SetVersions(root, res.Version.AdminEpoch, res.Version.Epoch, res.Version.NumUpdates)
	}
	return root, err
}

// sendWithRetry sends a CIB write, and retries while it is unknown whether the write was applied. All attempts carry
// the same request ID, so the write cannot be applied twice. If a retry cannot reach the daemon, the outcome remains
// unknown, because the daemon may have applied an earlier attempt.
func sendWithRetry(ctx context.Context, store cib.Store, req cib.Request) (res cib.Result, err error) {
	req.ID, req.Client = rand.Text(), Client
	for try := range writeTries {
		res, err = store.Do(ctx, req)
		outcome := cib.OutcomeOf(err)
		if unknown := outcome == cib.OutcomeOpen || outcome == cib.OutcomeLater && try > 0; !unknown {
			return res, err
		}
		if !feed.Pause(ctx, tick, nil) {
			break
		}
	}
	return res, fmt.Errorf("the change may or may not have been applied; check the History page: %w", err)
}

// compareAndSwap changes the cluster's configuration from the CIB "root" to the CIB "next". It fails if another
// client has changed the configuration in the meantime.
//
// The change is sent as a patchset, which the CIB daemon accepts only for the exact CIB version of "root". A
// status update also changes the CIB version, and therefore also makes the daemon refuse the patchset. If only the
// status has changed, compareAndSwap retries with the new version.
func compareAndSwap(ctx context.Context, store cib.Store, root, next *etree.Element) (epoch uint64, err error) {
	was := operation.VersionOf(root)
	diff := patch.Make(root, next)
	if diff == nil {
		// There is nothing to write, because the CIB already contains the change. However, the
		// change might come from an earlier write that the CIB daemon never acknowledged, so
		// it might still be lost. Send an empty patch and wait for the daemon to acknowledge
		// it.
		empty := document.Compact(document.New("diff", "format", "2"))
		_, err := sendWithRetry(ctx, store, cib.Request{Op: cib.OpApplyPatch, Data: empty})
		return was.Epoch, err
	}
	version := document.Child(diff, "version")
	version.RemoveChild(document.Child(version, "target")) // the cluster assigns the new version
	for range writeTries {
		res, err := sendWithRetry(ctx, store, cib.Request{Op: cib.OpApplyPatch, Data: document.Compact(diff)})
		if !isOutdated(err) {
			return res.Version.Epoch, err
		}
		head, err := read(ctx, store, true)
		if err != nil {
			return 0, err
		}
		now := operation.VersionOf(head)
		if now.AdminEpoch != was.AdminEpoch || now.Epoch != was.Epoch {
			return 0, ErrOvertaken
		}
		document.SetVersions(document.Child(version, "source"), now.AdminEpoch, now.Epoch, now.NumUpdates)
	}
	return 0, errors.New("the change was not applied because the cluster status keeps changing; try again")
}

// write applies the change of one plan step to the CIB. It normally fails if another client has changed the
// configuration in the meantime. It skips that check if the step reverts a temporary change, or if the job has
// already fenced a node.
func (j *Job) write(ctx context.Context, step plan.Step, span time.Duration) error {
	root, err := read(ctx, j.feed.Store, false)
	if err != nil {
		return err
	}
	if operation.VersionOf(root).Epoch != j.epoch && step.Kind != plan.Return && !j.fenced {
		return ErrOvertaken
	}
	t, pending := trial.Pending(root)
	base, ownTrial := root, pending && step.Kind == plan.Return && t.ID == j.Trial
	if ownTrial || pending && step.Kind == plan.TakeBack {
		base = trial.Without(root)
	}
	next, err := step.Change.Apply(base)
	if err != nil && ownTrial {
		return cmp.Or(endTrial(ctx, j.feed.Store, root), err)
	}
	if err != nil {
		return err
	}
	if span > 0 {
		begin := trial.Begin
		if step.Kind == plan.Borrow {
			begin = trial.BeginTemporary
		}
		if next, err = begin(root, next, time.Now(), span); err != nil {
			return err
		}
		t, _ := trial.Pending(next)
		j.Trial = t.ID
	}
	j.epoch, err = compareAndSwap(ctx, j.feed.Store, root, next)
	return err
}

// endTrial ends a temporary change that the job cannot revert as planned, because another client has made a conflicting
// change. It rolls the temporary change back if that is still possible, and otherwise makes it permanent.
func endTrial(ctx context.Context, store cib.Store, root *etree.Element) error {
	diff, err := trial.TakeBack(root)
	if err != nil {
		diff, err = trial.Confirm(root)
	}
	if err == nil {
		_, err = sendWithRetry(ctx, store, cib.Request{Op: cib.OpApplyPatch, Data: document.Compact(diff)})
	}
	if isOutdated(err) {
		return ErrOvertaken
	}
	return err
}

func (j *Job) perform(ctx context.Context, step plan.Step, s *view.Scene) error {
	controller, e := j.feed.Controller, step.Edit
	switch step.Kind {
	case plan.Fence:
		j.fenced = true
		return controller.Fence(ctx, step.Name, s.Options.FencingAction, time.Duration(s.Options.FencingTimeoutMS)*time.Millisecond, 0)
	case plan.ConfirmOff:
		return controller.ConfirmFenced(ctx, step.Name)
	case plan.AwaitNode:
		return nil
	case plan.Revoke:
		return j.setTicket(ctx, step.Name, "granted", "false")
	case plan.Status:
	default:
		return j.write(ctx, step, 0)
	}
	switch e.Kind {
	case explain.GrantTicket:
		return j.setTicket(ctx, e.ID, "granted", "true", "standby", "false")
	case explain.CleanUp, explain.Forget:
		return controller.Cleanup(ctx, crmd.CleanupRequest{
			Resource:     e.Resource,
			Node:         e.Node,
			FailuresOnly: e.Kind == explain.CleanUp,
		})
	}
	return j.feed.Store.SetAttr(ctx, cib.AttrUpdate{
		Node:        e.Node,
		Name:        e.Name,
		Value:       e.Value,
		Delete:      e.Value == "",
		Utilization: e.Kind == explain.SetCapacity,
	})
}

func (j *Job) setTicket(ctx context.Context, id string, attributes ...string) error {
	_, err := sendWithRetry(ctx, j.feed.Store, ticket.Change{ID: id, Set: attributes}.Request(nil, time.Now()))
	return err
}
