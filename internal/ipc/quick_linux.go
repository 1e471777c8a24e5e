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

// A quickConn reads and writes a Unix socket with non-blocking system calls. One goroutine
// may read while another writes.
//
// Short transfers use raw system calls, which bypass the Go scheduler. An ordinary system
// call after an idle period would wake the sysmon thread, and that costs more than sending
// a short message. If the socket is not ready, the runtime's poller waits for it.
type quickConn struct {
	raw      syscall.RawConn
	rd, wr   transfer
	blocking bool // the current write waits until the socket has room
}

// The constant "short" is the size limit in bytes for a transfer that uses a raw system call. The size of a read is not
// known in advance, so a read uses a raw system call if the previous read was within the limit.
const short = 16 << 10

// A transfer is a read or write in progress.
type transfer struct {
	buf   []byte
	n     int
	errno syscall.Errno
	long  bool
	call  func(fd uintptr) bool // stored once to avoid allocating a closure per call
}

func newQuickConn(c net.Conn) (*quickConn, error) {
	u, ok := socketOf(c)
	if !ok {
		return nil, errors.New("ipc: not a unix socket")
	}
	raw, err := u.SyscallConn()
	if err != nil {
		return nil, fmt.Errorf("ipc: access the raw socket: %w", err)
	}
	q := &quickConn{raw: raw}
	q.rd.call, q.wr.call = q.tryRead, q.tryWrite
	return q, nil
}

// The move method reads or writes as much of the remaining buffer as possible in one system call.
func (t *transfer) move(trap, fd, flags uintptr) {
	b := t.buf[t.n:]
	start, size := unsafe.Pointer(unsafe.SliceData(b)), uintptr(len(b)) //nolint:gosec // the system call takes a pointer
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
		q.wr.move(unix.SYS_SENDTO, fd, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL)
		if q.wr.errno != 0 {
			return !q.blocking || q.wr.errno != unix.EAGAIN
		}
	}
	return true
}

// Read blocks until data is available.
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

// write writes b. If wait is false, it writes only as much as the socket accepts without
// blocking.
func (q *quickConn) write(b []byte, wait bool) (int, error) {
	q.wr.buf, q.wr.n, q.wr.errno, q.wr.long, q.blocking = b, 0, 0, len(b) > short, wait
	err := q.raw.Write(q.wr.call)
	q.wr.buf = nil
	if err == nil && q.wr.errno != 0 && q.wr.errno != unix.EAGAIN {
		err = q.wr.errno
	}
	return q.wr.n, err
}
