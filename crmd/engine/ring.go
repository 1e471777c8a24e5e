// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"strconv"
	"sync"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

const (
	// settingKeys is the prefix of the cmap keys that hold the ring's effective settings.
	settingKeys = "runtime.config."
	// timeoutPollInterval is how often the ring's timeouts are read. A reload can change them
	// without changing the quorum view.
	timeoutPollInterval = 5 * time.Second
)

// ringTimeouts holds the timeouts that were last reported to the core.
type ringTimeouts struct {
	mu   sync.Mutex
	last step.RingTimeouts // guarded by mu
}

// watchTimeouts reports changes of the ring's timeouts to the core.
func (e *Engine) watchTimeouts(ctx context.Context) {
	for e.sleep(ctx, timeoutPollInterval) {
		e.readTimeouts(ctx)
	}
}

// readTimeouts reads the ring's timeouts and reports them to the core if they have changed.
// If the messaging daemon does not answer, the previous values stay in force.
func (e *Engine) readTimeouts(ctx context.Context) {
	e.timeouts.mu.Lock()
	defer e.timeouts.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, timeoutPollInterval)
	defer cancel()
	entries, err := e.cfg.Bus.Cmap(ctx, settingKeys)
	if err != nil {
		return
	}
	var t step.RingTimeouts
	for _, entry := range entries {
		ms, err := strconv.ParseUint(entry.Value, 10, 32)
		if err != nil {
			continue
		}
		switch entry.Key {
		case settingKeys + "totem.token":
			t.Token = time.Duration(ms) * time.Millisecond
		case settingKeys + "totem.consensus":
			t.Consensus = time.Duration(ms) * time.Millisecond
		case settingKeys + "quorum.hold":
			t.Hold = time.Duration(ms) * time.Millisecond
		}
	}
	if t.Token > 0 && t != e.timeouts.last {
		e.timeouts.last = t
		e.post(t)
	}
}
