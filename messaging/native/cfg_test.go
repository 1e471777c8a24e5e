// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"errors"
	"net/netip"
	"syscall"
	"testing"

	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
)

// numberRequest returns a request whose only field is a number.
func numberRequest(id, n uint32) qb.Message { return qb.NewRequest(id, 24).Set32(16, n) }

func killRequest(node uint32) qb.Message {
	return qb.NewRequest(2, 288).Set32(16, node).Set16(24, 1<<16-1)
}

func (c *cluster) awaitExit(id messaging.NodeID, a *testClient) {
	c.t.Helper()
	select {
	case <-c.Nodes[id].Done():
		delete(c.Nodes, id)
	case <-a.ctx.Done():
		c.t.Fatalf("node %d is still running", id)
	}
}

func TestCfgDescribesNodesAndKillsOne(t *testing.T) {
	c := startCluster(t, 2, func(cfg *engine.Config) { cfg.Transport = "knet" })
	a := c.dial(t, 2, "cfg")
	if id := a.call(qb.NewRequest(6, 16), ok).Uint32(24); id != 2 {
		t.Errorf("the local node is %d", id)
	}
	for asked, node := range map[uint32]messaging.NodeID{0: 2, 1: 1, 2: 2} {
		m := a.call(numberRequest(5, asked), ok)
		if got, _ := netip.AddrFromSlice(m[32:36]); m.Uint32(24) != syscall.AF_INET || m.Uint32(28) != 1 || got != conformance.AddrOf(node) {
			t.Errorf("addresses of node %d: got %x", asked, m[24:48])
		}
	}
	status := func(node, version uint32) qb.Message { return qb.NewRequest(9, 32).Set32(16, node).Set32(24, version) }
	m := a.call(status(1, 1), ok)
	if m[32] != 1 || m[40] != 1 || m[41] != 1 || m.Uint32(44) == 0 || m[560] != 0 ||
		m.Text(48, 256) != conformance.AddrOf(2).String() || m.Text(304, 256) != conformance.AddrOf(1).String() {
		t.Errorf("status of node 1: got %q", m[24:320])
	}
	if m = a.call(qb.NewRequest(0, 16), ok); m.Uint32(24) != 1 || m.Text(32, 128) != "0 127.0.9.2" || m.Text(2080, 512) != "3n" {
		t.Errorf("ring status: got %q and %q", m.Text(32, 128), m.Text(2080, 512))
	}
	a.call(numberRequest(5, 9), errNotExist)
	a.call(status(9, 1), errFailedOperation)
	a.call(status(1, 2), errNotSupported)
	a.call(killRequest(9), errNotExist)

	a.call(killRequest(1), ok)
	c.awaitExit(1, a)
	c.Await(2, false, 2)
	a.call(killRequest(1), errNotExist)
	a.call(numberRequest(5, 1), ok) // DLM also asks for the address of a lost node
}

func TestShutdownNeedsTheConsentOfAllTrackers(t *testing.T) {
	const try, reply, track, untrack = 3, 4, 10, 11
	c := startCluster(t, 1, nil)
	asker, a, b, bus := c.dial(t, 1, "cfg"), c.dial(t, 1, "cfg"), c.dial(t, 1, "cfg"), c.Nodes[1].Bus
	setTimeout := func(ms uint64) {
		if err := bus.SetCmap(t.Context(), cmap.Uint(shutdownTimeoutKey, 32, ms)); err != nil {
			t.Fatal(err)
		}
	}
	ask := func(mode uint32) {
		t.Helper()
		if err := asker.Send(asker.ctx, numberRequest(try, mode)); err != nil {
			t.Fatal(err)
		}
		if m := a.event(); m.ID() != shutdownEvent || m.Uint32(24) != mode {
			t.Fatalf("got the event %x", m)
		}
	}
	expect := func(want code) {
		t.Helper()
		if m, err := asker.Response(asker.ctx); err != nil || code(m.Code()) != want {
			t.Fatalf("got the code %d and the error %v, want the code %d", m.Code(), err, want)
		}
	}
	asker.call(numberRequest(try, 3), errInvalidParam)
	asker.call(qb.NewRequest(track, 24), ok) // the asker is not asked
	a.call(qb.NewRequest(track, 24), ok)
	a.call(numberRequest(reply, 1), errAccess)

	setTimeout(1)
	ask(shutdownIfAgreed)
	expect(errBusy) // silence is a refusal
	if err := bus.TryShutdown(t.Context()); !errors.Is(err, messaging.ErrAgain) {
		t.Fatalf("a client of the engine got the error %v", err)
	}
	a.event()
	asker.event()

	setTimeout(uint64(2 * waitLimit.Milliseconds()))
	ask(shutdownIfAgreed)
	b.call(numberRequest(try, shutdownIfAgreed), errExist)
	b.call(numberRequest(reply, 1), errAccess)
	b.call(qb.NewRequest(track, 24), ok) // a late tracker is asked too
	b.event()
	a.call(numberRequest(reply, 1), ok)
	a.call(numberRequest(reply, 1), errAccess) // nobody can vote twice
	b.call(numberRequest(reply, 0), ok)
	expect(errBusy)

	ask(shutdownIfAgreed)
	a.call(qb.NewRequest(untrack, 16), ok)
	b.Close()
	expect(ok)
	c.awaitExit(1, a)
}

func TestForcedShutdownIgnoresARefusal(t *testing.T) {
	for _, mode := range []uint32{shutdownRegardless, shutdownAtOnce} {
		c := startCluster(t, 1, nil)
		asker, a := c.dial(t, 1, "cfg"), c.dial(t, 1, "cfg")
		a.call(qb.NewRequest(10, 24), ok)
		if err := asker.Send(asker.ctx, numberRequest(3, mode)); err != nil {
			t.Fatal(err)
		}
		if mode == shutdownRegardless {
			a.event()
			a.call(numberRequest(4, 0), ok)
		}
		if m, err := asker.Response(asker.ctx); err != nil || code(m.Code()) != ok {
			t.Fatalf("mode %d: got the code %d and the error %v", mode, m.Code(), err)
		}
		c.awaitExit(1, a)
	}
}
