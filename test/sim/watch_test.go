// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"github.com/quorate/quorate/messaging/totem"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// A watcher inspects the circulating tokens, to check properties that applications
// cannot see.
type watcher struct {
	c      *cluster
	window int // the largest window that any node was configured with
	// lossFree is set while no packets are being lost and no messages are missing.
	lossFree bool
	token    wire.Token
}

func (w *watcher) sent(n *node, a *totem.Send) {
	if !a.Token {
		return
	}
	if t, err := wire.TypeOf(a.Packet); err != nil || t != wire.TypeToken || wire.DecodeToken(a.Packet, &w.token) != nil {
		return
	}
	t, k := &w.token, w.c.check
	k.expect("window", int(t.Fcc) <= w.window, "node %d: %d packets in a rotation of ring %v, the window is %d", n.id, t.Fcc, t.Ring, w.window)
	if w.lossFree {
		k.expect("requests end", len(t.Missing) == 0, "node %d: messages %d of ring %v are requested although all members have them", n.id, t.Missing, t.Ring)
	}
}

// checkFewDiskWrites checks that a node writes its ring number to disk only rarely, rather than for every new ring. The
// limit is roughly the total number of node starts in the cluster.
func (n *node) checkFewDiskWrites() {
	starts := 0
	for _, o := range n.c.nodes {
		starts += o.incarnation
	}
	bound := uint64(2 + starts + len(n.c.check.rings)/200)
	n.c.check.expect("ring numbers are written rarely", n.writes <= bound,
		"node %d incarnation %d wrote %d times, %d starts and %d rings", n.id, n.incarnation, n.writes, starts, len(n.c.check.rings))
}
