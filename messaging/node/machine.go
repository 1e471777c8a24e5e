// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"time"

	"github.com/quorate/quorate/messaging/conf"
)

// resolveTimeout limits each name lookup, so that a dead name server cannot block
// startup forever.
const resolveTimeout = 5 * time.Second

// ThisMachine returns the names and addresses of this machine, which are used to find the local node in the
// nodelist. The nodeName parameter sets the node's name. If nodeName is empty and hostnameFile exists, the name is
// read from hostnameFile. When several nodes run on one machine, each node has its own hostnameFile under its own
// root directory.
func ThisMachine(ctx context.Context, hostnameFile, nodeName string) (conf.Machine, error) {
	m := conf.Machine{NodeName: nodeName}
	host, err := os.Hostname()
	if err != nil {
		return m, fmt.Errorf("node: get the host name: %w", err)
	}
	m.Hostname = host
	if m.NodeName == "" && hostnameFile != "" {
		if b, err := os.ReadFile(hostnameFile); err == nil {
			m.NodeName = strings.TrimSpace(string(b))
		}
	}
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return m, fmt.Errorf("node: list the addresses of this machine: %w", err)
	}
	for _, a := range addrs {
		p, err := netip.ParsePrefix(a.String())
		if err != nil {
			continue
		}
		m.Prefixes = append(m.Prefixes, p)
	}
	m.Resolve = func(name string) ([]netip.Addr, error) {
		ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
		defer cancel()
		return net.DefaultResolver.LookupNetIP(ctx, "ip", name)
	}
	return m, nil
}
