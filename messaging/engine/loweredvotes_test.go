// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"context"
	"net/netip"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/transport"
)

// This test checks that there is no split brain after a quorum device has been unregistered and has come back. The
// arbitration server of three nodes fails. With all nodes present, the administrator unregisters the device on each
// node and sets the expected votes to 3. The server is then repaired, and node 3 restarts, which registers its device
// again. After node 3 has rejoined, the network splits. In the control case, the expected votes are not lowered.
func TestNoSplitBrainAfterOneNodeRegistersQuorumDeviceAgain(t *testing.T) {
	withControl(t, func(t *testing.T, lowered bool) {
		l := newLabAfterServerOutage(t, side{1, 2, 3}, lowered)
		l.Stop(3)
		time.Sleep(5 * time.Second)
		l.Start(3)
		l.AwaitWhole()
		time.Sleep(30 * time.Second)
		splitInto(l.Lab, side{1, 2}, side{3})
		requireOneQuorateSide(t, l.Lab, side{1, 2}, side{3})
	})
}

// This test checks that there is no split brain after a cluster has recovered from the loss of a site. The site holds
// node 3 and the arbitration server. To restore quorum, the administrator unregisters the device on nodes 1 and 2, and
// sets the expected votes to 2. The site returns and node 3 rejoins. The site is then cut off by a network split. In
// the control case, the administrator does nothing.
func TestNoSplitBrainAfterSiteWithQuorumDeviceReturns(t *testing.T) {
	withControl(t, func(t *testing.T, lowered bool) {
		l := newDeviceLab(t, 3, serverSection(arbiterHost))
		server := l.servers[arbiterHost]
		server.cut(1, 2, 3)
		l.Kill(3)
		l.Await(1, false, 1, 2)
		if lowered {
			l.unregisterDevice(side{1, 2})
			if err := l.Nodes[1].Bus.SetExpectedVotes(t.Context(), 2); err != nil {
				t.Fatal(err)
			}
			l.Await(1, true, 1, 2)
		}
		time.Sleep(15 * time.Second)
		server.reconnectAll()
		l.Hub.SetDrop(nil)
		l.Start(3)
		l.AwaitWhole()
		time.Sleep(30 * time.Second)
		server.cut(1, 2)
		splitInto(l.Lab, side{1, 2}, side{3})
		requireOneQuorateSide(t, l.Lab, side{1, 2}, side{3})
	})
}

// reconnectAll restores the path between the server and every node.
func (w *witness) reconnectAll() {
	w.mu.Lock()
	defer w.mu.Unlock()
	clear(w.silent)
}

// This test checks that a reload of an unchanged file does not take quorum from a cluster that allow_downscale has
// shrunk. Three of seven nodes stop cleanly, which lowers the expected votes to 4. Another node then crashes, and the
// three remaining nodes are quorate. In the control case, there is no reload.
func TestUnchangedReloadKeepsQuorumAfterDownscale(t *testing.T) {
	withControl(t, func(t *testing.T, reloaded bool) {
		l := votingLab(t, 7, "allow_downscale: 1\nexpected_votes: 3\nwait_for_all: 1", readUnchangedFile)
		for id := messaging.NodeID(7); id > 4; id-- {
			l.Stop(id)
			time.Sleep(2 * time.Second)
		}
		l.Kill(4)
		l.Await(1, true, 1, 2, 3)
		if reloaded {
			if _, err := l.Nodes[1].Bus.Reload(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(30 * time.Second)
		if v := currentQuorum(t, l.Nodes[1].Bus); !v.Quorate {
			t.Errorf("the nodes have lost quorum with %d of %d votes", v.TotalVotes, v.ExpectedVotes)
		}
	})
}

// This test checks that a reload of an unchanged file does not give quorum to a minority. The cluster has no nodelist.
// It has grown to five nodes, which has raised the expected votes from the configured 3 to 5. The network splits, and
// the administrator reloads on the smaller side. In the control case, there is no reload.
func TestUnchangedReloadDoesNotMakeMinorityQuorate(t *testing.T) {
	withControl(t, func(t *testing.T, reloaded bool) {
		l := votingLab(t, 5, "", func(c *engine.Config) {
			c.Nodes, c.StrictSource, c.Quorum.ExpectedVotes = nil, false, 3
			c.Links[0].Group = netip.MustParseAddrPort("239.192.0.1:5405")
			readUnchangedFile(c)
		})
		splitInto(l, side{1, 2}, side{3, 4, 5})
		l.Await(1, false, 1, 2)
		if reloaded {
			if _, err := l.Nodes[1].Bus.Reload(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		requireOneQuorateSide(t, l, side{1, 2}, side{3, 4, 5})
	})
}

// readUnchangedFile makes every reload of a node read the configuration that the node started with.
func readUnchangedFile(c *engine.Config) {
	same := *c
	c.Read = func(context.Context) (*engine.Draft, error) {
		link := same.Links[0]
		return &engine.Draft{
			Config: same, Digest: same.Digest,
			Wire:    []transport.LinkConfig{{Bind: netip.AddrPortFrom(link.Local, link.Port), Group: link.Group}},
			Compare: func(messaging.NodeID, []byte) []string { return nil },
			Publish: func() error { return nil },
		}, nil
	}
}

// currentQuorum returns a node's quorum view.
func currentQuorum(t *testing.T, b *engine.Bus) messaging.QuorumView {
	t.Helper()
	status, err := b.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return status.View
}
