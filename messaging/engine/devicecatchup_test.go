// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// This test checks that there is no split brain if a node belatedly applies a reload that
// changes the quorum device. All three nodes are present when the reload starts. The network
// separates them just as node 3 commits the reload, so nodes 1 and 2 keep the old device. Node
// 2 then reconnects to node 3 and applies the reload that it missed. Node 1 still uses the old
// device. At most one side may have quorum. In the control case, nodes 2 and 3 are never
// separated.
func TestNoSplitBrainIfANodeSwitchesQuorumDevicesLate(t *testing.T) {
	for _, c := range []struct{ name, before, after string }{
		{"replace the server", serverSection("203.0.113.1"), serverSection("203.0.113.2")},
		{"replace the disk", diskSection("/a"), diskSection("/b")},
		{"remove the server", serverSection("203.0.113.1"), ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			withControl(t, func(t *testing.T, catchesUp bool) {
				l := newDeviceLab(t, 3, c.before)
				l.lastVoter = 3
				l.edit(c.after)
				split := func() { splitInto(l.Lab, side{1}, side{2, 3}) }
				if catchesUp {
					split = func() { splitInto(l.Lab, side{1}, side{2}, side{3}) }
				}
				l.onCommit.Store(&split)
				_, err := l.Nodes[1].Bus.Reload(t.Context())
				t.Logf("the reload on node 1 returned: %v", err)
				if l.onCommit.Load() != nil {
					t.Fatal("the scenario went wrong: no node has committed the reload")
				}
				time.Sleep(time.Second)
				splitInto(l.Lab, side{1}, side{2, 3})
				requireOneQuorateSide(t, l.Lab, side{1}, side{2, 3})
			})
		})
	}
}

// This test checks that the quorum device counts as changed if the line "votes: 0" is deleted from the device section.
// Without that line, the device gets its default of 2 votes. Node 3 restarts with the edited file. Nodes 1 and 2 then
// lose contact with both node 3 and the arbitration server. At most one side may have quorum. The control case sets
// "votes: 2" instead of deleting the line.
func TestNoSplitBrainWhenDeviceGainsVotes(t *testing.T) {
	withControl(t, func(t *testing.T, isOmitted bool) {
		withVotes := func(votes string) string {
			return strings.Replace(serverSection(arbiterHost), "model: net\n", "model: net\nvotes: "+votes+"\n", 1)
		}
		l := newDeviceLab(t, 3, withVotes("0"))
		l.edit(withVotes("2"))
		if isOmitted {
			l.edit(serverSection(arbiterHost))
		}
		l.restartNode(3)
		l.servers[arbiterHost].cut(1, 2)
		splitInto(l.Lab, side{1, 2}, side{3})
		requireOneQuorateSide(t, l.Lab, side{1, 2}, side{3})
	})
}

// This test checks the documented way to give a lone node quorum: unregister the quorum device and lower the expected
// votes. In the test, node 2 is down, and node 1 cannot reach the arbitration server.
func TestLoneNodeCanRegainQuorumByUnregisteringTheQuorumDevice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWitness()
		l := votingLab(t, 2, lmsDevice, w.attach)
		w.cut(1)
		l.Stop(2)
		time.Sleep(time.Minute)
		if isQuorate(t, l, 1) {
			t.Fatal("node 1 has quorum without the device")
		}
		bus := l.Nodes[1].Bus
		if err := errors.Join(bus.UnregisterDevice(t.Context()), bus.SetExpectedVotes(t.Context(), 1)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		if !isQuorate(t, l, 1) {
			t.Error("node 1 still has no quorum")
		}
	})
}

// This test checks that there is no split brain if a node belatedly applies a reload that
// lowers the total votes. With all nodes present, a reload lowers the votes of node 1 from
// three to one. The network separates the nodes just before node 3 approves the reload, so
// only node 3 applies it. Node 2 then reconnects to node 3 and applies the reload too. At most
// one side may have quorum. In the control case, nodes 2 and 3 are never separated.
func TestNoSplitBrainIfANodeAppliesAVoteChangeLate(t *testing.T) {
	withControl(t, func(t *testing.T, catchesUp bool) {
		l := reweighedLab(t, []uint32{3, 1, 1}, []uint32{1, 1, 1})
		gate := l.gate(3)
		asked := make(chan error, 1)
		go func() {
			_, err := l.Nodes[1].Bus.Reload(t.Context())
			asked <- err
		}()
		time.Sleep(500 * time.Millisecond)
		// Send a message from node 3, so that node 3 holds the token. On an idle ring, the
		// token stays with the last sender.
		if _, err := l.Nodes[3].Bus.Join(t.Context(), "g"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Millisecond)
		splitInto(l.Lab, side{1}, side{2, 3})
		if catchesUp {
			splitInto(l.Lab, side{1}, side{2}, side{3})
		}
		close(gate)
		t.Logf("the reload on node 1 returned: %v", <-asked)
		time.Sleep(10 * time.Second)
		splitInto(l.Lab, side{1}, side{2, 3})
		requireOneQuorateSide(t, l.Lab, side{1}, side{2, 3})
	})
}
