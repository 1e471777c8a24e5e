// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"cmp"
	"net"
	"net/netip"
	"os"
	"strings"

	"github.com/quorate/quorate/cli/crm/ringconf"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/messaging/conf"
)

// MachineName returns the name that a corosync.conf has for this machine, else its host name.
func MachineName(tree paths.Tree, text []byte) string {
	var m conf.Machine
	m.Hostname, _ = os.Hostname() // without it, the addresses decide
	if name, err := os.ReadFile(tree.Abs("/etc/hostname")); err == nil && tree.Root != "" {
		return strings.TrimSpace(string(name))
	}
	addrs, _ := net.InterfaceAddrs() // without them, the name decides
	for _, a := range addrs {
		// Debian's example file has a node1 at the loopback address.
		if p, err := netip.ParsePrefix(a.String()); err == nil && !p.Addr().IsLoopback() {
			m.Prefixes = append(m.Prefixes, p)
		}
	}
	if c, err := conf.Read(ringconf.Path, text); err == nil {
		if n, err := c.FindLocal(m); err == nil {
			return cmp.Or(n.Name, n.Addrs[0])
		}
	}
	return m.Hostname
}
