// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"sync"
	"time"

	"github.com/quorate/quorate/cib"
)

// maxReadDelay is how long after a restart reads wait for the first synchronization. It is below the default timeout of
// a monitor.
const maxReadDelay = 10 * time.Second

// A readGate holds back reads after the daemon has restarted in a running stack. Until the replica has synchronized, it
// has no status section, and agents would conclude that their attributes are unset and that no resource is running.
type readGate struct {
	opened chan struct{}
	once   sync.Once
}

func (g *readGate) open() { g.once.Do(func() { close(g.opened) }) }

// initReadGate closes the gate for a limited time if the daemon has restarted, and opens it otherwise.
func (e *Engine) initReadGate(hasRestarted bool) {
	e.reads.opened = make(chan struct{})
	if !hasRestarted {
		e.reads.open()
		return
	}
	e.clk.AfterFunc(maxReadDelay, e.reads.open)
}

// awaitReadGate waits until reads may be answered.
func (e *Engine) awaitReadGate(ctx context.Context) error {
	select {
	case <-e.reads.opened:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-e.ctx.Done():
		return cib.NotSent(cib.ErrClosed)
	}
}
