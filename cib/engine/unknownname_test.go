// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/messaging"
)

// A flakyStatusBus fails the given number of Status calls, and then works normally.
type flakyStatusBus struct {
	messaging.Bus
	failures atomic.Int32
}

func (b *flakyStatusBus) Status(ctx context.Context) (messaging.Status, error) {
	if b.failures.Add(-1) >= 0 {
		return messaging.Status{}, errors.New("the daemon does not answer")
	}
	return b.Bus.Status(ctx)
}

// This test checks that the engine accepts writes although its first lookup of the node's name has failed.
func TestWritesWorkAfterFailedNameLookup(t *testing.T) {
	for _, failures := range []int32{0, 1, 3} {
		t.Run(fmt.Sprint(failures, " failures"), func(t *testing.T) {
			bus := &flakyStatusBus{Bus: cibtest.NewNet().Bus(1, "node1")}
			bus.failures.Store(failures)
			e := start(t, bus, t.TempDir(), nil)
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			if err := create(ctx, e, "first"); err != nil {
				t.Errorf("the write fails with %q, and the watchdog check returns %v", err, e.Check(t.Context()))
			}
		})
	}
}
