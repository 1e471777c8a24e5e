// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package transport

import (
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// This test only binds a socket to the loopback interface. It sends nothing.
func TestLinkLocalSocketUsesItsInterface(t *testing.T) {
	if _, err := bindUDP(netip.MustParseAddrPort("[fe80::1%absent0]:0"), false, 0); err == nil ||
		!strings.Contains(err.Error(), "interface absent0 must exist") {
		t.Errorf("got %v for a missing interface", err)
	}
	s := &socket{cfg: LinkConfig{Bind: netip.MustParseAddrPort("[fe80::1%lo]:0")}, addrs: map[netip.AddrPort]socketName{}}
	conn, err := bindUDP(s.cfg.Bind, false, 0)
	if errors.Is(err, unix.EAFNOSUPPORT) {
		tier.Missing(t, "the kernel does not support IPv6")
	} else if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if got := conn.LocalAddr().String(); !strings.HasPrefix(got, "[fe80::1%lo]:") {
		t.Errorf("the socket is bound to %s", got)
	}
	lo, err := net.InterfaceByName("lo")
	if err != nil {
		t.Fatal(err)
	}
	peer := netip.MustParseAddrPort("[fe80::2]:5405")
	name := s.addr(peer).name
	if scope := binary.NativeEndian.Uint32(name[24:]); int(scope) != lo.Index || name.addrPort() != peer {
		t.Errorf("got the destination %s on interface %d", name.addrPort(), scope)
	}
}
