// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/messaging"
)

// A stallingBus delivers no events while its stall lasts, like a ring that waits for a lost node.
type stallingBus struct {
	messaging.Bus
	until atomic.Pointer[time.Time]
}

type stallingGroup struct {
	messaging.Group
	bus *stallingBus
}

func (b *stallingBus) Join(ctx context.Context, name string) (messaging.Group, error) {
	g, err := b.Bus.Join(ctx, name)
	return stallingGroup{g, b}, err
}

func (g stallingGroup) Next(ctx context.Context) (messaging.Event, error) {
	ev, err := g.Group.Next(ctx)
	if until := g.bus.until.Load(); until != nil {
		time.Sleep(time.Until(*until))
	}
	return ev, err
}

func TestUpdatesWithNoWaitReturnDuringStallAndApplyInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		bus := &stallingBus{Bus: cibtest.NewNet().Bus(1, "node1")}
		e := start(t, bus, t.TempDir(), nil)
		if err := e.SetAttr(t.Context(), cib.AttrUpdate{Name: "n", Value: "0"}); err != nil {
			t.Fatal(err)
		}
		bus.until.Store(new(time.Now().Add(2 * time.Minute)))
		for _, value := range []string{"10", "value++", "value+=5"} {
			ctx, cancel := context.WithCancel(t.Context())
			began := time.Now()
			err := e.SetAttr(ctx, cib.AttrUpdate{Name: "n", Value: value, NoWait: true})
			cancel() // The tool exits.
			if took := time.Since(began); err != nil || took > briefWait {
				t.Errorf("the update to %s returned %v after %v", value, err, took)
			}
		}
		if err := e.SetAttr(t.Context(), cib.AttrUpdate{Name: "other", Value: "1"}); err == nil {
			t.Error("an update without NoWait succeeded during the stall")
		}
		time.Sleep(3 * time.Minute)
		if list, err := e.Attrs(t.Context(), "n", "node1"); err != nil || len(list) != 1 || list[0].Value != "16" {
			t.Errorf("after the stall, the attribute is %v (error %v), want 16", list, err)
		}
		if len(e.slots) != 0 || e.bytes.Load() != 0 {
			t.Errorf("%d writes with %d bytes still count as in flight", len(e.slots), e.bytes.Load())
		}
	})
}

func TestUpdateWithNoWaitIsAppliedWhenMessagingReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := cibtest.NewNet()
		e := start(t, net.Bus(1, "node1"), t.TempDir(), nil)
		up := cib.AttrUpdate{Name: "n", Value: "1", NoWait: true}
		if err := e.SetAttr(t.Context(), up); err != nil {
			t.Fatal(err)
		}
		net.Kill(1)
		synctest.Wait()
		up.Value = "2"
		if err := e.SetAttr(t.Context(), up); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		net.Start(1)
		time.Sleep(time.Minute)
		if list, err := e.Attrs(t.Context(), "n", "node1"); err != nil || len(list) != 1 || list[0].Value != "2" {
			t.Errorf("the attribute is %v (error %v), want 2", list, err)
		}
	})
}
