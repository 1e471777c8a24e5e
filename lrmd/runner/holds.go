// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/lrmd/queue"
)

// Seal implements [lrmd.Executor].
func (e *Executor) Seal(ctx context.Context, tag string) error {
	return e.runInLoop(ctx, func() {
		e.seals++
		e.apply(e.core.Seal(hold.Seal(fmt.Sprintf("%s/%d", e.boot, e.seals)), tag))
	})
}

// Pin implements [lrmd.Executor].
func (e *Executor) Pin(ctx context.Context, permit hold.Permit, resource, source string) error {
	var refusal error
	err := e.runInLoop(ctx, func() {
		refusal = e.submit(hold.OfPin(resource, source), func() ([]queue.Output, error) { return e.core.Pin(permit, resource, source) })
	})
	return cmp.Or(err, refusal)
}

// submit passes a request to the queue, unless the holds that it needs cannot be stored.
func (e *Executor) submit(needs []hold.Hold, request func() ([]queue.Output, error)) error {
	if e.closing {
		return lrmd.ErrClosed
	}
	return e.holds.Guard(e.core, needs, func() error {
		out, err := request()
		e.apply(out)
		return err
	})
}

// saveHolds stores the holds that the outputs announce.
func (e *Executor) saveHolds(out []queue.Output) {
	err := e.holds.Save(out)
	if err != nil && !e.hasUnsavedHolds {
		e.cfg.Log.Error("cannot record which resources are active; retrying", "error", err)
	}
	e.hasUnsavedHolds = err != nil
}

// trackMigrations tells the queue which resources have processes left from a migrate_to, although they were killed.
func (e *Executor) trackMigrations() {
	var now []string
	for _, r := range e.lingering.all() {
		if r.action == "migrate_to" && !r.isGone() {
			now = append(now, r.resource)
		}
	}
	before := e.migrating
	e.migrating = now
	for _, name := range slices.Concat(before, now) {
		e.apply(e.core.SetLingering(name, slices.Contains(now, name)))
	}
}
