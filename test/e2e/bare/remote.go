// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package bare

import (
	"crypto/rand"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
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
		name := "remote" + strconv.Itoa(i+1)
		remotes = append(remotes, &Node{
			Name:    name,
			Address: c.address(remoteHost),
			cluster: c,
			root:    filepath.Join(c.Dir, name),
			port:    uint16(firstRemotePort + i),
		})
	}
	c.remotes = remotes
	key := make([]byte, 128)
	_, _ = rand.Read(key) // never fails
	for _, node := range slices.Concat(c.nodes, remotes) {
		if err := node.WriteFile("etc/pacemaker/authkey", 0o600, key); err != nil {
			return nil, err
		}
	}
	return remotes, nil
}

// Endpoint returns the address and the port on which a remote node listens.
func (n *Node) Endpoint() netip.AddrPort { return netip.AddrPortFrom(n.Address, n.port) }

// Path returns the location of one of the node's files on this machine.
func (n *Node) Path(name string) string { return filepath.Join(n.root, name) }

// WriteFile creates a file and its directories below the node's root directory, and gives them to the node's user.
func (n *Node) WriteFile(name string, mode os.FileMode, text []byte) error {
	path := n.Path(name)
	err := os.MkdirAll(filepath.Dir(path), 0o755)
	if err == nil {
		err = os.WriteFile(path, text, mode)
	}
	for ; err == nil && os.Geteuid() == 0 && path != n.cluster.Dir; path = filepath.Dir(path) {
		err = os.Lchown(path, nobody, nobody)
	}
	if err != nil {
		return fmt.Errorf("bare: create a file on %s: %w", n.Name, err)
	}
	return nil
}
