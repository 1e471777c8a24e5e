// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"log/slog"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/clock"
)

// memoryOnlyStore is a fake CIB that reports every write as applied in memory but not stored on enough disks. A real
// replica does that when the disks of all other nodes have failed.
type memoryOnlyStore struct{ cib.Store }

func (memoryOnlyStore) Do(context.Context, cib.Request) (cib.Result, error) {
	return cib.Result{}, &cib.Error{Code: cib.CodeError, What: cib.OutcomeMade, Msg: "Change is in effect, but too few nodes could store it"}
}

// This test checks that a write marked as durable fails unless the CIB has stored the write on disk. Callers
// depend on that guarantee. For example, a node uses a durable write to announce that it will disarm its watchdog,
// and disarms the watchdog as soon as the write succeeds.
func TestDurableWriteFailsUnlessStoredOnDisk(t *testing.T) {
	e := &Engine{
		cfg: Config{Store: memoryOnlyStore{}, Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler)}, ctx: t.Context(),
		events: make(chan func() step.Event, 1), writes: newQueue[step.Action](),
	}
	e.wg.Go(func() { e.runWriter(t.Context()) })
	t.Cleanup(e.wg.Wait)
	e.writes.push(step.Write{Req: cib.Request{Op: cib.OpModify, Section: "nodes"}, Durable: true})
	if done, _ := (<-e.events)().(step.WriteDone); done.Err == nil {
		t.Error("a durable write that the CIB could not store is reported as a success")
	}
}
