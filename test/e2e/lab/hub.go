// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lab

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"runtime"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
)

// The lab's addresses are in TEST-NET-2. They exist only in the network namespaces of the
// bridge and the nodes.
const (
	hubAddress = "198.51.100.1/24"
	bridgeName = "br0"
)

// NodeAddress returns the address of node i, counting from 1.
func NodeAddress(i int) netip.Addr { return netip.AddrFrom4([4]byte{198, 51, 100, byte(10 + i)}) }

// A hub is the bridge that connects the nodes. It has its own network namespace.
type hub struct {
	ns     netns.NsHandle
	links  *netlink.Handle
	bridge *netlink.Bridge
}

func newHub() (*hub, error) {
	ns, err := NewNamespace()
	if err != nil {
		return nil, fmt.Errorf("lab: network namespace: %w", err)
	}
	h := &hub{ns: ns, bridge: &netlink.Bridge{Name: bridgeName}}
	if h.links, err = netlink.NewHandleAt(ns); err != nil {
		h.close()
		return nil, fmt.Errorf("lab: hub: %w", err)
	}
	snooping := false // the nodes use multicast, and the network has no IGMP querier
	h.bridge.MulticastSnooping = &snooping
	if err := errors.Join(h.links.LinkAdd(h.bridge), setUp(h.links, "lo"), h.address(), setUp(h.links, bridgeName)); err != nil {
		h.close()
		return nil, fmt.Errorf("lab: hub: %w", err)
	}
	// Give each node a small table of TCP connections. A node would otherwise share the machine's table, and a witness
	// would spend most of a core on reading it. Linux has the setting since 6.1, so ignore an error.
	_ = h.inside(func() error { return os.WriteFile("/proc/sys/net/ipv4/tcp_child_ehash_entries", []byte("1024"), 0) })
	return h, nil
}

// inside calls f on a thread that is in the hub's network namespace.
func (h *hub) inside(f func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so the thread stays in the namespace and exits with the goroutine
		err := netns.Set(h.ns)
		if err == nil {
			err = f()
		}
		done <- err
	}()
	return <-done
}

// NewNamespace creates a network namespace. Creating a namespace moves the calling thread into it. The function
// therefore uses a temporary thread, so that no other goroutine ever runs in the namespace.
func NewNamespace() (netns.NsHandle, error) {
	type result struct {
		ns  netns.NsHandle
		err error
	}
	done := make(chan result)
	go func() {
		runtime.LockOSThread() // never unlocked, so the thread exits with the goroutine
		ns, err := netns.New()
		done <- result{ns, err}
	}()
	r := <-done
	return r.ns, r.err
}

func setUp(h *netlink.Handle, name string) error {
	link, err := h.LinkByName(name)
	if err != nil {
		return err
	}
	return h.LinkSetUp(link)
}

func addAddress(h *netlink.Handle, name, cidr string) error {
	link, err := h.LinkByName(name)
	if err != nil {
		return err
	}
	addr, err := netlink.ParseAddr(cidr)
	if err != nil {
		return err
	}
	return h.AddrAdd(link, addr)
}

func (h *hub) address() error { return addAddress(h.links, bridgeName, hubAddress) }

func (h *hub) close() {
	if h.links != nil {
		h.links.Close()
	}
	h.ns.Close()
}

// addVeth creates a veth pair between the bridge and the network namespace of a process.
func (h *hub) addVeth(name string, pid int) error {
	h.unplug(name)
	// Like a real machine, a node keeps its hardware address, so that its peers reach it at once after a reboot.
	hash := sha256.Sum256([]byte(name))
	cable := &netlink.Veth{
		Name: name, MasterIndex: h.bridge.Index,
		PeerName:         "eth0",
		PeerNamespace:    netlink.NsPid(pid),
		PeerHardwareAddr: append([]byte{0x02}, hash[:5]...),
	}
	if err := h.links.LinkAdd(cable); err != nil {
		return fmt.Errorf("lab: cannot set up the network cable of %s: %w", name, err)
	}
	return setUp(h.links, name)
}

func (h *hub) unplug(name string) {
	if link, err := h.links.LinkByName(name); err == nil {
		_ = h.links.LinkDel(link)
	}
}

// setCarrier sets the bridge's end of a node's veth pair up or down. While that end is down, the
// node's interface has no carrier.
func (h *hub) setCarrier(name string, on bool) error {
	link, err := h.links.LinkByName(name)
	if err != nil {
		return fmt.Errorf("lab: cannot set up the network cable of %s: %w", name, err)
	}
	if on {
		return h.links.LinkSetUp(link)
	}
	return h.links.LinkSetDown(link)
}

// setBridged connects a node to the bridge or disconnects it. A disconnected node cannot send or
// receive, but its link still appears to be up.
func (h *hub) setBridged(name string, on bool) error {
	link, err := h.links.LinkByName(name)
	if err != nil {
		return fmt.Errorf("lab: cannot set up the network cable of %s: %w", name, err)
	}
	if on {
		return h.links.LinkSetMaster(link, h.bridge)
	}
	return h.links.LinkSetNoMaster(link)
}

// dial opens a connection from the bridge's network namespace, as a client on the nodes'
// network would. The address must be an IP literal, because name resolution could create
// the socket on another thread, outside that namespace.
func (h *hub) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if _, err := netip.ParseAddrPort(address); err != nil {
		return nil, fmt.Errorf("lab: %w", err)
	}
	var conn net.Conn
	err := h.inside(func() (err error) {
		conn, err = (&net.Dialer{}).DialContext(ctx, network, address)
		return err
	})
	return conn, err
}
