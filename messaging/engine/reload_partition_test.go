// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"errors"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
)

// This test partitions a node, and then removes it from the nodelist with a reload. The node must not be able to rejoin
// the ring. The other nodes must refuse the removed node, although they accepted its key and address until the reload.
func TestRemovedNodeCannotRejoinAfterPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFileLab(t, threeNodeConfig(), 1, 2, 3)
		defer l.StopAll()
		awaitAll(l, 1, 2, 3)
		cut := conformance.AddrOf(3)
		l.Hub.SetDrop(func(src, dst netip.Addr) bool { return (src == cut) != (dst == cut) })
		l.Await(1, true, 1, 2)
		l.Await(2, true, 1, 2)
		f := threeNodeConfig()
		f.nodes = f.nodes[:2]
		l.write(f, 1, 2)
		if err := l.reload(1); err != nil {
			t.Fatal(err)
		}
		ring := viewOf(t, l, 1).Ring
		l.Hub.SetDrop(nil)
		<-time.After(2 * engine.Overlap) // simulated time
		l.Await(3, false, 3)
		if v := viewOf(t, l, 1); v.Ring != ring || len(v.Nodes) != 2 {
			t.Errorf("the ring changed from %s to %s, nodes %v", ring, v.Ring, v.Nodes)
		}
	})
}

// This test checks that a node applies a reload that it missed. Node 3 is disconnected just before the reload
// commits, and must apply the new configuration when it returns. The test covers a short absence, and an absence
// so long that the other nodes have stopped accepting the old key.
func TestPartitionedNodeAppliesMissedReload(t *testing.T) {
	for _, away := range []time.Duration{0, 10 * engine.Overlap} {
		t.Run(away.String(), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { missTheDecision(t, away) }) })
	}
}

func missTheDecision(t *testing.T, away time.Duration) {
	l := newFileLab(t, threeNodeConfig(), 1, 2, 3)
	defer l.StopAll()
	awaitAll(l, 1, 2, 3)
	f := threeNodeConfig()
	f.token, f.key = 3*time.Second, 2
	l.write(f, 1, 2, 3)
	gate := l.gate(2)
	asked := make(chan error, 1)
	go func() { asked <- l.reload(1) }()
	<-time.After(500 * time.Millisecond) // by now, all nodes but node 2 have voted
	cut := conformance.AddrOf(3)
	l.Hub.SetDrop(func(src, dst netip.Addr) bool { return (src == cut) != (dst == cut) })
	close(gate)
	l.Await(3, false, 3)
	l.Await(1, true, 1, 2)
	// Partitioning node 3 has interrupted the reload. The reload either succeeded on nodes 1
	// and 2 anyway, or failed with ErrAgain. Repeat it if it failed. After node 3 returns, all
	// nodes must run the new configuration.
	if err := <-asked; err != nil && !errors.Is(err, messaging.ErrAgain) {
		t.Fatal(err)
	} else if err != nil {
		if err := l.reload(1); err != nil {
			t.Fatal(err)
		}
	}
	if now := l.get(3, appliedConfigKey); now != "" {
		t.Errorf("node 3 has changed alone: %q", now)
	}
	<-time.After(away) // simulated time
	l.Hub.SetDrop(nil)
	awaitAll(l, 1, 2, 3)
	<-time.After(2 * engine.Overlap) // simulated time
	if now := l.get(3, appliedConfigKey); now != string(f.text()) {
		t.Errorf("node 3 runs %q", now)
	}
	awaitAll(l, 1, 2, 3)
	l.Kill(3)
	if took := l.Await(1, true, 1, 2); took < time.Second {
		t.Errorf("the death is noticed after %s: the new timers are not in effect", took)
	}
}
