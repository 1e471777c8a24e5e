// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package bare

import (
	"net/netip"
	"strconv"

	"github.com/quorate/quorate/test/e2e/lab"
)

const (
	// remoteHost is the host number of the address that all remote nodes share.
	remoteHost = 101
	// firstRemotePort is the TCP port of the first remote node. It is below the ports that the kernel assigns.
	firstRemotePort = 20001
)

// AddRemotes creates the files of n remote nodes, but does not start them. It also gives all nodes a shared key for
// the remote connections. It must be called at most once.
func (c *Cluster) AddRemotes(n int) ([]*Node, error) {
	var remotes []*Node
	for i := range n {
		remote := c.add("remote"+strconv.Itoa(i+1), remoteHost)
		remote.port = uint16(firstRemotePort + i)
		remotes = append(remotes, remote)
	}
	key := lab.NewKey()
	for _, node := range c.all {
		if err := node.WriteFile("etc/pacemaker/authkey", 0o600, key); err != nil {
			return nil, err
		}
	}
	return remotes, nil
}

// Endpoint returns the address and the port on which a remote node listens.
func (n *Node) Endpoint() netip.AddrPort { return netip.AddrPortFrom(n.Address, n.port) }
