// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package transport

import (
	"net/netip"
	"testing"
)

// A verifyingSink recognizes only the packet "own".
type verifyingSink struct {
	*sink
	rejected chan netip.Addr
}

func (verifyingSink) IsOwnPacket(quoted []byte) bool   { return string(quoted) == "own" }
func (s verifyingSink) Rejected(_ int, dst netip.Addr) { s.rejected <- dst }

func TestRefusalMustQuoteOwnPacket(t *testing.T) {
	for name, addrs := range map[string][2]string{
		"ipv4": {"127.0.0.71:15405", "127.0.0.72:15405"},
		"ipv6": {"[::1]:15471", "[::1]:15472"},
	} {
		t.Run(name, func(t *testing.T) {
			s := verifyingSink{newSink(), make(chan netip.Addr, 1)}
			u := openAt(t, s, LinkConfig{Bind: netip.MustParseAddrPort(addrs[0])})
			closed := netip.MustParseAddrPort(addrs[1])
			for packet, want := range map[string]chan netip.Addr{"own": s.refused, "other": s.rejected} {
				u.Send([]Datagram{{To: closed, Data: []byte(packet)}})
				if got := recv(t, want); got != closed.Addr() {
					t.Errorf("the error for %q is about %s", packet, got)
				}
			}
		})
	}
}
