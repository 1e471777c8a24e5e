// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"net/netip"
	"testing"

	"github.com/quorate/quorate/messaging/conf"
)

// node2 has fe80::1 on another link, where that address is its own. Its first cable has no carrier, and so no address
// yet. The test opens no socket.
func TestLinkLocalAddressOfAnotherLinkDoesNotIdentifyTheNode(t *testing.T) {
	const text = "totem {\n version: 2\n transport: knet\n}\nnodelist {\n" +
		" node {\n ring0_addr: fe80::1%eth1\n ring1_addr: fe80::2%eth2\n nodeid: 1\n name: node1\n }\n" +
		" node {\n ring0_addr: fe80::2%eth1\n ring1_addr: fe80::1%eth2\n nodeid: 2\n name: node2\n }\n}\n"
	s := newTestSource(t, t.TempDir(), "node2", text, 1)
	s.Machine = conf.Machine{Hostname: "node2", Prefixes: []netip.Prefix{netip.MustParsePrefix("fe80::1/64")}}
	c, err := Load(s)
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := Build(s, c)
	if err != nil {
		t.Fatal(err)
	}
	if cfg.Self != 2 {
		t.Errorf("the machine node2 starts with the node ID %d", cfg.Self)
	}
}
