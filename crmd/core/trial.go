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
	// trialStandIn is how long the other controllers wait for the DC to roll a commit back before they do it
	// themselves. The DC may run a release without confirmed commits.
	trialStandIn = 3 * time.Second
	// trialRetry and trialRetryMost are the first and the longest delay between attempts to roll back.
	trialRetry     = time.Second
	trialRetryMost = time.Minute
)

// A trialWatch counts down to the rollback of an unconfirmed commit; see package cib/trial. Every controller runs
// its own countdown, so that the rollback survives the loss of any node.
type trialWatch struct {
	id       string // "" while no commit is waiting for confirmation
	due      time.Duration
	pause    time.Duration
	restored bool // the commit's record was restored with a backup of the configuration
}

// watchTrial starts or stops the countdown to a rollback after a configuration change. The
// "witnessed" argument is true if this controller saw the commit being written. In that
// case the countdown does not depend on any wall clock.
func (c *Core) watchTrial(witnessed bool) {
	v := c.view
	t, pending := trial.Pending(v.Root)
	if t.ID == c.trial.id {
		return
	}
	c.trial = trialWatch{id: t.ID, pause: trialRetry}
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

// trialOver rolls the commit back, and retries until the commit's record is gone from the CIB.
func (c *Core) trialOver() {
	v, w := c.view, &c.trial
	if w.id == "" {
		return
	}
	if !c.mayEndTrial() {
		v.Emit(step.SetTimer{Name: timerTrial, At: v.Now.Mono + trialRetry})
		return
	}
	v.Emit(step.SetTimer{Name: timerTrial, At: v.Now.Mono + w.pause})
	w.pause = min(2*w.pause, trialRetryMost)
	diff, err := c.trialEnd()
	if err != nil {
		v.Log(step.Error, "cannot roll back an unconfirmed commit; correct it by hand, then run crm configure confirm", "error", err.Error())
		return
	}
	v.Emit(step.Write{Token: v.NextToken(), Req: cib.Request{Op: cib.OpApplyPatch, Data: document.Compact(diff), Client: trial.Client}})
}

func (c *Core) trialEnd() (*etree.Element, error) {
	if c.trial.restored { // A restored backup must stay as it is.
		return trial.Confirm(c.view.Root)
	}
	diff, lost, err := trial.TakeBack(c.view.Root)
	if err == nil {
		c.view.Log(step.Warn, "rolling back a commit that was not confirmed", "later_changes_lost", strings.Join(lost, " "))
	}
	return diff, err
}

// mayEndTrial reports whether this controller may roll back an unconfirmed commit. It must
// be this controller's turn, and the local CIB must be authoritative, because a node
// without quorum may have missed the confirmation.
func (c *Core) mayEndTrial() bool {
	v := c.view
	counts := v.Quorum.Quorate || strings.EqualFold(v.Options.Text("no-quorum-policy"), "ignore")
	if v.Stale || !counts || v.Now.Mono < v.RingSince+trialRetry {
		return false
	}
	if c.dc != nil {
		return v.Now.Mono >= c.trial.due
	}
	return v.Now.Mono >= c.trial.due+trialStandIn
}
