// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"cmp"
	"net"
	"net/netip"
	"os"
	"strings"

	"github.com/quorate/quorate/admin/ringconf"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/messaging/conf"
)

// MachineName returns the node name of this machine in the given corosync.conf. If the node list has no entry for
// this machine, MachineName returns the machine's host name.
func MachineName(tree paths.Tree, text []byte) string {
	var m conf.Machine
	m.Hostname, _ = os.Hostname() // if this fails, the node is looked up by its addresses only
	if name, err := os.ReadFile(tree.Abs("/etc/hostname")); err == nil && tree.Root != "" {
		return strings.TrimSpace(string(name))
	}
	addrs, _ := net.InterfaceAddrs() // if this fails, the node is looked up by its host name only
	for _, a := range addrs {
		// Skip loopback addresses. Debian's example corosync.conf lists a node named node1 at 127.0.0.1, which
		// would match every machine.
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
