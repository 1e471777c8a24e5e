// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A quickConn reads and writes a Unix socket by calls that do not wait, short ones
// without telling Go's scheduler: that wakes a thread of its own at the first call
// after a rest, which costs more than a short message does. Package net waits where
// the socket has nothing, or takes nothing. One goroutine may read while another
// writes.
type quickConn struct {
	raw     syscall.RawConn
	rd, wr  transfer
	patient bool // the writer waits for room
}

// short is how many bytes a short call moves at most. What was read last tells
// what the next call will find.
const short = 16 << 10

// A transfer is a call under way.
type transfer struct {
	buf   []byte
	n     int
	errno syscall.Errno
	long  bool
	call  func(fd uintptr) bool // made once
}

func newQuickConn(c net.Conn) (*quickConn, error) {
	u, ok := socketOf(c)
	if !ok {
		return nil, errors.New("ipc: not a unix socket")
	}
	raw, err := u.SyscallConn()
	if err != nil {
		return nil, fmt.Errorf("ipc: reach socket: %w", err)
	}
	q := &quickConn{raw: raw}
	q.rd.call, q.wr.call = q.tryRead, q.tryWrite
	return q, nil
}

// move makes one call for what is left of the buffer.
func (t *transfer) move(trap, fd, flags uintptr) {
	b := t.buf[t.n:]
	start, size := unsafe.Pointer(unsafe.SliceData(b)), uintptr(len(b)) //nolint:gosec // as the kernel has it
	for t.errno = unix.EINTR; t.errno == unix.EINTR; {
		var n uintptr
		if t.long {
			n, _, t.errno = unix.Syscall6(trap, fd, uintptr(start), size, flags, 0, 0)
		} else {
			n, _, t.errno = unix.RawSyscall6(trap, fd, uintptr(start), size, flags, 0, 0)
		}
		if t.errno == 0 {
			t.n += int(n)
		}
	}
}

func (q *quickConn) tryRead(fd uintptr) bool {
	q.rd.move(unix.SYS_RECVFROM, fd, unix.MSG_DONTWAIT)
	return q.rd.errno != unix.EAGAIN
}

func (q *quickConn) tryWrite(fd uintptr) bool {
	for q.wr.n < len(q.wr.buf) {
		if q.wr.move(unix.SYS_SENDTO, fd, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL); q.wr.errno != 0 {
			return !q.patient || q.wr.errno != unix.EAGAIN
		}
	}
	return true
}

// Read waits for data.
func (q *quickConn) Read(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	q.rd.buf, q.rd.n = b, 0
	err := q.raw.Read(q.rd.call)
	q.rd.buf, q.rd.long = nil, q.rd.n > short
	switch {
	case err != nil:
		return 0, err
	case q.rd.errno != 0:
		return 0, q.rd.errno
	case q.rd.n == 0:
		return 0, io.EOF
	}
	return q.rd.n, nil
}

// Write writes all of b.
func (q *quickConn) Write(b []byte) (int, error) { return q.write(b, true) }

// write writes b, or, where it is not to wait, what the socket takes of it.
func (q *quickConn) write(b []byte, wait bool) (int, error) {
	q.wr.buf, q.wr.n, q.wr.errno, q.wr.long, q.patient = b, 0, 0, len(b) > short, wait
	err := q.raw.Write(q.wr.call)
	q.wr.buf = nil
	if err == nil && q.wr.errno != 0 && q.wr.errno != unix.EAGAIN {
		err = q.wr.errno
	}
	return q.wr.n, err
}
