// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package icmpecho

import (
	"testing"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

// FuzzReply checks that only an echo reply with the request's payload is accepted.
func FuzzReply(f *testing.F) {
	f.Add([]byte{0, 0, 0, 0, 0, 7, 0, 1, 'x'}, false)
	f.Add([]byte{0, 0, 0, 0, 0, 7, 0, 1, 'y'}, false)
	f.Add([]byte{8, 0, 0, 0, 0, 7, 0, 1, 'x'}, false)
	f.Add([]byte{129, 0, 0, 0, 0, 7, 0, 1, 'x'}, true)
	f.Add([]byte{3, 1, 0, 0, 0, 0, 0, 0, 0x45, 0, 0, 28}, false)
	f.Fuzz(func(t *testing.T, packet []byte, v6 bool) {
		c, kind := Conn{reply: ipv4.ICMPTypeEchoReply, payload: "x"}, byte(0)
		if v6 {
			c.reply, kind = ipv6.ICMPTypeEchoReply, 129
		}
		want := len(packet) == 9 && packet[0] == kind && packet[8] == 'x'
		if got := c.isReply(packet); got != want {
			t.Fatalf("isReply(%x) = %v", packet, got)
		}
	})
}
