// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
	cibengine "github.com/quorate/quorate/cib/engine"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/clock"
)

// A replyLosingStore applies each update but loses the first replies to it.
type replyLosingStore struct {
	cib.Store
	lost []error
}

func (d *replyLosingStore) SetAttr(ctx context.Context, up cib.AttrUpdate) error {
	err := d.Store.SetAttr(ctx, up)
	if err == nil && len(d.lost) > 0 {
		err, d.lost = d.lost[0], d.lost[1:]
	}
	return err
}

// The engine resends a write when the CIB's reply is lost. A write that increments a fail count must still take
// effect only once.
func TestRetriedWriteIncrementsFailCountOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := slog.New(slog.DiscardHandler)
		store, err := cibengine.Open(cibengine.Config{Bus: cibtest.NewNet().Bus(1, "node1"), Clock: clock.Runtime(), Log: log})
		if err != nil {
			t.Fatal(err)
		}
		defer store.Close()
		d := &replyLosingStore{Store: store, lost: []error{cib.ErrClosed, &cib.Error{Code: cib.CodeDisconnect, What: cib.OutcomeOpen}}}
		ctx, cancel := context.WithCancel(t.Context())
		e := &Engine{
			cfg: Config{Store: d, Clock: clock.Runtime(), Log: log}, ctx: ctx,
			events: make(chan func() step.Event, 8), writes: newQueue[step.Action](),
		}
		ended := make(chan struct{})
		go func() { defer close(ended); e.runWriter(ctx) }()
		for i := range 2 {
			e.writes.push(step.Attr{Token: step.Token(i + 1), Up: cib.AttrUpdate{Node: "node1", Name: "fail-count", Value: "value++"}})
			if done, ok := (<-e.events)().(step.WriteDone); !ok || done.Err != nil {
				t.Errorf("answered with %+v", done)
			}
		}
		if list, err := store.Attrs(ctx, "fail-count", ""); err != nil || fmt.Sprint(list) != "[{node1 fail-count 2}]" {
			t.Errorf("two failures count %v, %v", list, err)
		}
		cancel()
		<-ended
	})
}
