// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package transport

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
	"golang.org/x/sys/unix"
)

// bindUDP creates and binds a socket. It avoids the net package, which would
// bind a multicast socket to the wildcard address. The socket would then collide with the
// unicast socket on the same port.
func bindUDP(at netip.AddrPort, group bool, dscp int) (net.PacketConn, error) {
	family, sa := unix.AF_INET, unix.Sockaddr(&unix.SockaddrInet4{Port: int(at.Port()), Addr: v4of(at.Addr())})
	if at.Addr().Is6() {
		zone, err := zoneIndex(at.Addr().Zone())
		if err != nil {
			return nil, err
		}
		family, sa = unix.AF_INET6, &unix.SockaddrInet6{Port: int(at.Port()), Addr: at.Addr().As16(), ZoneId: zone}
	}
	fd, err := unix.Socket(family, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.IPPROTO_UDP)
	if err != nil {
		return nil, err
	}
	f := os.NewFile(uintptr(fd), "udp "+at.String())
	defer func() { _ = f.Close() }() // the connection has its own copy of the descriptor
	if err := setOptions(fd, at.Addr().Is4(), group); err != nil {
		return nil, err
	}
	if dscp != 0 {
		if err := setDSCP(fd, at.Addr().Is4(), dscp); err != nil {
			return nil, err
		}
	}
	if err := unix.Bind(fd, sa); err != nil {
		return nil, err
	}
	return net.FilePacketConn(f)
}

// zoneIndex returns the index of the interface that an IPv6 zone names, or 0 for no zone.
func zoneIndex(zone string) (uint32, error) {
	if index, err := strconv.ParseUint(zone, 10, 32); err == nil || zone == "" {
		return uint32(index), nil
	}
	ifi, err := net.InterfaceByName(zone)
	if err != nil {
		return 0, fmt.Errorf("interface %s must exist before the daemon starts: %w", zone, err)
	}
	return uint32(ifi.Index), nil
}

// reuseUDP creates a connection from a socket that systemd has kept open from the daemon's previous run. It closes
// the file f. It also discards the packets that are queued on the socket, because old packets do not prove that
// their senders are still alive.
func reuseUDP(f *os.File, at netip.AddrPort, dscp int) (net.PacketConn, error) {
	defer func() { _ = f.Close() }() // the connection has its own copy of the descriptor
	fd := int(f.Fd())
	if err := setDSCP(fd, at.Addr().Is4(), dscp); err != nil {
		return nil, err
	}
	const maxQueued = 1 << 16 // ends the loop if packets arrive faster than they are discarded
	for _, queue := range []int{unix.MSG_ERRQUEUE, 0} {
		for range maxQueued {
			if _, _, err := unix.Recvfrom(fd, nil, queue|unix.MSG_DONTWAIT); errors.Is(err, unix.EAGAIN) {
				break
			}
		}
	}
	return net.FilePacketConn(f)
}

// setDSCP sets the DSCP of outgoing packets, which is the upper six bits of the traffic
// class byte.
func setDSCP(fd int, v4 bool, dscp int) error {
	if v4 {
		return unix.SetsockoptInt(fd, unix.SOL_IP, unix.IP_TOS, dscp<<2)
	}
	return unix.SetsockoptInt(fd, unix.SOL_IPV6, unix.IPV6_TCLASS, dscp<<2)
}

func v4of(a netip.Addr) (b [4]byte) {
	if a.Is4() {
		b = a.As4()
	}
	return b
}

