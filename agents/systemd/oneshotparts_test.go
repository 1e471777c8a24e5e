// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"log/slog"
	"testing"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/clock"
)

// A failingPart is a fake systemd with one resource, which has one oneshot part. The part's stop command is killed
// before it finishes.
type failingPart struct {
	manager
	isStopped, outOfMemory bool
}

func (m *failingPart) unit(_ context.Context, name string) (unit, error) {
	u := unit{id: name, load: "loaded", active: "active", sub: "running"}
	if name == "app.service" {
		u.parts = []string{"worker.service"}
		if m.isStopped {
			u.active, u.sub = "inactive", "dead"
		} else {
			u.oneshotParts = u.parts
		}
		return u, nil
	}
	u.sub, u.service = "exited", service{activated: 3, oneshot: true, remains: true, hasStopCommand: true}
	if m.isStopped {
		u.active, u.sub = "failed", "failed"
		u.service.stopUnproven, u.service.stopFailed, u.service.ranOutOfMemory = true, true, m.outOfMemory
	}
	return u, nil
}

func (m *failingPart) job(context.Context, string, string) (string, error) {
	m.isStopped = true
	return "done", nil
}
func (*failingPart) busy(context.Context, string) (bool, error)         { return false, nil }
func (*failingPart) unhold(context.Context, string) error               { return nil }
func (*failingPart) stopJobs(context.Context, string) (jobGraph, error) { return nil, nil }

// This test checks that a stop fails if the stop command of a part is killed, even by the out-of-memory killer.
func TestKilledStopCommandOfDependentUnitCountsAsFailure(t *testing.T) {
	for name, outOfMemory := range map[string]bool{"control": false, "out of memory": true} {
		t.Run(name, func(t *testing.T) {
			c := New(Config{Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler), DropInDir: t.TempDir()})
			c.mgr = &failingPart{outOfMemory: outOfMemory}
			if isSuccess(c.Run(t.Context(), agents.Request{Type: "app", Action: "stop"})) {
				t.Error("the stop has succeeded although the part's stop command was killed")
			}
		})
	}
}
