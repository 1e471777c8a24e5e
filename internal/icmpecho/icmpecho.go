// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package icmpecho

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"net/netip"
	"os"
	"time"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

// A Conn sends echo requests to one address.
type Conn struct {
	socket         *icmp.PacketConn
	to             net.Addr
	request, reply icmp.Type
	// payload identifies the replies. The ID cannot, because the kernel replaces it on a datagram socket.
	payload string
	seq     int
}

// Open opens an unprivileged datagram socket, or else a raw socket. If neither is permitted, the error wraps
// [os.ErrPermission].
func Open(addr netip.Addr) (*Conn, error) {
	c := &Conn{request: ipv4.ICMPTypeEcho, reply: ipv4.ICMPTypeEchoReply, payload: rand.Text()}
	datagram, raw, local := "udp4", "ip4:icmp", "0.0.0.0"
	if addr = addr.Unmap(); addr.Is6() {
		c.request, c.reply = ipv6.ICMPTypeEchoRequest, ipv6.ICMPTypeEchoReply
		datagram, raw, local = "udp6", "ip6:ipv6-icmp", "::"
	}
	var err error
	c.to = &net.UDPAddr{IP: addr.AsSlice(), Zone: addr.Zone()}
	if c.socket, err = icmp.ListenPacket(datagram, local); err != nil {
		c.to = &net.IPAddr{IP: addr.AsSlice(), Zone: addr.Zone()}
		c.socket, err = icmp.ListenPacket(raw, local)
	}
	if err != nil {
		return nil, fmt.Errorf("open a socket for echo requests: %w", err)
	}
	return c, nil
}

// Close closes the socket.
func (c *Conn) Close() { _ = c.socket.Close() }

// Echo sends one request, and reports whether a reply arrives before the timeout expires or ctx is done. A late reply
// to an earlier request counts too.
func (c *Conn) Echo(ctx context.Context, timeout time.Duration) (bool, error) {
	c.seq++
	m := icmp.Message{Type: c.request, Body: &icmp.Echo{ID: os.Getpid() & 0xffff, Seq: c.seq, Data: []byte(c.payload)}}
	packet, err := m.Marshal(nil)
	if err == nil {
		_, err = c.socket.WriteTo(packet, c.to)
	}
	if err == nil {
		err = c.socket.SetReadDeadline(time.Now().Add(timeout))
	}
	if err != nil {
		return false, fmt.Errorf("send an echo request: %w", err)
	}
	defer context.AfterFunc(ctx, func() { _ = c.socket.SetReadDeadline(time.Now()) })()
	buf := make([]byte, 1500)
	for {
		n, _, err := c.socket.ReadFrom(buf)
		if err != nil || c.isReply(buf[:n]) {
			return err == nil, nil
		}
	}
}

func (c *Conn) isReply(packet []byte) bool {
	m, err := icmp.ParseMessage(c.reply.Protocol(), packet)
	if err != nil || m.Type != c.reply {
		return false
	}
	echo, ok := m.Body.(*icmp.Echo)
	return ok && string(echo.Data) == c.payload
}
