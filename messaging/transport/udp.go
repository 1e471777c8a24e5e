// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package transport

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Sizes of buffers and batches.
const (
	batchSize   = 64      // messages per send call
	readSize    = 16      // messages per receive call; each may hold many packets
	bufferSize  = 1 << 16 // bytes per received message
	socketBytes = 8 << 20 // socket buffer size per direction
	// sendTimeout limits how long a full socket may block the sender.
	sendTimeout = 200 * time.Millisecond
	// sendRetries limits how often a send is retried after an ICMP error. A retry is needed because the kernel can
	// return an earlier packet's ICMP error for the current send.
	sendRetries = 4
	// rejoinEvery is the interval at which multicast groups are rejoined, in case their
	// interface was deleted and recreated.
	rejoinEvery = time.Second
)

// LinkConfig holds the socket settings for one of this node's network links.
type LinkConfig struct {
	Link int
	Bind netip.AddrPort
	// Group, if valid, is the multicast group or broadcast address for packets to all
	// nodes.
	Group netip.AddrPort
	TTL   int
	// DSCP is the differentiated services code point of outgoing packets.
	DSCP int
}

// UDP implements [Wire] with UDP sockets.
type UDP struct {
	log     *slog.Logger
	handler Handler
	socks   []*socket
	byLink  map[int]*socket // for sending
	closed  chan struct{}
	wg      sync.WaitGroup
	stats   struct{ txPackets, txBytes, txErrors, rxPackets, rxBytes, rxErrors atomic.Uint64 }
	failed  failureCounts

	inherited inheritedSockets // empty once Open has returned
}

type socket struct {
	cfg      LinkConfig
	group    bool // the socket receives multicast or broadcast
	kept     bool // systemd holds a copy of the socket
	conn     *net.UDPConn
	raw      syscall.RawConn
	sender   *sender
	out      []message
	runs     []packetRun
	runIndex map[netip.AddrPort]int
	// lastRun is the index of the packetRun to which the previous datagram was added.
	lastRun int
	segment bool // use segmentation offload
	addrs   map[netip.AddrPort]socketName
	rejoin  func() error
	closed  chan struct{}
	// drainMu is held while a goroutine drains the socket's error queue. Senders wait for this mutex, because sends
	// keep failing until the queue is empty. Each time an error is read from the queue, the kernel makes the next
	// queued error the socket's pending error. A pending error makes the next send fail, even if that send goes to a
	// different destination.
	drainMu sync.Mutex
}

func (s *socket) close() error {
	close(s.closed)
	return s.conn.Close()
}

// Open binds the sockets of all links and begins to receive.
func Open(links []LinkConfig, handler Handler, log *slog.Logger) (*UDP, error) {
	u := &UDP{log: log, handler: handler, byLink: map[int]*socket{}, closed: make(chan struct{}), inherited: inherit()}
	if err := u.Stage(links); err != nil {
		return nil, errors.Join(err, u.inherited.release(), u.Close())
	}
	if err := u.inherited.release(); err != nil {
		log.Warn("cannot close the ports of the previous configuration", "error", err)
	}
	u.Switch(links)
	return u, nil
}

// openLink binds the sockets of one link. The sending socket is first in the result.
func (u *UDP) openLink(l LinkConfig) ([]*socket, error) {
	s, err := u.listen(l, l.Bind, false)
	if err != nil {
		return nil, fmt.Errorf("transport: bind link %d to %s: %w", l.Link, l.Bind, err)
	}
	if !l.Group.IsValid() {
		return []*socket{s}, nil
	}
	reach := setMulticastSender
	if !l.Group.Addr().IsMulticast() {
		reach = setBroadcastSender
	}
	if err := reach(s); err != nil {
		return nil, errors.Join(fmt.Errorf("transport: cannot set up link %d to send to group %s: %w", l.Link, l.Group, err), s.close())
	}
	g, err := u.listen(l, l.Group, true)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("transport: bind link %d to group %s: %w", l.Link, l.Group, err), s.close())
	}
	if !l.Group.Addr().IsMulticast() {
		return []*socket{s, g}, nil
	}
	g.rejoin = groupJoinFunc(g)
	if err := g.rejoin(); err != nil {
		u.log.Warn("cannot join the multicast group; retrying later",
			"link", l.Link, "group", l.Group.Addr().String(), "error", err)
	}
	return []*socket{s, g}, nil
}

