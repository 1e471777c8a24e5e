// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/testkit"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/qdevice"
	"github.com/quorate/quorate/messaging/qdevice/heuristics"
	"github.com/quorate/quorate/messaging/qnet"
)

// answerWithLoopback acts as an in-memory name server for one query for an IPv4 address.
func answerWithLoopback(conn net.Conn) {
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
	m.Response, m.RecursionAvailable, m.Additionals = true, true, nil
	m.Answers = []dnsmessage.Resource{{
		Header: dnsmessage.ResourceHeader{Name: q.Name, Type: q.Type, Class: q.Class}, Body: &dnsmessage.AResource{A: [4]byte{127, 0, 0, 1}},
	}}
	reply, _ := m.Pack()
	conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(reply))), reply...))
}

// The connection to the arbitration server breaks during an outage of the name service. The server is still reachable
// at its address, so the client must connect again.
func TestClientReconnectsWhileNameServiceIsDown(t *testing.T) {
	testkit.InOwnProcess(t, func(t *testing.T) {
		var isDown atomic.Bool
		net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
			if isDown.Load() {
				return nil, io.ErrClosedPipe
			}
			ours, theirs := net.Pipe()
			go answerWithLoopback(theirs)
			return ours, nil
		}}
		lis, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
		if err != nil {
			t.Fatal(err)
		}
		defer lis.Close()
		c, err := New(Config{
			Core: qdevice.Config{TLS: qnet.TLSUnsupported, Connect: 8 * time.Second, Heartbeat: time.Second},
			Addr: fmt.Sprintf("arbiter.example.:%d", lis.Addr().(*net.TCPAddr).Port), Network: "tcp4", Timeout: 10 * time.Second,
			Checks: &heuristics.Runner{}, Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler),
		})
		if err != nil {
			t.Fatal(err)
		}
		go c.Run(t.Context(), func(context.Context, messaging.RingID, bool) error { return nil })
		for _, when := range []string{"at its start", "after a disconnection", "while the name service is down"} {
			_ = lis.SetDeadline(time.Now().Add(5 * qdevice.Reconnect))
			conn, err := lis.Accept()
			if err != nil {
				t.Fatalf("the client does not connect %s", when)
			}
			isDown.Store(when == "after a disconnection")
			conn.Close()
		}
	})
}
