// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/agents/sbd"
)

// startInBackground starts an executor without waiting until it is ready. The returned function stops it.
func (m *machine) startInBackground(delay string) (stop func()) {
	g := &Guard{Paths: m.tree, Clock: m.boot, Log: m.Log, Watchdog: m.Watchdog, End: m.End}
	v := sbd.Variables{"SBD_DEVICE": m.disk(), "SBD_OPTS": "-n one", "SBD_DELAY_START": delay}
	ctx, cancel := context.WithCancel(m.t.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		unwatch, _ := g.Watch(ctx, v, func(string) {}) // The tests check only whether the machine is reset.
		<-ctx.Done()
		unwatch()
	})
	return func() {
		cancel()
		wg.Wait()
	}
}

// This test checks that SBD fencing never reports success without resetting the target node, even if the node's
// daemons are restarting. The node leaves the cluster with its resources still running, and frees its SBD slot.
// While the node's daemons are starting again, a peer that missed the node's departure sends a poison pill. Either
// the node must reset, or the fencing must fail.
func TestSBDFencingIsSafeWhileTheTargetRestartsItsDaemons(t *testing.T) {
	for name, tt := range map[string]struct {
		delay     string
		pillAfter time.Duration
	}{
		"after the start":          {delay: "no", pillAfter: 5 * time.Second},
		"while it claims its slot": {delay: "no"},
		"during the start delay":   {delay: "60", pillAfter: 20 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(m *machine) {
				m.detach()
				m.stop()
				m.stop = m.startInBackground(tt.delay)
				m.advance(tt.pillAfter, nil)
				if m.sendPill() == nil && m.ended.Load() == nil {
					m.t.Error("the poison pill counts as delivered, but the node still runs its resources")
				}
			})
		})
	}
}
