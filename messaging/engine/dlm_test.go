// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"errors"
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/dlm"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
)

func TestCmapShowsInWhichRingDLMLostAPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 3)
		l.StartAll()
		defer l.StopAll()
		l.Await(1, true, 1, 2, 3)
		bus := l.Nodes[1].Bus
		join := func(id messaging.NodeID) *engine.Session {
			s, err := l.Nodes[id].Bus.OpenSession(t.Context())
			if err == nil {
				_, err = s.Join(dlm.Group, 10)
			}
			if err != nil {
				t.Fatal(err)
			}
			<-time.After(time.Second) // simulated time
			return s
		}
		wantFailed := func(when string, nodes ...uint32) {
			t.Helper()
			<-time.After(30 * time.Second) // simulated time
			status, err1 := bus.Status(t.Context())
			got, err2 := bus.Cmap(t.Context(), dlm.FailurePrefix)
			var want []messaging.CmapEntry
			for _, id := range nodes {
				want = append(want, messaging.CmapEntry{Key: dlm.FailureKey(id), Type: "u64", Value: fmt.Sprint(status.View.Ring.Seq)})
			}
			if err := errors.Join(err1, err2); err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
				t.Errorf("%s: got %v and the error %v, want %v", when, got, err, want)
			}
		}
		local := join(1)
		join(2).Close()
		wantFailed("after a crash of the daemon", 2)
		if err := join(2).Leave(); err != nil {
			t.Fatal(err)
		}
		wantFailed("after a new daemon has joined and left")
		join(3)
		l.Hub.SetDrop(func(src, dst netip.Addr) bool {
			return (src == conformance.AddrOf(3)) != (dst == conformance.AddrOf(3))
		})
		wantFailed("after the loss of a node", 3)
		forged := messaging.CmapEntry{Key: dlm.FailureKey(3), Type: "u64", Value: "1"}
		if err := bus.SetCmap(t.Context(), forged); !errors.Is(err, messaging.ErrReadOnly) {
			t.Errorf("setting the key returns %v", err)
		}
		local.Close()
		wantFailed("while no local daemon runs")
	})
}