func (u *UDP) listen(l LinkConfig, at netip.AddrPort, group bool) (*socket, error) {
	var pc net.PacketConn
	var err error
	kept := u.inherited.take(at)
	if kept != nil {
		pc, err = reuseUDP(kept, at, l.DSCP)
	} else {
		pc, err = bindUDP(at, group, l.DSCP)
	}
	if err != nil {
		return nil, err
	}
	conn, ok := pc.(*net.UDPConn)
	if !ok {
		return nil, errors.New("not a UDP socket")
	}
	raw, err := conn.SyscallConn()
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	enlargeBuffers(conn)
	s := &socket{
		cfg: l, group: group, kept: kept != nil,
		conn: conn, raw: raw, sender: newSender(raw), segment: !group && canSegment(conn),
		addrs: map[netip.AddrPort]socketName{}, runIndex: map[netip.AddrPort]int{}, closed: make(chan struct{}),
	}
	return s, nil
}

// A packetRun holds the packets that one call of Send transmits to the same destination.
type packetRun struct {
	to      netip.AddrPort
	packets [][]byte
	last    int // position in the batch of the last datagram for this destination
}

// Send transmits datagrams on a best-effort basis. Datagrams to the same destination stay in order and are sent
// together, so that the kernel can process them as one unit.
//
// The last datagram of the batch might be a token, and a token must not overtake the data packets. Send therefore
// transmits to the destination of the last datagram after all other destinations.
func (u *UDP) Send(batch []Datagram) {
	for i, d := range batch {
		s := u.byLink[d.Link]
		if s == nil {
			continue
		}
		t := s.runFor(d.To)
		t.packets = append(t.packets, d.Data)
		t.last = i
	}
	for _, s := range u.byLink {
		if len(s.runs) > 0 {
			s.buildMessages()
			u.flush(s)
		}
	}
}

// runFor returns the list of packets for a destination, and creates it if needed.
func (s *socket) runFor(to netip.AddrPort) *packetRun {
	// The previous call returned the entry at index s.lastRun, so try the next entry first. This guess usually
	// saves a map lookup, because packets for all nodes always list the destinations in the same order.
	s.lastRun++
	if s.lastRun >= len(s.runs) {
		s.lastRun = 0
	}
	if s.lastRun < len(s.runs) && s.runs[s.lastRun].to == to {
		return &s.runs[s.lastRun]
	}
	n, ok := s.runIndex[to]
	if !ok {
		n = len(s.runs)
		s.runIndex[to] = n
		if n < cap(s.runs) {
			s.runs = s.runs[:n+1]
			s.runs[n].to, s.runs[n].packets = to, s.runs[n].packets[:0]
		} else {
			s.runs = append(s.runs, packetRun{to: to})
		}
	}
	s.lastRun = n
	return &s.runs[n]
}

// buildMessages converts the runs of packets into messages for sendmmsg.
func (s *socket) buildMessages() {
	slices.SortFunc(s.runs, func(a, b packetRun) int { return a.last - b.last })
	for _, t := range s.runs {
		addr := s.addr(t.to)
		for packets := t.packets; len(packets) > 0; {
			n := 1
			if s.segment {
				n = segmentCount(packets)
			}
			m := message{to: addr.name, size: addr.size, parts: packets[:n:n]}
			if n > 1 {
				m.segment = len(packets[0])
			}
			s.out = append(s.out, m)
			packets = packets[n:]
		}
	}
	clear(s.runIndex)
}

// These are the kernel's limits for one message that uses UDP segmentation offload.
const (
	maxSegments       = 60
	maxSegmentedBytes = 60000
)

// segmentCount returns how many leading packets can be sent as one segmented message. They
// must have the same length, except that the last may be shorter.
func segmentCount(packets [][]byte) int {
	size, sum := len(packets[0]), 0
	for i, c := range packets {
		sum += len(c)
		if i == maxSegments || sum > maxSegmentedBytes || len(c) > size {
			return max(i, 1)
		}
		if len(c) < size {
			return i + 1
		}
	}
	return len(packets)
}

