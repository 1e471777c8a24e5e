// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package transport

import (
	"log/slog"
	"net/netip"
	"testing"
	"time"
)

type sink struct {
	got     chan string
	refused chan netip.Addr
	tooBig  chan int
}

func newSink() *sink {
	return &sink{got: make(chan string, 1000), refused: make(chan netip.Addr, 1000), tooBig: make(chan int, 1000)}
}

func (s *sink) Receive(batch []Packet) {
	for _, p := range batch {
		s.got <- string(p.Data)
	}
}

func (s *sink) Refused(_ int, dst netip.Addr) { s.refused <- dst }

func (s *sink) TooBig(_ int, _ netip.Addr, size int) {
	select {
	case s.tooBig <- size:
	default:
	}
}

func openAt(t *testing.T, h Handler, l LinkConfig) *UDP {
	t.Helper()
	u, err := Open([]LinkConfig{l}, h, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Skipf("no socket: %v", err)
	}
	t.Cleanup(func() { _ = u.Close() })
	return u
}

func recv[T any](t *testing.T, ch chan T) T {
	t.Helper()
	select {
	case v := <-ch:
		return v
	case <-time.After(5 * time.Second):
		t.Fatal("nothing was received")
		panic("unreachable")
	}
}

func TestUnicastBatchesArriveInOrder(t *testing.T) {
	for name, addrs := range map[string][2]string{
		"ipv4": {"127.0.0.41:15405", "127.0.0.42:15405"},
		"ipv6": {"[::1]:15405", "[::1]:15406"},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := newSink(), newSink()
			ua := openAt(t, a, LinkConfig{Bind: netip.MustParseAddrPort(addrs[0])})
			openAt(t, b, LinkConfig{Bind: netip.MustParseAddrPort(addrs[1])})
			var batch []Datagram
			for i := range 200 {
				batch = append(batch, Datagram{To: netip.MustParseAddrPort(addrs[1]), Data: []byte{byte(i)}})
			}
			ua.Send(batch)
			for i := range 200 {
				if got := recv(t, b.got); got != string([]byte{byte(i)}) {
					t.Fatalf("packet %d is %x", i, got)
				}
			}
			if s := ua.Stats(); s.TxPackets != 200 || s.TxBytes != 200 {
				t.Errorf("stats %+v", s)
			}
		})
	}
}

func TestSocketSurvivesPortUnreachableError(t *testing.T) {
	a, b := newSink(), newSink()
	ua := openAt(t, a, LinkConfig{Bind: netip.MustParseAddrPort("127.0.0.43:15405")})
	nobody := netip.MustParseAddrPort("127.0.0.44:15405")
	ua.Send([]Datagram{{To: nobody, Data: []byte("x")}})
	if got := recv(t, a.refused); got != nobody.Addr() {
		t.Errorf("refused by %s, want %s", got, nobody.Addr())
	}
	openAt(t, b, LinkConfig{Bind: netip.MustParseAddrPort("127.0.0.45:15405")})
	// Send packets alternately to a closed port and to an open port. The errors from the closed port must not
	// cause the loss of any packet for the open port.
	const rounds = 500
	for range rounds {
		ua.Send([]Datagram{{To: nobody, Data: []byte("x")}, {To: netip.MustParseAddrPort("127.0.0.45:15405"), Data: []byte("y")}})
	}
	for range rounds {
		if got := recv(t, b.got); got != "y" {
			t.Fatalf("got %q", got)
		}
	}
}

func TestMulticastPacketIsReceived(t *testing.T) {
	group := netip.MustParseAddrPort("239.192.77.7:15405")
	a, b := newSink(), newSink()
	ua := openAt(t, a, LinkConfig{Bind: netip.MustParseAddrPort("127.0.0.46:15405"), Group: group, TTL: 0})
	openAt(t, b, LinkConfig{Bind: netip.MustParseAddrPort("127.0.0.47:15405"), Group: group, TTL: 0})
	ua.Send([]Datagram{{Data: []byte("all")}})
	if got := recv(t, b.got); got != "all" {
		t.Errorf("got %q", got)
	}
}

