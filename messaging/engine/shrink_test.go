// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/quorum"
)

// useLastManStanding configures a cluster with last_man_standing. The votes are listed in node order, starting with
// node 1.
func useLastManStanding(t *testing.T, c *engine.Config, votes ...uint32) {
	t.Helper()
	text := "totem {\nversion: 2\ncluster_name: lab\n}\nquorum {\nprovider: corosync_votequorum\nlast_man_standing: 1\n}\nnodelist {\n"
	c.Nodes = append([]engine.Node(nil), c.Nodes...)
	for i, v := range votes {
		text += fmt.Sprintf("node {\nnodeid: %d\nring0_addr: 192.0.2.%[1]d\nquorum_votes: %d\n}\n", i+1, v)
		c.Nodes[i].Votes = v
	}
	file, err := conf.Read("corosync.conf", []byte(text+"}\n"))
	if err != nil {
		t.Error(err)
		return
	}
	c.Quorum = file.Voting(c.Self)
}

// This test checks that the engine ignores last_man_standing unless every node has exactly one
// vote. The option is safe only together with wait_for_all, which keeps restarted nodes from
// forming a second quorate partition. The configuration parser enables wait_for_all
// automatically, but only if every node has exactly one vote. In any other cluster,
// last_man_standing would run without that protection.
func TestLastManStandingRequiresOneVotePerNode(t *testing.T) {
	tier.RequireFull(t)
	for name, tc := range map[string]struct {
		first, reloaded []uint32
		running         messaging.NodeID
	}{
		"node without a vote":        {first: []uint32{1, 1, 1, 1, 1, 0}, running: 6},
		"absent node with two votes": {first: []uint32{1, 1, 1, 1, 1, 1, 2}, running: 6},
		"reload":                     {first: []uint32{1, 1, 1, 1, 1, 1}, reloaded: []uint32{1, 1, 1, 1, 1, 0}, running: 6},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l, votes := conformance.NewLab(t, len(tc.first)), tc.first
				l.Tune = func(c *engine.Config) {
					useLastManStanding(t, c, votes...)
					onReload(c, func(next *engine.Config) { useLastManStanding(t, next, tc.reloaded...) })
				}
				t.Cleanup(l.StopAll)
				for id := range tc.running {
					l.Start(id + 1)
				}
				time.Sleep(10 * time.Second)
				if tc.reloaded != nil {
					votes = tc.reloaded
					if _, err := l.Nodes[1].Bus.Reload(t.Context()); err != nil {
						t.Fatal(err)
					}
				}
				for id := tc.running; id > 2; id-- {
					l.Stop(id)
					time.Sleep(2 * quorum.DefaultWindow)
				}
				others := side{3, 4, 5, 6, 7}[:len(votes)-2]
				splitInto(l, side{1, 2}, others)
				for _, id := range others {
					l.Start(id)
				}
				requireOneQuorateSide(t, l, side{1, 2}, others)
			})
		})
	}
}
