// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	osexec "os/exec"
	"strconv"
	"syscall"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
)

// maxAnnounce limits how many times an address is announced.
const maxAnnounce = 100

// The announce method informs the network that the IP address has moved to this node. The first announcement is
// sent before the start action returns, so that traffic moves immediately. The announcement is then repeated,
// because it might be lost. A background process sends the repetitions if the arp_bg parameter is enabled.
func (c *Call) announce(ctx context.Context, a address, link netlink.Link) {
	attrs := link.Attrs()
	if a.arpCount == 0 || attrs.Flags&net.FlagLoopback != 0 || len(attrs.HardwareAddr) != macLen {
		return
	}
	if err := sendAnnouncement(attrs.Index, attrs.HardwareAddr, a.ip); err != nil {
		c.log("%v", err)
		return
	}
	if a.arpCount == 1 {
		return
	}
	if !a.arpInBackground {
		c.repeatAnnouncement(ctx, a, attrs.Index, attrs.HardwareAddr)
		return
	}
	self, err := os.Executable()
	if err != nil {
		c.log("cannot announce the address in the background: %v", err)
		return
	}
	// Do not use ctx, because the command must outlive this process.
	cmd := osexec.Command(self, "ocf", "IPaddr2", "announce") //nolint:noctx // the command outlives ctx
	cmd.Env = append(os.Environ(), "OCF_RESKEY_nic="+attrs.Name, "OCF_RESKEY_arp_count="+strconv.Itoa(a.arpCount), "QUORATE_EXECUTOR=")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		c.log("cannot announce the address in the background: %v", err)
		return
	}
	_ = cmd.Process.Release()
}

// addressAnnounce repeats the ARP or NDP announcements of an address. The start action runs this function in a
// background process.
func addressAnnounce(ctx context.Context, c *Call) agents.ExitCode {
	a, err := c.parseAddress()
	if err != nil {
		return c.fail(agents.NotConfigured, "%v", err)
	}
	link, _, err := a.findInterface()
	if err != nil {
		return c.fail(agents.GenericError, "%v", err)
	}
	c.repeatAnnouncement(ctx, a, link.Attrs().Index, link.Attrs().HardwareAddr)
	return agents.OK
}

// repeatAnnouncement sends further ARP or NDP announcements for as long as this node has the
// IP address. Announcing an address that has moved elsewhere would draw traffic away from its
// new node.
func (c *Call) repeatAnnouncement(ctx context.Context, a address, index int, mac net.HardwareAddr) {
	t := time.NewTicker(max(a.arpInterval, time.Millisecond))
	defer t.Stop()
	for range a.arpCount - 1 {
		select {
		case <-t.C:
		case <-ctx.Done():
			return
		}
		if found, err := a.findAssigned(); err != nil || len(found) == 0 {
			return
		}
		if err := sendAnnouncement(index, mac, a.ip); err != nil {
			c.log("%v", err)
			return
		}
	}
}

const macLen = 6

func sendAnnouncement(index int, mac net.HardwareAddr, ip netip.Addr) error {
	if ip.Is4() {
		return sendARP(index, mac, ip)
	}
	return sendNeighbourAdvertisement(index, mac, ip)
}

// These are the ARP operation codes. An address is announced with both, because some hosts
// update their cache only for requests and others only for replies.
const (
	arpRequest = 1
	arpReply   = 2
)

var etherBroadcast = [8]byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}

// arpPacket returns a gratuitous ARP packet, which is a request or reply for the sender's
// own address.
func arpPacket(op uint16, mac net.HardwareAddr, ip netip.Addr) []byte {
	p := make([]byte, 28)
	binary.BigEndian.PutUint16(p[0:], 1) // Ethernet
	binary.BigEndian.PutUint16(p[2:], unix.ETH_P_IP)
	p[4], p[5] = macLen, 4
	binary.BigEndian.PutUint16(p[6:], op)
	addr := ip.As4()
	copy(p[8:], mac)
	copy(p[14:], addr[:])
	if op == arpReply {
		copy(p[18:], mac)
	}
	copy(p[24:], addr[:])
	return p
}

const (
	// arpProbes is the number of ARP probes sent to detect a duplicate address, and
	// arpProbeTimeout is how long each waits for a reply.
	arpProbes       = 2
	arpProbeTimeout = time.Second
)