func TestBroadcastPacketIsReceived(t *testing.T) {
	all := netip.MustParseAddrPort("255.255.255.255:15415")
	a, b := newSink(), newSink()
	ua := openAt(t, a, LinkConfig{Bind: netip.MustParseAddrPort("127.0.0.46:15415"), Group: all})
	openAt(t, b, LinkConfig{Bind: netip.MustParseAddrPort("127.0.0.47:15415"), Group: all})
	ua.Send([]Datagram{{Data: []byte("all")}})
	if got := recv(t, b.got); got != "all" {
		t.Errorf("got %q", got)
	}
}

func TestSocketOpensBeforeAddressExists(t *testing.T) {
	link := LinkConfig{Bind: netip.MustParseAddrPort("192.0.2.250:15405")}
	u, err := Open([]LinkConfig{link}, newSink(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	if err := u.Close(); err != nil {
		t.Error(err)
	}
}

// This test checks how many packets are combined into one message for segmentation offload. The packets must have
// the same length, except that the last packet may be shorter. The kernel's limits on size and count also apply.
func TestSegmentationOffloadCombinesPacketsOfEqualLength(t *testing.T) {
	packets := func(sizes ...int) (out [][]byte) {
		for _, n := range sizes {
			out = append(out, make([]byte, n))
		}
		return out
	}
	for _, tc := range []struct {
		packets [][]byte
		want    int
	}{
		{packets(10), 1},
		{packets(10, 10, 10), 3},
		{packets(10, 10, 4, 10), 3},
		{packets(10, 20), 1},
		{packets(40000, 40000), 1},
		{packets(make([]int, 70)...), maxSegments},
	} {
		if got := segmentCount(tc.packets); got != tc.want {
			t.Errorf("%d packets: segmentCount = %d, want %d", len(tc.packets), got, tc.want)
		}
	}
}

func TestPacketsOfManySizesArriveInOrder(t *testing.T) {
	a, b := newSink(), newSink()
	ua := openAt(t, a, LinkConfig{Bind: netip.MustParseAddrPort("127.0.0.48:15405")})
	to := netip.MustParseAddrPort("127.0.0.49:15405")
	openAt(t, b, LinkConfig{Bind: to})
	var batch []Datagram
	var want []string
	for i := range 300 {
		data := make([]byte, 1+i*37%1400)
		data[0] = byte(i)
		batch = append(batch, Datagram{To: to, Data: data})
		want = append(want, string(data))
	}
	for range 3 {
		ua.Send(batch)
	}
	for i := range 900 {
		if got := recv(t, b.got); got != want[i%300] {
			t.Fatalf("packet %d has %d bytes, want %d", i, len(got), len(want[i%300]))
		}
	}
}

func TestSendErrorsAreCountedPerPath(t *testing.T) {
	u := openAt(t, newSink(), LinkConfig{Link: 3, Bind: netip.MustParseAddrPort("127.0.0.50:15405")})
	large, forbidden := netip.MustParseAddrPort("127.0.0.51:15405"), netip.MustParseAddrPort("255.255.255.255:15405")
	u.Send([]Datagram{{Link: 3, To: large, Data: make([]byte, 1<<16-1)}})
	u.Send([]Datagram{{Link: 3, To: forbidden, Data: []byte("x")}})
	s := u.Stats()
	if f := s.Failed[Path{3, large}]; len(s.Failed) != 2 || f.TooBig != 1 || f.Lost != 0 {
		t.Errorf("too large: %+v of %v", f, s.Failed)
	}
	if f := s.Failed[Path{3, forbidden}]; f != (Failures{Lost: 1, Retried: sendRetries}) {
		t.Errorf("forbidden: %+v", f)
	}
}