// setOptions configures a socket before it is bound. The options let the socket bind to an
// address that does not exist yet, and make it receive ICMP errors.
func setOptions(fd int, v4, group bool) error {
	var errs []error
	level, recverr, freebind := unix.SOL_IP, unix.IP_RECVERR, unix.IP_FREEBIND
	discover, probe := unix.IP_MTU_DISCOVER, unix.IP_PMTUDISC_PROBE
	if !v4 {
		level, recverr, freebind = unix.SOL_IPV6, unix.IPV6_RECVERR, unix.IPV6_FREEBIND
		discover, probe = unix.IPV6_MTU_DISCOVER, unix.IPV6_PMTUDISC_PROBE
		errs = append(errs, unix.SetsockoptInt(fd, level, unix.IPV6_V6ONLY, 1))
	}
	errs = append(errs, unix.SetsockoptInt(fd, level, freebind, 1))
	if group {
		return errors.Join(append(errs, unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1))...)
	}
	errs = append(errs, unix.SetsockoptInt(fd, level, recverr, 1))
	// Disable IP fragmentation. The link layer discovers the path MTU, and larger
	// packets are split before they are encrypted.
	errs = append(errs, unix.SetsockoptInt(fd, level, discover, probe))
	// The priority is only a hint, so ignore errors.
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_PRIORITY, 6)
	return errors.Join(errs...)
}

// enlargeBuffers requests large socket buffers, and overrides the system limit if the process has permission to do so.
func enlargeBuffers(c *net.UDPConn) {
	_ = c.SetReadBuffer(socketBytes)
	_ = c.SetWriteBuffer(socketBytes)
	rc, err := c.SyscallConn()
	if err != nil {
		return
	}
	_ = rc.Control(func(fd uintptr) {
		_ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, socketBytes)
		_ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_SNDBUFFORCE, socketBytes)
	})
}

// interfaceOf finds the interface that has an address.
func interfaceOf(a netip.Addr) (*net.Interface, error) {
	if a.Zone() != "" {
		index, err := zoneIndex(a.Zone())
		if err != nil {
			return nil, err
		}
		return net.InterfaceByIndex(int(index))
	}
	ifs, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	for i := range ifs {
		addrs, err := ifs[i].Addrs()
		if err != nil {
			continue
		}
		for _, x := range addrs {
			if p, err := netip.ParsePrefix(x.String()); err == nil &&
				(p.Addr().Unmap() == a || a.IsLoopback() && p.Addr().IsLoopback()) {
				return &ifs[i], nil
			}
		}
	}
	return nil, fmt.Errorf("no interface has the address %s", a)
}

// setMulticastSender sets the interface and TTL for outgoing multicast packets. If the link has a loopback
// address, several nodes might be running on this machine. Only in that case does the function enable multicast
// loopback, which delivers the outgoing packets to local sockets too.
func setMulticastSender(s *socket) error {
	ifi, err := interfaceOf(s.cfg.Bind.Addr())
	if err != nil {
		return err
	}
	loop := s.cfg.Bind.Addr().IsLoopback()
	if s.cfg.Bind.Addr().Is4() {
		p := ipv4.NewPacketConn(s.conn)
		return errors.Join(p.SetMulticastInterface(ifi), p.SetMulticastTTL(s.cfg.TTL), p.SetMulticastLoopback(loop))
	}
	p := ipv6.NewPacketConn(s.conn)
	return errors.Join(p.SetMulticastInterface(ifi), p.SetMulticastHopLimit(s.cfg.TTL), p.SetMulticastLoopback(loop))
}

// setBroadcastSender allows a socket to send broadcasts. The kernel uses the interface
// that has the socket's address.
func setBroadcastSender(s *socket) error {
	rc, err := s.conn.SyscallConn()
	if err != nil {
		return err
	}
	var failed error
	err = rc.Control(func(fd uintptr) { failed = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_BROADCAST, 1) })
	return errors.Join(err, failed)
}

// groupJoinFunc returns a function that joins the socket to its multicast group. Joining again
// is not an error.
func groupJoinFunc(s *socket) func() error {
	group := &net.UDPAddr{IP: s.cfg.Group.Addr().AsSlice()}
	return func() error {
		ifi, err := interfaceOf(s.cfg.Bind.Addr())
		if err != nil {
			return err
		}
		if s.cfg.Group.Addr().Is4() {
			err = ipv4.NewPacketConn(s.conn).JoinGroup(ifi, group)
		} else {
			err = ipv6.NewPacketConn(s.conn).JoinGroup(ifi, group)
		}
		if errors.Is(err, unix.EADDRINUSE) {
			return nil
		}
		return err
	}
}