// findAddressOwner returns the hardware address of another machine that has the IPv4 address,
// or "" if no machine replies.
func findAddressOwner(ctx context.Context, link *netlink.LinkAttrs, ip netip.Addr) (string, error) {
	proto := binary.BigEndian.Uint16(binary.NativeEndian.AppendUint16(nil, unix.ETH_P_ARP))
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, int(proto))
	if err != nil {
		return "", err
	}
	defer func() { _ = unix.Close(fd) }()
	if err := unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: proto, Ifindex: link.Index}); err != nil {
		return "", err
	}
	probePacket := arpPacket(arpRequest, link.HardwareAddr, ip)
	clear(probePacket[14:18]) // an ARP probe has the sender address 0.0.0.0
	to := &unix.SockaddrLinklayer{Protocol: proto, Ifindex: link.Index, Halen: macLen, Addr: etherBroadcast}
	buf, want := make([]byte, 128), ip.As4()
	for range arpProbes {
		if err := unix.Sendto(fd, probePacket, 0, to); err != nil {
			return "", err
		}
		for until := time.Now().Add(arpProbeTimeout); ctx.Err() == nil && awaitReadable(fd, until); {
			n, _, err := unix.Recvfrom(fd, buf, unix.MSG_DONTWAIT)
			if err == nil && n >= len(probePacket) && bytes.Equal(buf[14:18], want[:]) && !bytes.Equal(buf[8:14], link.HardwareAddr) {
				return net.HardwareAddr(buf[8:14]).String(), nil
			}
		}
	}
	return "", ctx.Err()
}

// awaitReadable reports whether a file descriptor became readable before the deadline.
func awaitReadable(fd int, deadline time.Time) bool {
	for {
		left := time.Until(deadline).Milliseconds()
		if left <= 0 {
			return false // poll would treat a negative timeout as infinite
		}
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, int(left))
		if !errors.Is(err, unix.EINTR) {
			return err == nil && n > 0
		}
	}
}

func sendARP(index int, mac net.HardwareAddr, ip netip.Addr) error {
	proto := binary.BigEndian.Uint16(binary.NativeEndian.AppendUint16(nil, unix.ETH_P_ARP))
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, int(proto))
	if err != nil {
		return fmt.Errorf("announce %s: %w", ip, err)
	}
	defer func() { _ = unix.Close(fd) }()
	to := &unix.SockaddrLinklayer{Protocol: proto, Ifindex: index, Halen: macLen, Addr: etherBroadcast}
	for _, op := range []uint16{arpRequest, arpReply} {
		if err := unix.Sendto(fd, arpPacket(op, mac, ip), 0, to); err != nil {
			return fmt.Errorf("announce %s: %w", ip, err)
		}
	}
	return nil
}

// neighborAdvertisement returns an unsolicited neighbor advertisement that overrides cached
// entries. The kernel fills in the checksum.
func neighborAdvertisement(mac net.HardwareAddr, ip netip.Addr) []byte {
	p := make([]byte, 24, 32)
	p[0] = 136  // neighbor advertisement
	p[4] = 0x20 // override
	addr := ip.As16()
	copy(p[8:], addr[:])
	p = append(p, 2, 1) // option: target link-layer address, 8 bytes
	return append(p, mac...)
}

func sendNeighbourAdvertisement(index int, mac net.HardwareAddr, ip netip.Addr) error {
	fd, err := unix.Socket(unix.AF_INET6, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.IPPROTO_ICMPV6)
	if err != nil {
		return fmt.Errorf("announce %s: %w", ip, err)
	}
	defer func() { _ = unix.Close(fd) }()
	const hops = 255 // receivers drop packets with any other hop limit
	for _, set := range []func() error{
		func() error { return unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_HOPS, hops) },
		func() error { return unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_IF, index) },
		func() error {
			from := &unix.SockaddrInet6{Addr: ip.As16()}
			if ip.IsLinkLocalUnicast() {
				from.ZoneId = uint32(index)
			}
			return unix.Bind(fd, from)
		},
		func() error {
			all := &unix.SockaddrInet6{Addr: netip.MustParseAddr("ff02::1").As16(), ZoneId: uint32(index)}
			return unix.Sendto(fd, neighborAdvertisement(mac, ip), 0, all)
		},
	} {
		if err := set(); err != nil {
			return fmt.Errorf("announce %s: %w", ip, err)
		}
	}
	return nil
}
