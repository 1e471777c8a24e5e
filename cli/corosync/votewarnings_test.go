// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package corosync

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/messaging"
)

func TestQuorumtoolWarnsAboutUnsafeChangesToVotes(t *testing.T) {
	view := func(members int) messaging.QuorumView {
		v := messaging.QuorumView{Quorate: members > 1, ExpectedVotes: 3, TotalVotes: uint32(members)}
		for i := range 3 {
			v.Nodes = append(v.Nodes, messaging.Node{ID: messaging.NodeID(i + 1), Votes: 1, Member: i < members})
		}
		return v
	}
	for _, tc := range []struct {
		members         int
		expected, votes uint32
		setting         string // the setting that the warning names, or "" if there is no warning
	}{
		{members: 3, expected: 4},
		{members: 1, expected: 4},
		{members: 2, expected: 2, setting: "expected_votes"},
		{members: 1, expected: 1, setting: "expected_votes"},
		{members: 3, votes: 1},
		{members: 3, votes: 2, setting: "quorum_votes"},
	} {
		var text strings.Builder
		q := &quorumtool{io: &cli.IO{Stderr: &text}, expected: tc.expected, votes: tc.votes, node: 1}
		if tc.expected > 0 {
			q.warnOfLowExpectedVotes(view(tc.members))
		} else {
			q.warnOfChangedVotes(view(tc.members))
		}
		if got := text.String(); !strings.Contains(got, tc.setting) || tc.setting == "" && got != "" {
			t.Errorf("%+v: the warning is %q", tc, got)
		}
	}
}
