// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/quorate/quorate/messaging/link"
)

func TestReloadThatRemovesLastWorkingLinkIsDetected(t *testing.T) {
	type networks = map[int]byte // by link number
	config := func(links networks) *Config {
		c := &Config{Nodes: []Node{{ID: 2, Addrs: map[int]netip.Addr{}}}}
		for number, network := range links {
			c.Nodes[0].Addrs[number] = netip.AddrFrom4([4]byte{127, 0, network, 2})
			c.Links = append(c.Links, Link{Number: number, Local: netip.AddrFrom4([4]byte{127, 0, network, 1})})
		}
		return c
	}
	for _, tc := range []struct {
		name    string
		working []int
		next    networks
		want    bool
	}{
		{"a spare link is removed", []int{0, 1}, networks{0: 10}, false},
		{"two working links are exchanged", []int{0, 1}, networks{0: 11, 1: 10}, false},
		{"a failed link is removed", []int{0}, networks{0: 10}, false},
		{"a failed link moves", []int{1}, networks{0: 12, 1: 11}, false},
		{"the only working link is removed", []int{1}, networks{0: 10}, true},
		{"the only working link is replaced", []int{1}, networks{0: 10, 2: 12}, true},
		{"the only working link is exchanged with the failed one", []int{1}, networks{0: 11, 1: 10}, true},
		{"no link works", nil, networks{0: 10}, false},
	} {
		// Run each case twice. The faulty links are down in the first run. In the second run,
		// they are up but of poor quality.
		for _, isUp := range []bool{false, true} {
			states := []link.State{{Peer: 3, Link: 0, Up: true, Good: true}, {Peer: 3, Link: 1}}
			for number := range 2 {
				works := slices.Contains(tc.working, number)
				states = append(states, link.State{Peer: 2, Link: number, Up: works || isUp, Good: works})
			}
			want := tc.want || isUp && len(tc.working) == 0
			if got := losesLastLink(2, config(networks{0: 10, 1: 11}), config(tc.next), states); got != want {
				t.Errorf("%s, other links up=%t: losesLastLink = %t, want %t", tc.name, isUp, got, want)
			}
		}
	}
}
