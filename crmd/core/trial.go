// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/crmd/step"
)

const timerTrial = "trial"

const (
	// rollbackTakeoverDelay is how long the other controllers wait for the DC to roll back an unconfirmed commit.
	// After this delay, they roll back the commit themselves, because the DC might be hung or unable to write.
	rollbackTakeoverDelay = 3 * time.Second
	// minRollbackRetry is the initial delay between two attempts to roll back. maxRollbackRetry is the longest delay.
	minRollbackRetry = time.Second
	maxRollbackRetry = time.Minute
)

// A rollbackCountdown counts down to the rollback of an unconfirmed commit; see package
// cib/trial. Every controller runs its own countdown, so that the rollback survives the loss of
// any node.
type rollbackCountdown struct {
	id       string // "" while no commit is waiting for confirmation
	due      time.Duration
	pause    time.Duration
	restored bool // the record of the unconfirmed commit came from a restored configuration backup
}

// updateRollbackTimer starts or stops the countdown to the rollback of an unconfirmed commit.
// It is called after a configuration change. If this controller saw the commit being written,
// the countdown lasts the commit's full confirmation period, so clock skew cannot affect it.
// Otherwise the remaining time is computed from the commit's wall-clock deadline.
func (c *Core) updateRollbackTimer(witnessed bool) {
	v := c.view
	t, pending := trial.Pending(v.Root)
	if t.ID == c.trial.id {
		return
	}
	c.trial = rollbackCountdown{id: t.ID, pause: minRollbackRetry}
	if !pending {
		v.Emit(step.StopTimer{Name: timerTrial})
		return
	}
	left := max(0, min(t.Deadline.Sub(v.Now.Wall), t.Span))
	if witnessed && t.Epoch == v.Version.Epoch {
		left = t.Span
	}
	c.trial.due, c.trial.restored = v.Now.Mono+left, witnessed && left == 0
	v.Log(step.Info, "a commit is waiting for confirmation", "epoch", t.Epoch, "left", left.String())
	v.Emit(step.SetTimer{Name: timerTrial, At: c.trial.due})
}

// onRollbackTimer rolls back a commit that was not confirmed in time. It retries until the commit's
// record is gone from the CIB.
func (c *Core) onRollbackTimer() {
	v, w := c.view, &c.trial
	if w.id == "" {
		return
	}
	if !c.mayRollBack() {
		v.Emit(step.SetTimer{Name: timerTrial, At: v.Now.Mono + minRollbackRetry})
		return
	}
	v.Emit(step.SetTimer{Name: timerTrial, At: v.Now.Mono + w.pause})
	w.pause = min(2*w.pause, maxRollbackRetry)
	diff, err := c.rollbackPatch()
	if err != nil {
		v.Log(step.Error, "cannot roll back an unconfirmed commit; correct it by hand, then run crm configure confirm",
			"error", err.Error())
		return
	}
	v.Emit(step.Write{
		Token: v.NextToken(),
		Req:   cib.Request{Op: cib.OpApplyPatch, Data: document.Compact(diff), Client: trial.Client},
	})
}

func (c *Core) rollbackPatch() (*etree.Element, error) {
	if c.trial.restored {
		// The unconfirmed commit came from a restored backup. Confirm the commit, because a rollback would alter the
		// configuration that the administrator has restored.
		return trial.Confirm(c.view.Root)
	}
	if trial.IsOvertaken(c.view.Root) {
		c.view.Log(step.Warn, "keeping a temporary configuration change from a resource move or restart, "+
			"because rolling it back would conflict with a later change")
		return trial.Confirm(c.view.Root)
	}
	diff, err := trial.TakeBack(c.view.Root)
	if err == nil {
		c.view.Log(step.Warn, "rolling back a commit that was not confirmed")
	}
	return diff, err
}

// mayRollBack reports whether this controller may roll back an unconfirmed commit. The commit's deadline must have
// passed. A node that is not the DC must also wait for rollbackTakeoverDelay. In addition, the local CIB must be
// current, and the node must have quorum unless no-quorum-policy is "ignore". Quorum is required because a node
// without quorum might have missed the confirmation.
func (c *Core) mayRollBack() bool {
	v := c.view
	counts := v.Quorum.Quorate || strings.EqualFold(v.Options.Text("no-quorum-policy"), "ignore")
	if v.Stale || !counts || v.Now.Mono < v.RingSince+minRollbackRetry {
		return false
	}
	if c.dc != nil {
		return v.Now.Mono >= c.trial.due
	}
	return v.Now.Mono >= c.trial.due+rollbackTakeoverDelay
}
