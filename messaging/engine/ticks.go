// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"time"

	"github.com/quorate/quorate/internal/clock"
)

// A tickTimer wakes the engine for the link monitor's next tick, unless another event wakes it first.
type tickTimer struct {
	timer clock.Timer
	at    time.Duration // when the timer expires
}

// scheduleTick moves the timer to the link monitor's deadline, which any event may have changed.
func (e *Engine) scheduleTick() {
	t, at := &e.ticks, e.links.NextTick()
	if at == t.at {
		return
	}
	t.at = at
	if after := at - e.cfg.Clock.Now(); t.timer != nil {
		t.timer.Reset(after)
	} else {
		t.timer = e.cfg.Clock.AfterFunc(after, func() { e.post(ticked{}) })
	}
}