// maxAddrs limits the size of a socket's address cache.
const maxAddrs = 1024

// A socketName is an address in the kernel's format, with its length.
type socketName struct {
	name *sockaddr
	size uint32
}

func (s *socket) addr(to netip.AddrPort) socketName {
	if !to.IsValid() {
		to = s.cfg.Group
	}
	a, ok := s.addrs[to]
	if !ok {
		if len(s.addrs) >= maxAddrs {
			clear(s.addrs)
		}
		// A link-local peer is reached through the interface to which the socket is bound.
		zone := cmp.Or(to.Addr().Zone(), s.cfg.Bind.Addr().Zone())
		a.name, a.size = sockaddrOf(netip.AddrPortFrom(to.Addr().WithZone(zone), to.Port()))
		s.addrs[to] = a
	}
	return a
}

func (u *UDP) flush(s *socket) {
	rest, retries := s.out, 0
	full := false
	wasSplit, tooBig := false, false
	for len(rest) > 0 {
		n, err := s.sender.send(rest[:min(len(rest), batchSize)], full)
		if !full && errors.Is(err, unix.EAGAIN) {
			full = true
			_ = s.conn.SetWriteDeadline(time.Now().Add(sendTimeout))
			continue
		}
		if n > 0 {
			u.countSent(rest[:n])
			rest = rest[n:]
		}
		if err == nil || len(rest) == 0 {
			continue
		}
		u.stats.txErrors.Add(1)
		if len(rest[0].parts) > 1 && isSegmentationError(err) {
			u.log.Debug("segmentation offload failed; sending packets one by one", "link", s.cfg.Link, "error", err)
			wasSplit = true
			rest = splitMessages(rest)
			continue
		}
		large := errors.Is(err, unix.EMSGSIZE)
		tooBig = tooBig || large
		// The kernel may be reporting an ICMP error for an earlier packet instead of a problem with
		// the current packet. Retry the current packet a limited number of times.
		retries++
		if retries > sendRetries || large && retries > 1 || !isPendingICMPError(err) {
			u.failed.count(s.cfg.Link, rest[0].to, func(f *Failures) {
				if large {
					f.TooBig++
				} else {
					f.Lost++
				}
			})
			retries = 0
			rest = rest[1:]
		} else {
			u.failed.count(s.cfg.Link, rest[0].to, func(f *Failures) { f.Retried++ })
			s.awaitErrorDrain()
		}
	}
	if full {
		_ = s.conn.SetWriteDeadline(time.Time{})
	}
	switch {
	case tooBig:
		// When a packet is too big, the kernel also adds an entry to the socket's error queue, and the entry uses
		// up receive buffer space. The kernel does not wake the receiving goroutine for such an entry. Wake the
		// goroutine by setting a read deadline in the past, so that it drains the error queue.
		_ = s.conn.SetReadDeadline(longAgo)
	case wasSplit:
		// The error was not caused by the packet size, so the network device does not support segmentation offload.
		s.segment = false
	}
	clear(s.out)
	s.out = s.out[:0]
	for i := range s.runs {
		clear(s.runs[i].packets)
	}
	s.runs = s.runs[:0]
}

func (u *UDP) countSent(ms []message) {
	for _, m := range ms {
		u.stats.txPackets.Add(uint64(len(m.parts)))
		for _, b := range m.parts {
			u.stats.txBytes.Add(uint64(len(b)))
		}
	}
}

// splitMessages splits segmented messages into single packets.
func splitMessages(ms []message) []message {
	var out []message
	for _, m := range ms {
		for i := range m.parts {
			out = append(out, message{to: m.to, size: m.size, parts: m.parts[i : i+1]})
		}
	}
	return out
}

