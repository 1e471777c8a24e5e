// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/quorate/quorate/messaging/link"
)

func TestLosesLastLink(t *testing.T) {
	for _, tc := range []struct {
		name          string
		working, kept []int
		want          bool
	}{
		{"a spare link is removed", []int{0, 1}, []int{0}, false},
		{"a failed link is removed", []int{0}, []int{0}, false},
		{"the only working link is removed", []int{1}, []int{0}, true},
		{"the only working link is replaced", []int{1}, []int{0, 2}, true},
		{"no link works", nil, []int{0}, false},
	} {
		peer := Node{ID: 2, Addrs: map[int]netip.Addr{}}
		var links []Link
		for _, number := range tc.kept {
			peer.Addrs[number] = netip.AddrFrom4([4]byte{127, 0, byte(number), 2}) //nolint:gosec // link numbers are small
			links = append(links, Link{Number: number})
		}
		states := []link.State{{Peer: 3, Link: 0, Up: true}}
		for number := range 2 {
			states = append(states, link.State{Peer: 2, Link: number, Up: slices.Contains(tc.working, number)})
		}
		if got := losesLastLink(peer, links, states); got != tc.want {
			t.Errorf("%s: losesLastLink = %t, want %t", tc.name, got, tc.want)
		}
	}
}
