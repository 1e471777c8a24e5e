// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cables

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"strconv"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/test/e2e/lab"
)

// Missing returns the reason why this machine cannot run these tests, or "" if it can.
func Missing() string {
	if os.Geteuid() != 0 {
		return "network namespaces require root"
	}
	for _, p := range []string{"nsenter", "nft"} {
		if _, err := exec.LookPath(p); err != nil {
			return "these tests require " + p
		}
	}
	return ""
}

// Address returns the address of a node on a link. It returns the IPv6 address if the
// argument six is true.
func Address(node, link int, six bool) netip.Addr {
	host := byte(10 + node)
	switch {
	case six:
		return netip.AddrFrom16([16]byte{0: 0x20, 1: 0x01, 2: 0x0d, 3: 0xb8, 7: byte(link), 15: host})
	case link == 0:
		return netip.AddrFrom4([4]byte{198, 51, 100, host})
	}
	return netip.AddrFrom4([4]byte{203, 0, 113, host})
}

// cidr returns an address in CIDR notation.
func cidr(a netip.Addr) string {
	if a.Is6() {
		return a.String() + "/64"
	}
	return a.String() + "/24"
}

// A namespace is a Linux network namespace.
type namespace struct {
	ns netns.NsHandle
	h  *netlink.Handle
}

// newNamespace creates a network namespace.
func newNamespace() (*namespace, error) {
	ns, err := lab.NewNamespace()
	if err != nil {
		return nil, fmt.Errorf("cables: namespace: %w", err)
	}
	h, err := netlink.NewHandleAt(ns)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("cables: namespace: %w", err), ns.Close())
	}
	s := &namespace{ns, h}
	return s, s.set("lo", true)
}

func (s *namespace) close() {
	s.h.Close()
	_ = s.ns.Close()
}

func (s *namespace) set(name string, up bool) error {
	l, err := s.h.LinkByName(name)
	if err != nil {
		return fmt.Errorf("cables: %s: %w", name, err)
	}
	if up {
		return s.h.LinkSetUp(l)
	}
	return s.h.LinkSetDown(l)
}

func (s *namespace) address(name string, a netip.Addr, there bool) error {
	l, err := s.h.LinkByName(name)
	if err != nil {
		return fmt.Errorf("cables: %s: %w", name, err)
	}
	addr, err := netlink.ParseAddr(cidr(a))
	if err != nil {
		return fmt.Errorf("cables: %w", err)
	}
	if !there {
		return s.h.AddrDel(l, addr)
	}
	if a.Is6() {
		addr.Flags = unix.IFA_F_NODAD // skip duplicate address detection, so that the address is usable at once
	}
	return s.h.AddrAdd(l, addr)
}

func (s *namespace) mtu(name string, n int) error {
	l, err := s.h.LinkByName(name)
	if err != nil {
		return fmt.Errorf("cables: %s: %w", name, err)
	}
	return s.h.LinkSetMTU(l, n)
}

// newCommand prepares a command to run inside the namespace. It also returns a
// function that releases the command's file descriptor for the namespace.
func (s *namespace) newCommand(argv ...string) (*exec.Cmd, func()) {
	f := os.NewFile(uintptr(must(unix.FcntlInt(uintptr(s.ns), unix.F_DUPFD_CLOEXEC, 3))), "namespace")
	cmd := exec.Command("nsenter", append([]string{"--net=/proc/self/fd/3", "--"}, argv...)...)
	cmd.ExtraFiles = []*os.File{f}
	return cmd, func() { _ = f.Close() }
}

func must(n int, err error) int {
	if err != nil {
		panic(err)
	}
	return n
}

// run runs a command inside the namespace.
func (s *namespace) run(argv ...string) error {
	cmd, done := s.newCommand(argv...)
	defer done()
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("cables: %v: %w: %s", argv, err, out)
	}
	return nil
}

// connectToSwitch connects a node's interface to the switch of a link.
func connectToSwitch(hub, node *namespace, number, link int) error {
	bridge, err := hub.h.LinkByName(switchName(link))
	if err != nil {
		return fmt.Errorf("cables: %w", err)
	}
	cable := &netlink.Veth{
		Name: plugName(number, link), MasterIndex: bridge.Attrs().Index, MTU: cableMTU,
		PeerName: ifaceName(link), PeerMTU: cableMTU, PeerNamespace: netlink.NsFd(node.ns),
	}
	if err := hub.h.LinkAdd(cable); err != nil {
		return fmt.Errorf("cables: %w", err)
	}
	return errors.Join(disableGSO(hub, plugName(number, link)), disableGSO(node, ifaceName(link)),
		hub.set(plugName(number, link), true), node.set(ifaceName(link), true))
}

// disableGSO makes an interface send packets individually, so that filter rules see the
// real size of each packet.
func disableGSO(s *namespace, name string) error {
	l, err := s.h.LinkByName(name)
	if err != nil {
		return fmt.Errorf("cables: %s: %w", name, err)
	}
	return s.h.LinkSetGSOMaxSegs(l, 1)
}

// cableMTU is the initial MTU of all interfaces.
const cableMTU = 9000

func newSwitch(hub *namespace, link int) error {
	snooping := false // without snooping, multicast works without a querier
	b := &netlink.Bridge{Name: switchName(link), MTU: cableMTU, MulticastSnooping: &snooping}
	if err := hub.h.LinkAdd(b); err != nil {
		return fmt.Errorf("cables: %w", err)
	}
	return hub.set(switchName(link), true)
}

func switchName(link int) string       { return "br" + strconv.Itoa(link) }
func plugName(number, link int) string { return fmt.Sprintf("n%dl%d", number, link) }
func ifaceName(link int) string        { return "eth" + strconv.Itoa(link) }
func nodeName(number int) string       { return "node" + strconv.Itoa(number) }
