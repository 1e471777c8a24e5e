// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

// answerQuery acts as an in-memory name server for one query. Every name has the addresses 192.0.2.7 and 2001:db8::7.
func answerQuery(conn net.Conn, delayOfIPv4 time.Duration) {
	defer conn.Close()
	var size uint16
	if binary.Read(conn, binary.BigEndian, &size) != nil {
		return
	}
	query := make([]byte, size)
	var m dnsmessage.Message
	if _, err := io.ReadFull(conn, query); err != nil || m.Unpack(query) != nil {
		return
	}
	q := m.Questions[0]
	var body dnsmessage.ResourceBody = &dnsmessage.AAAAResource{AAAA: [16]byte(net.ParseIP("2001:db8::7"))}
	if q.Type == dnsmessage.TypeA {
		time.Sleep(delayOfIPv4)
		body = &dnsmessage.AResource{A: [4]byte{192, 0, 2, 7}}
	}
	m.Response, m.RecursionAvailable, m.Additionals = true, true, nil
	m.Answers = []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: q.Name, Type: q.Type, Class: q.Class}, Body: body}}
	reply, _ := m.Pack()
	conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(reply))), reply...))
}

// A remote node has an IPv4 and an IPv6 address, but accepts connections only through IPv4. The name service then takes
// half a second for the IPv4 address, while it still answers at once for the other one. The check must still succeed.
func TestCheckKeepsWorkingAddressIfItsLookupIsSlow(t *testing.T) {
	m := newMachine(t)
	var delay atomic.Int64
	names := &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		ours, theirs := net.Pipe()
		go answerQuery(theirs, time.Duration(delay.Load()))
		return ours, nil
	}}
	d := Dialer{
		Files: filesWith(t, secret), Resolver: &Resolver{Dir: t.TempDir(), Lookup: names.LookupHost},
		Connect: func(ctx context.Context, address string) (net.Conn, error) {
			if address != "192.0.2.7:3121" {
				return nil, syscall.ECONNREFUSED
			}
			return new(net.Dialer).DialContext(ctx, "tcp", m.address)
		},
	}
	to := m.from("node1")
	to.Address = "far.example.:3121"
	wantAnswer(t, d, to, Claim, nil)
	wantAnswer(t, d, to, Check, nil)

	delay.Store(int64(500 * time.Millisecond))
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	if err := d.Ask(ctx, to, Check); err != nil {
		t.Errorf("the check of a healthy remote node failed: %v", err)
	}
}