// receive reads batches of packets until the wire is closed.
func (u *UDP) receive(s *socket) {
	defer u.wg.Done()
	r := newReceiver(s.raw, readSize, bufferSize)
	packets := make([]Packet, 0, batchSize)
	for {
		n, err := r.receive()
		if err != nil {
			if !u.receiveFailed(s, err) {
				return
			}
			continue
		}
		packets = packets[:0]
		for i := range n {
			data, control, src := r.message(i)
			u.stats.rxBytes.Add(uint64(len(data)))
			size := segmentSize(control, len(data))
			for {
				part := data[:min(size, len(data))]
				data = data[len(part):]
				packets = append(packets, Packet{Link: s.cfg.Link, Group: s.group, Src: src, Data: part})
				if len(data) == 0 {
					break
				}
			}
		}
		u.stats.rxPackets.Add(uint64(len(packets)))
		u.handler.Receive(packets)
	}
}

// receiveFailed handles a receive error and reports whether to keep reading.
func (u *UDP) receiveFailed(s *socket, err error) bool {
	select {
	case <-s.closed:
		return false
	default:
	}
	if errors.Is(err, net.ErrClosed) {
		return false
	}
	woken := errors.Is(err, os.ErrDeadlineExceeded)
	if woken {
		_ = s.conn.SetReadDeadline(time.Time{}) // clear the deadline before draining, so that no wakeup is lost
	} else {
		u.stats.rxErrors.Add(1)
	}
	if !u.reportErrors(s) && !woken && !isPendingICMPError(err) {
		u.log.Warn("cannot receive packets on a link", "link", s.cfg.Link, "error", err)
		select { // avoid spinning on a persistent error
		case <-s.closed:
			return false
		case <-time.After(sendTimeout):
		}
	}
	return true
}

// longAgo is a deadline in the past.
var longAgo = time.Unix(1, 0)

// reportErrors passes each distinct error in the socket's error queue to the
// handler, and reports whether there were any errors.
func (u *UDP) reportErrors(s *socket) (found bool) {
	said := u.drainDistinctErrors(s)
	for _, a := range said {
		switch verifier, verifies := u.handler.(RefusalVerifier); {
		case a.size != 0:
			u.handler.TooBig(s.cfg.Link, a.dst, a.size)
		case verifies && a.isDoubtful:
			verifier.Rejected(s.cfg.Link, a.dst)
		default:
			u.handler.Refused(s.cfg.Link, a.dst)
		}
	}
	return len(said) > 0
}

// awaitErrorDrain waits until no goroutine is draining the socket's error queue.
func (s *socket) awaitErrorDrain() {
	s.drainMu.Lock()
	defer s.drainMu.Unlock()
}

// drainDistinctErrors drains the error queue and returns the distinct errors.
func (u *UDP) drainDistinctErrors(s *socket) (said []icmpError) {
	s.drainMu.Lock()
	defer s.drainMu.Unlock()
	known := map[icmpError]bool{}
	for range maxDrains {
		as, more := u.drainErrors(s)
		for _, a := range as {
			if !known[a] {
				known[a] = true
				said = append(said, a)
			}
		}
		if !more {
			break
		}
	}
	return said
}

// maxDrains limits how many batches of errors are read from the error queue in a row.
const maxDrains = 64

func (u *UDP) keepJoined(s *socket) {
	defer u.wg.Done()
	t := time.NewTicker(rejoinEvery)
	defer t.Stop()
	failing := false
	for {
		select {
		case <-s.closed:
			return
		case <-t.C:
		}
		err := s.rejoin()
		if (err != nil) != failing {
			failing = err != nil
			u.log.Warn("multicast membership changed", "link", s.cfg.Link, "joined", !failing, "error", err)
		}
	}
}

// Stats returns the packet counters.
func (u *UDP) Stats() Stats {
	return Stats{
		TxPackets: u.stats.txPackets.Load(), TxBytes: u.stats.txBytes.Load(), TxErrors: u.stats.txErrors.Load(),
		RxPackets: u.stats.rxPackets.Load(), RxBytes: u.stats.rxBytes.Load(), RxErrors: u.stats.rxErrors.Load(),
		Failed: u.failed.get(),
	}
}

// Close stops receiving and waits for the readers.
func (u *UDP) Close() error {
	select {
	case <-u.closed:
		return nil
	default:
	}
	close(u.closed)
	var errs []error
	for _, s := range u.socks {
		errs = append(errs, s.close())
	}
	u.wg.Wait()
	return errors.Join(errs...)
}
