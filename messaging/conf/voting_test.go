// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// readVoting builds and parses a corosync.conf that has the given number of nodes. The options argument holds the
// lines to add to the quorum section.
func readVoting(t *testing.T, nodes int, options string) *Config {
	t.Helper()
	var text strings.Builder
	text.WriteString("totem {\ncluster_name: c\n")
	if nodes == 0 {
		text.WriteString("transport: udp\ninterface {\nbindnetaddr: 192.0.2.0\n}\n")
	}
	fmt.Fprintf(&text, "}\nquorum {\nprovider: corosync_votequorum\n%s\n}\nnodelist {\n", options)
	for id := 1; id <= nodes; id++ {
		fmt.Fprintf(&text, "node {\nnodeid: %d\nring0_addr: 192.0.2.%d\n}\n", id, id)
	}
	c, err := Read("corosync.conf", []byte(text.String()+"}\n"))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestQuorumOptionsImplyOrDisableOthers(t *testing.T) {
	for _, tc := range []struct {
		nodes               int
		options, warning    string
		twoNode, waitForAll bool
	}{
		{2, "two_node: 1", "", true, true},
		{3, "two_node: 1", "two_node has no effect", false, false},
		{0, "two_node: 1\nexpected_votes: 2", "", true, true},
		{0, "two_node: 1\nexpected_votes: 3", "two_node has no effect", false, false},
		{5, "last_man_standing: 1", "", false, true},
		{5, "allow_downscale: 1", "", false, true},
	} {
		c := readVoting(t, tc.nodes, tc.options)
		if v := c.Voting(1); v.TwoNode != tc.twoNode || v.WaitForAll != tc.waitForAll {
			t.Errorf("%d nodes, %q: two_node is %v and wait_for_all is %v", tc.nodes, tc.options, v.TwoNode, v.WaitForAll)
		}
		warned := slices.ContainsFunc(c.Warnings, func(w Warning) bool { return strings.Contains(w.String(), tc.warning) })
		if warned != (tc.warning != "") {
			t.Errorf("%d nodes, %q: the warnings are %v, want %q", tc.nodes, tc.options, c.Warnings, tc.warning)
		}
	}
}