// isPendingICMPError reports whether err might have been caused by an earlier packet. The kernel reports an ICMP
// error on the next system call that uses the socket.
func isPendingICMPError(err error) bool {
	return errors.Is(err, unix.ECONNREFUSED) || errors.Is(err, unix.EHOSTUNREACH) || errors.Is(err, unix.ENETUNREACH) ||
		errors.Is(err, unix.EMSGSIZE) || errors.Is(err, unix.EPROTO) || errors.Is(err, unix.ENOPROTOOPT) || errors.Is(err, unix.EACCES)
}

// maxErrors limits how many queued errors are read at once.
const maxErrors = 64

// icmpError describes an error for a packet that this node sent. The error comes from an ICMP message or from the
// local kernel. If the field "size" is 0, the error is "port unreachable". Otherwise, the packet was too large,
// and the field holds the MTU.
type icmpError struct {
	dst  netip.Addr
	size int
	// isDoubtful is set if a "port unreachable" error says nothing about the peer; see [RefusalVerifier].
	isDoubtful bool
}

// drainErrors reads up to maxErrors entries from a socket's error queue, and reports
// whether there may be more. It skips all errors other than "port unreachable" and
// "message too long".
func (u *UDP) drainErrors(s *socket) (out []icmpError, more bool) {
	rc, err := s.conn.SyscallConn()
	if err != nil {
		return nil, false
	}
	_ = rc.Control(func(fd uintptr) {
		oob, data := make([]byte, 512), make([]byte, 64)
		for range maxErrors {
			quoted, n, _, to, err := unix.Recvmsg(int(fd), data, oob, unix.MSG_ERRQUEUE|unix.MSG_DONTWAIT)
			if err != nil {
				return
			}
			dst, ok := sockAddr(to)
			if size, told := parseError(oob[:n]); ok && told {
				out = append(out, icmpError{dst, size, size == 0 && !u.isCredible(s, dst, oob[:n], data[:quoted])})
			}
		}
		more = true
	})
	return out, more
}

func sockAddr(sa unix.Sockaddr) (netip.Addr, bool) {
	switch sa := sa.(type) {
	case *unix.SockaddrInet4:
		return netip.AddrFrom4(sa.Addr), true
	case *unix.SockaddrInet6:
		return netip.AddrFrom16(sa.Addr).Unmap(), true
	}
	return netip.Addr{}, false
}

// parseError decodes the control data of a queued error. It returns size 0 for "port
// unreachable" and the MTU for "message too long". The kernel's sock_extended_err
// starts with the errno and the origin, and its third word is the MTU.
func parseError(oob []byte) (size int, ok bool) {
	ms, err := unix.ParseSocketControlMessage(oob)
	if err != nil {
		return 0, false
	}
	for _, m := range ms {
		if !isExtendedError(m.Header) || len(m.Data) < 12 {
			continue
		}
		remote := m.Data[4] == unix.SO_EE_ORIGIN_ICMP || m.Data[4] == unix.SO_EE_ORIGIN_ICMP6
		switch unix.Errno(binary.NativeEndian.Uint32(m.Data)) {
		case unix.ECONNREFUSED:
			return 0, remote
		case unix.EMSGSIZE:
			size = int(min(binary.NativeEndian.Uint32(m.Data[8:]), maxSize))
			if size == 0 || !remote && m.Data[4] != unix.SO_EE_ORIGIN_LOCAL {
				return 0, false
			}
			return size, true
		}
	}
	return 0, false
}

// maxSize caps the MTU that the kernel reports when a packet was too large to send (EMSGSIZE).
const maxSize = 1 << 16
