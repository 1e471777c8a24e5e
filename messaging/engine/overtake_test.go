// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
)

// A change of the votes must not wait for the bulk data that an application has queued.
func TestVoteChangeOvertakesBulkData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 3)
		l.Hub.Delay = time.Millisecond
		l.StartAll()
		defer l.StopAll()
		l.AwaitWhole()
		bus := l.Nodes[1].Bus
		g, err := bus.Join(t.Context(), "bulk")
		if err != nil {
			t.Fatal(err)
		}
		arrived := make(chan struct{})
		go func() {
			defer close(arrived)
			for {
				ev, err := g.Next(t.Context())
				if _, isMessage := ev.(*messaging.Message); isMessage || err != nil {
					return
				}
			}
		}()
		if err := g.Multicast(t.Context(), make([]byte, 4<<20)); err != nil {
			t.Fatal(err)
		}
		if err := bus.SetExpectedVotes(t.Context(), 4); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		select {
		case <-arrived:
			t.Error("the votes changed only after the bulk data had arrived")
		default:
			<-arrived
		}
	})
}
