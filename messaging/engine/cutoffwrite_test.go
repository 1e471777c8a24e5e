// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"log/slog"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib"
	cibengine "github.com/quorate/quorate/cib/engine"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/link"
)

// This test checks that a node that is cut off does not acknowledge an agent's configuration change. The cluster has
// two nodes and a quorum device, and both disks are healthy. Node 1 loses its network while it holds the token, so it
// applies the change, but node 2 never receives it. Node 2 then gets the device's vote and changes the configuration.
func TestAgentsWriteOnCutOffNodeIsRefusedOrKept(t *testing.T) {
	for _, token := range []time.Duration{5 * time.Second, 30 * time.Second} {
		t.Run("token "+token.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { writeOnCutOffNode(t, token) })
		})
	}
}

func writeOnCutOffNode(t *testing.T, token time.Duration) {
	w := newWitness()
	l := votingLab(t, 2, lmsDevice, func(c *engine.Config) {
		w.attach(c)
		c.Totem.Token, c.Link = token, link.DefaultConfig(token)
		c.Link.CheckLoss = true
	})
	stores := map[messaging.NodeID]*cibengine.Engine{}
	for id, n := range l.Nodes {
		e, err := cibengine.Open(cibengine.Config{
			Bus: n.Bus, Dir: t.TempDir(), Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler), Timeout: 2 * time.Minute,
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = e.Close() })
		stores[id] = e
	}
	create := func(node messaging.NodeID, id string) error {
		req := cib.Request{Op: cib.OpCreate, Section: "resources", Data: []byte(`<primitive id="` + id + `" class="lsb" type="x"/>`)}
		req.AnyDisks = true
		_, err := stores[node].Do(t.Context(), req)
		return err
	}
	time.Sleep(5 * time.Second)
	if err := create(1, "first"); err != nil {
		t.Fatal(err)
	}
	time.Sleep(2 * token)
	// The node that has sent the last message holds the token of an idle ring.
	if _, err := l.Nodes[1].Bus.Join(t.Context(), "other"); err != nil {
		t.Fatal(err)
	}
	time.Sleep(50 * time.Millisecond)

	cutOff := conformance.AddrOf(1)
	l.Hub.SetDrop(func(src, dst netip.Addr) bool { return (src == cutOff) != (dst == cutOff) })
	w.cut(1)
	began := time.Now()
	err := create(1, "record")
	took := time.Since(began)
	status, _ := l.Nodes[1].Bus.Status(t.Context())
	if err != nil || !status.View.Quorate {
		t.Logf("the write was not acknowledged with quorum; it returned %v after %v", err, took)
		return
	}

	time.Sleep(2 * token)
	l.Await(2, true, 2)
	if err := create(2, "later"); err != nil {
		t.Fatal(err)
	}
	l.Hub.SetDrop(nil)
	l.AwaitWhole()
	time.Sleep(10 * time.Second)
	for id, s := range stores {
		if _, err := s.Do(t.Context(), cib.Request{Op: cib.OpQuery, XPath: "//primitive[@id='record']"}); err != nil {
			t.Errorf("node %d lacks the write that node 1 acknowledged with quorum after %v: %v", id, took, err)
		}
	}
}
