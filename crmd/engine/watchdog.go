// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// feedLimit bounds how old the knowledge is by which the watchdog is fed.
const feedLimit = time.Second

func (e *Engine) feed(x step.Feed) {
	if !e.feeding.TryLock() {
		return // the next one is due soon
	}
	defer e.feeding.Unlock()
	if e.leaving.Load() {
		return
	}
	ctx, cancel := context.WithTimeout(e.ctx, feedLimit)
	defer cancel()
	if x.IfQuorate {
		if st, err := e.cfg.Bus.Status(ctx); err != nil || !st.View.Quorate {
			e.cfg.Log.Error("resources run here without quorum: the watchdog is not fed", "resets_within", x.Timeout)
			return
		}
	}
	name, err := e.cfg.Feed(ctx, x.Timeout)
	e.post(step.Fed{Timeout: x.Timeout, Name: name, Err: err})
}

func (e *Engine) disarm() {
	e.feeding.Lock()
	defer e.feeding.Unlock()
	ctx, cancel := context.WithTimeout(e.ctx, stopTimeout)
	defer cancel()
	if _, err := e.cfg.Feed(ctx, 0); err != nil {
		e.cfg.Log.Error("the watchdog is not disarmed", "error", err.Error())
	}
}
