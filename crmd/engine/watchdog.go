// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/lrmd"
)

// feedLimit is the longest time allowed between the core's decision to feed the watchdog and the actual feeding.
const feedLimit = time.Second

func (e *Engine) feed(x step.Feed) {
	if !e.feeding.TryLock() {
		return // The previous call is still running, and the core will ask again soon.
	}
	defer e.feeding.Unlock()
	if e.leaving.Load() {
		return
	}
	left := x.DecidedAt + feedLimit - e.cfg.Clock.Now()
	if left <= 0 {
		e.cfg.Log.Warn("not feeding the watchdog because the controller's last safety check is too old",
			"late_by", -left)
		return
	}
	ctx, cancel := context.WithTimeout(e.ctx, left)
	defer cancel()
	// DLM trusts watchdog fencing too, so a node with lockspaces is not idle.
	if x.IfQuorate || e.holdsLocks() {
		// Do not feed the watchdog unless the messaging daemon confirms quorum. A daemon that
		// has not formed a ring yet counts as having no quorum, even if this node's watchdog
		// lease is still valid.
		if !e.confirmsQuorum(ctx) {
			e.cfg.Log.Error("not feeding the watchdog because this node may be running resources without quorum",
				"resets_within", x.Timeout)
			return
		}
	}
	name, err := e.cfg.Feed(ctx, x.Timeout)
	e.post(step.Fed{Timeout: x.Timeout, Name: name, Err: err, Unanswered: isUnanswered(ctx, err)})
	if err == nil { // Save the lease only if the watchdog was really fed.
		e.keepLease(x.Lease)
	}
}

func (e *Engine) holdsLocks() bool { return e.cfg.HoldsLocks != nil && e.cfg.HoldsLocks() }

// confirmsQuorum reports whether the messaging daemon answers that this node has quorum.
func (e *Engine) confirmsQuorum(ctx context.Context) bool {
	st, err := e.cfg.Bus.Status(ctx)
	return err == nil && st.View.Quorate
}

// leavesLocksUnseen reports whether this node has lockspaces, and the other nodes may miss its exit. They then keep
// relying on the node to reset itself.
func (e *Engine) leavesLocksUnseen() bool {
	ctx, cancel := context.WithTimeout(e.ctx, feedLimit)
	defer cancel()
	return e.holdsLocks() && !e.confirmsQuorum(ctx)
}

// isUnanswered reports whether a call to the executor has failed in a way that leaves its effect unknown.
func isUnanswered(ctx context.Context, err error) bool {
	return err != nil && (ctx.Err() != nil || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, ipc.ErrUnavailable))
}

func (e *Engine) keepLease(l step.Lease) {
	if e.cfg.KeepLease != nil {
		e.cfg.KeepLease(l)
	}
}

func (e *Engine) disarm() {
	e.feeding.Lock()
	defer e.feeding.Unlock()
	if e.leavesLocksUnseen() {
		e.cfg.Log.Error("not disarming the watchdog, because this node has DLM lockspaces and no quorum")
		return
	}
	defer e.keepLease(step.Lease{})
	ctx, cancel := context.WithTimeout(e.ctx, stopTimeout)
	defer cancel()
	if _, err := e.cfg.Feed(ctx, 0); err != nil {
		e.cfg.Log.Error("cannot disarm the watchdog", "error", err.Error())
	}
}

type vouching struct {
	sync.Mutex      // held during a call
	watched    bool // guarded by the mutex; set once a watcher may have accepted a health report
}

func (e *Engine) vouch(x step.Vouch) {
	v := &e.vouching
	if e.cfg.Vouch == nil || !v.TryLock() {
		return // The core will ask again soon.
	}
	defer v.Unlock()
	if e.leaving.Load() {
		return
	}
	left := x.DecidedAt + feedLimit - e.cfg.Clock.Now()
	if left <= 0 {
		return // The decision is too old to pass on. The state machine will send a new one.
	}
	ctx, cancel := context.WithTimeout(e.ctx, left)
	defer cancel()
	if x.Sound {
		st, err := e.cfg.Bus.Status(ctx)
		// Require an operational ring, because a ring that is still forming may end up without this node.
		x.Sound = err == nil && st.View.Quorate && st.State == "operational"
	}
	watcher, err := e.cfg.Vouch(ctx, lrmd.Standing{Sound: x.Sound, Slot: x.Slot})
	v.watched = v.watched || watcher != "" || isUnanswered(ctx, err)
	e.post(step.Vouched{Watcher: watcher, Err: err})
}

// releaseSBDWatcher notifies the executor's SBD watcher that this node is leaving the cluster. After this call,
// the executor is allowed to disarm the watchdog when the executor exits. The argument detached is true if
// resources might keep running on the node after it has left.
func (e *Engine) releaseSBDWatcher(detached bool) {
	e.vouching.Lock()
	defer e.vouching.Unlock()
	ctx, cancel := context.WithTimeout(e.ctx, stopTimeout)
	defer cancel()
	if !e.vouching.watched {
		return
	}
	detached = detached || e.leavesLocksUnseen()
	if _, err := e.cfg.Vouch(ctx, lrmd.Standing{Left: true, Detached: detached}); err != nil {
		e.cfg.Log.Error("cannot tell the SBD watcher that this node is leaving", "error", err.Error())
	}
}
