// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package transport

import (
	"encoding/binary"
	"net/netip"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The system calls in this file never block. When a socket is empty or full, package net waits
// for the socket to become ready.
//
// Short calls are made as raw system calls, which bypass Go's scheduler. On a ring with little
// traffic, the scheduler would otherwise wake another thread for each packet, which costs more
// than handling the packet. Calls that are expected to take long do notify the scheduler, so
// that other goroutines can run meanwhile.

// These limits determine which system calls are expected to take long. A call to sendmmsg is expected to take long if
// it sends more than maxShortSendPackets packets. A call to recvmmsg is expected to take long if the previous call
// returned more than maxShortReceiveBytes bytes.
const (
	maxShortSendPackets  = 8
	maxShortReceiveBytes = 16 << 10
)

// mmsg calls sendmmsg or recvmmsg.
func mmsg(trap, fd uintptr, hdrs []mmsghdr, long bool) (n int, errno unix.Errno) {
	first, count := unsafe.Pointer(&hdrs[0]), uintptr(len(hdrs)) //nolint:gosec // as the kernel has it
	for errno = unix.EINTR; errno == unix.EINTR; {
		var done uintptr
		if long {
			done, _, errno = unix.Syscall6(trap, fd, uintptr(first), count, unix.MSG_DONTWAIT, 0, 0)
		} else {
			done, _, errno = unix.RawSyscall6(trap, fd, uintptr(first), count, unix.MSG_DONTWAIT, 0, 0)
		}
		n = int(done)
	}
	if errno != 0 {
		n = 0
	}
	return n, errno
}

// An mmsghdr is the kernel's struct of that name.
type mmsghdr struct {
	hdr unix.Msghdr
	n   uint32 // bytes sent or received
}

// sockaddr is a socket address in the kernel's format.
type sockaddr [unix.SizeofSockaddrInet6]byte

// A message is one entry of a sendmmsg call. It holds one or more consecutive packets for the same destination.
// Each packet is in a separate buffer.
type message struct {
	to    *sockaddr
	size  uint32 // length of the destination address
	parts [][]byte
	// segment is the size of the packets into which the kernel should split the
	// message, or 0 for a single packet.
	segment int
}

// A sender sends several messages with one system call. It is not safe for concurrent
// use.
type sender struct {
	raw   syscall.RawConn
	hdrs  []mmsghdr
	iovs  []unix.Iovec
	ctl   []byte
	n     int
	errno unix.Errno
	wait  bool                  // block while the socket is full
	call  func(fd uintptr) bool // s.try, stored to avoid an allocation per call
}

func newSender(raw syscall.RawConn) *sender {
	s := &sender{raw: raw}
	s.call = s.try
	return s
}

func (s *sender) try(fd uintptr) bool {
	s.n, s.errno = mmsg(unix.SYS_SENDMMSG, fd, s.hdrs, len(s.iovs) > maxShortSendPackets)
	return !s.wait || s.errno != unix.EAGAIN
}

// send transmits messages and returns how many were sent before the first failure. The boolean parameter is true if the
// call should block while the socket is full. Otherwise a full socket causes the error EAGAIN.
func (s *sender) send(ms []message, wait bool) (int, error) {
	s.wait = wait
	parts := 0
	for i := range ms {
		parts += len(ms[i].parts)
	}
	// Size these slices first, because the loop below takes pointers into them.
	s.hdrs, s.iovs = resize(s.hdrs, len(ms)), resize(s.iovs, parts)
	s.ctl = resize(s.ctl, len(ms)*segmentSpace)
	iovs, ctl := s.iovs, s.ctl
	for i := range ms {
		m, h := &ms[i], &s.hdrs[i]
		*h = mmsghdr{}
		for j, p := range m.parts {
			iovs[j].Base = unsafe.SliceData(p)
			iovs[j].SetLen(len(p))
		}
		h.hdr.Iov = &iovs[0]
		h.hdr.SetIovlen(len(m.parts))
		h.hdr.Name, h.hdr.Namelen = &m.to[0], m.size
		if m.segment != 0 {
			putSegment(ctl, m.segment)
			h.hdr.Control = &ctl[0]
			h.hdr.SetControllen(segmentSpace)
		}
		iovs, ctl = iovs[len(m.parts):], ctl[segmentSpace:]
	}
	err := s.raw.Write(s.call)
	clear(s.iovs) // let the garbage collector free the packets
	if err == nil && s.errno != 0 {
		err = s.errno
	}
	return s.n, err
}

func resize[T any](s []T, n int) []T {
	if n <= cap(s) {
		return s[:n]
	}
	return make([]T, n, 2*n)
}

// A receiver receives several messages with one system call. It is not safe for
// concurrent use.
type receiver struct {
	raw   syscall.RawConn
	hdrs  []mmsghdr
	iovs  []unix.Iovec
	names []sockaddr
	ctl   []byte
	data  [][]byte
	n     int
	errno unix.Errno
	long  bool                  // the last call returned more than maxShortReceiveBytes
	call  func(fd uintptr) bool // r.try, stored to avoid an allocation per call
}

// newReceiver allocates buffers for count messages of up to size bytes.
func newReceiver(raw syscall.RawConn, count, size int) *receiver {
	r := &receiver{
		raw: raw, hdrs: make([]mmsghdr, count), iovs: make([]unix.Iovec, count), names: make([]sockaddr, count),
		ctl: make([]byte, count*controlSize), data: make([][]byte, count),
	}
	for i := range r.hdrs {
		r.data[i] = make([]byte, size)
		r.iovs[i].Base = &r.data[i][0]
		r.iovs[i].SetLen(size)
		h := &r.hdrs[i].hdr
		h.Iov, h.Name, h.Control = &r.iovs[i], &r.names[i][0], &r.ctl[i*controlSize]
		h.SetIovlen(1)
	}
	r.call = r.try
	return r
}

func (r *receiver) try(fd uintptr) bool {
	for i := range r.hdrs {
		r.hdrs[i].hdr.Namelen = unix.SizeofSockaddrInet6
		r.hdrs[i].hdr.SetControllen(controlSize)
	}
	r.n, r.errno = mmsg(unix.SYS_RECVMMSG, fd, r.hdrs, r.long)
	return r.errno != unix.EAGAIN
}

// receive waits for messages and returns their number.
func (r *receiver) receive() (int, error) {
	if err := r.raw.Read(r.call); err != nil {
		return 0, err
	}
	if r.errno != 0 {
		return 0, r.errno
	}
	sum := 0
	for _, h := range r.hdrs[:r.n] {
		sum += int(h.n)
	}
	r.long = sum > maxShortReceiveBytes
	return r.n, nil
}

// message returns the data, control data and source of the i-th message. They are valid
// until the next call to receive.
func (r *receiver) message(i int) (data, control []byte, src netip.AddrPort) {
	h := &r.hdrs[i]
	return r.data[i][:h.n], r.ctl[i*controlSize:][:h.hdr.Controllen], r.names[i].addrPort()
}

// addrPort returns the address without its zone. A socket address starts with the
// family in host byte order, followed by the port and address in network byte order.
func (n *sockaddr) addrPort() netip.AddrPort {
	port := binary.BigEndian.Uint16(n[2:])
	switch binary.NativeEndian.Uint16(n[:]) {
	case unix.AF_INET:
		return netip.AddrPortFrom(netip.AddrFrom4([4]byte(n[4:8])), port)
	case unix.AF_INET6:
		return netip.AddrPortFrom(netip.AddrFrom16([16]byte(n[8:24])).Unmap(), port)
	}
	return netip.AddrPort{}
}

// sockaddrOf returns the socket address of a destination and its size.
func sockaddrOf(to netip.AddrPort) (*sockaddr, uint32) {
	n := &sockaddr{}
	binary.BigEndian.PutUint16(n[2:], to.Port())
	if to.Addr().Is4() {
		binary.NativeEndian.PutUint16(n[:], unix.AF_INET)
		a := to.Addr().As4()
		copy(n[4:], a[:])
		return n, unix.SizeofSockaddrInet4
	}
	binary.NativeEndian.PutUint16(n[:], unix.AF_INET6)
	a := to.Addr().As16()
	copy(n[8:], a[:])
	if index, err := zoneIndex(to.Addr().Zone()); err == nil {
		binary.NativeEndian.PutUint32(n[24:], index)
	}
	return n, unix.SizeofSockaddrInet6
}
