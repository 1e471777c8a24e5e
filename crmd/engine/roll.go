// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/crmd/step"
)

// executeRoll executes the actions of the roll call, and reports whether a is one of them.
func (e *Engine) executeRoll(a step.Action) bool {
	switch x := a.(type) {
	case step.SaveMemory:
		e.saveMemory(x)
	case step.SaveTerms:
		e.checkOverflow(e.terms.push(x))
	case step.Seal:
		e.seal(x)
	case step.Pin:
		e.enqueueJob(x.On, x.Resource, func(m *executorConn) { e.pin(m, x) })
	default:
		return false
	}
	return true
}

// saveMemory runs on the main loop, because no later action may take effect while an outdated memory is stored.
func (e *Engine) saveMemory(x step.SaveMemory) {
	if e.cfg.SaveMemory == nil {
		return
	}
	if err := e.cfg.SaveMemory(x.Memory); err != nil {
		e.isHalted = true
		e.cancel(fmt.Errorf("crmd: %w", err))
	}
}

// runTermsWriter stores the terms, one version after the other.
func (e *Engine) runTermsWriter(ctx context.Context) {
	for {
		x, ok := e.terms.pop(ctx)
		if !ok {
			return
		}
		var err error
		if e.cfg.SaveTerms != nil {
			err = e.cfg.SaveTerms(x.File)
		}
		e.post(step.TermsSaved{Err: err})
	}
}

// seal asks an executor for a seal. If the request fails, it ends the watch that was to deliver the answer. The next
// watch begins with a snapshot, upon which the state machine asks again.
func (e *Engine) seal(x step.Seal) {
	m := e.machines[x.On]
	if m == nil {
		return
	}
	endWatch := m.endWatch.Load()
	e.wg.Go(func() {
		if err := m.Seal(m.ctx, x.Tag); err != nil && endWatch != nil {
			(*endWatch)()
		}
	})
}

func (e *Engine) pin(m *executorConn, x step.Pin) {
	err := e.withRetries(m, func() error { return m.Pin(m.ctx, x.Permit, x.Resource, x.Source) })
	defer m.takeTurn()()
	e.post(step.Accepted{Token: x.Token, Err: err})
}
