// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"sync"
	"time"

	"github.com/quorate/quorate/cib"
)

// maxReadDelay is the maximum time for which a restarted daemon delays read requests while it waits for its first
// synchronization. This time is shorter than the default timeout of a monitor operation.
const maxReadDelay = 10 * time.Second

// A readGate delays read requests if this daemon has restarted while the rest of the cluster stack kept running. The
// restarted replica has no status section until it has synchronized. If the daemon answered read requests earlier,
// resource agents would conclude that their attributes are unset and that no resource is running.
type readGate struct {
	opened chan struct{}
	once   sync.Once
}

func (g *readGate) open() { g.once.Do(func() { close(g.opened) }) }

// initReadGate initializes the [readGate]. If the daemon has restarted, reads are delayed for at most
// maxReadDelay. Otherwise they are answered from the start.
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
