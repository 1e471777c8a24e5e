// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// A settingsBus answers every cmap query with the same entries.
type settingsBus struct {
	messaging.Bus
	entries []messaging.CmapEntry
}

func (b settingsBus) Cmap(context.Context, string) ([]messaging.CmapEntry, error) {
	return b.entries, nil
}

// This test checks that the engine reports the ring's timeouts to the state machine, which derives its fencing
// deadlines from them. If the deadlines were too short for the ring, the state machine would fence a node twice.
func TestEngineReportsRingTimeoutsToStateMachine(t *testing.T) {
	bus := settingsBus{entries: []messaging.CmapEntry{
		{Key: "runtime.config.quorum.hold", Value: "18000"},
		{Key: "runtime.config.totem.consensus", Value: "13200"},
		{Key: "runtime.config.totem.token", Value: "11000"},
	}}
	e := &Engine{cfg: Config{Bus: bus}, ctx: t.Context(), events: make(chan func() step.Event, 2)}
	e.readSettings(t.Context())
	e.readSettings(t.Context())
	if len(e.events) != 1 {
		t.Fatalf("the timeouts were reported %d times, want once", len(e.events))
	}
	want := step.RingTimeouts{Token: 11 * time.Second, Consensus: 13200 * time.Millisecond, Hold: 18 * time.Second}
	if got := (<-e.events)(); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// An announcedBus records the values that are written to cmap.
type announcedBus struct {
	settingsBus
	messaging.Admin
	values []string
}

func (b *announcedBus) SetCmap(_ context.Context, e messaging.CmapEntry) error {
	b.values = append(b.values, e.Key+"="+e.Value)
	return nil
}

func TestFencingIsAnnouncedOnceToEachMessagingDaemon(t *testing.T) {
	bus := &announcedBus{}
	e := &Engine{cfg: Config{Bus: bus}, ctx: t.Context()}
	e.onMessagingConnected(t.Context())
	e.executeInquiry(step.AnnounceFencing{Value: messaging.FencingNone})
	e.wg.Wait()
	e.readSettings(t.Context())
	e.onMessagingConnected(t.Context())
	if want := messaging.FencingKey + "=" + messaging.FencingNone; !slices.Equal(bus.values, []string{want, want}) {
		t.Errorf("got %q, want %s twice", bus.values, want)
	}
}
