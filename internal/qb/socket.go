// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qb

import (
	"cmp"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A descriptor is a file whose number can be used safely while another goroutine may close it.
type descriptor struct {
	*os.File
	raw syscall.RawConn
}

// control runs f with the file's number, unless the file has been closed.
func (d descriptor) control(f func(fd int) error) (err error) {
	closed := d.raw.Control(func(fd uintptr) { err = f(int(fd)) })
	return cmp.Or(closed, err)
}

// await repeats try until it reports success. In between, it waits until the file has news for a reader.
func (d descriptor) await(try func() bool) error {
	return d.raw.Read(func(uintptr) bool { return try() })
}

// A stream is the server's side of a connection's socket after the handshake.
//
// The Go runtime wakes a thread for each byte that arrives on a [net.Conn], even if no goroutine is reading. A stream
// therefore hides its socket from the runtime, which watches two epoll instances instead. That lets [stream.pause]
// ignore the socket and still leave the processor to other goroutines.
type stream struct {
	socket   descriptor
	timer    descriptor
	readable descriptor // an epoll instance for the timer, and for the socket's input except during a pause
	writable descriptor // an epoll instance for the socket's output
}

// newStream duplicates a socket. The caller must close the original before it uses the stream.
func newStream(socket *net.UnixConn) (*stream, error) {
	raw, err := socket.SyscallConn()
	if err != nil {
		return nil, err
	}
	s := &stream{}
	// The runtime watches a file only if it is non-blocking at the time of os.NewFile.
	open := func(d *descriptor, isWatched bool, create func() (int, error)) {
		var fd int
		if err == nil {
			fd, err = create()
		}
		if err == nil {
			before := unix.SetNonblock(fd, isWatched)
			d.File = os.NewFile(uintptr(fd), "qb")
			d.raw, err = d.SyscallConn()
			err = cmp.Or(before, err, unix.SetNonblock(fd, true))
		}
	}
	open(&s.socket, false, func() (duplicate int, err error) {
		err = descriptor{raw: raw}.control(func(fd int) (err error) {
			duplicate, err = unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 0)
			return err
		})
		return duplicate, err
	})
	open(&s.timer, false, func() (int, error) { return unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_CLOEXEC) })
	for _, d := range []*descriptor{&s.readable, &s.writable} {
		open(d, true, func() (int, error) { return unix.EpollCreate1(unix.EPOLL_CLOEXEC) })
	}
	if err == nil {
		err = cmp.Or(
			watch(s.readable, unix.EPOLL_CTL_ADD, s.socket, unix.EPOLLIN),
			watch(s.readable, unix.EPOLL_CTL_ADD, s.timer, unix.EPOLLIN),
			watch(s.writable, unix.EPOLL_CTL_ADD, s.socket, unix.EPOLLOUT),
		)
	}
	if err != nil {
		_ = s.Close()
		return nil, err
	}
	return s, nil
}

// watch sets the events of a file that an epoll instance reports.
func watch(epoll descriptor, operation int, file descriptor, events uint32) error {
	return epoll.control(func(instance int) error {
		return file.control(func(fd int) error { return unix.EpollCtl(instance, operation, fd, &unix.EpollEvent{Events: events}) })
	})
}

// Close closes the socket, and ends the calls that are waiting.
func (s *stream) Close() error {
	return cmp.Or(s.readable.Close(), s.writable.Close(), s.timer.Close(), s.socket.Close())
}

// transfer reads or writes without blocking. It bypasses the Go scheduler, which would wake its monitor thread for each
// system call.
func (d descriptor) transfer(call uintptr, b []byte) (n int, err error) {
	err = d.control(func(fd int) error {
		count, _, errno := unix.RawSyscall(call, uintptr(fd), uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)))
		if errno != 0 {
			return errno
		}
		n = int(count)
		return nil
	})
	return n, err
}

// transferWhenReady is like [descriptor.transfer], but waits on an epoll instance until the call makes progress.
func (d descriptor) transferWhenReady(epoll descriptor, call uintptr, b []byte) (n int, err error) {
	interrupted := epoll.await(func() bool {
		n, err = d.transfer(call, b)
		return !errors.Is(err, unix.EAGAIN)
	})
	return n, cmp.Or(interrupted, err)
}

// read waits for at least one byte.
func (s *stream) read(b []byte) (int, error) {
	n, err := s.socket.transferWhenReady(s.readable, unix.SYS_READ, b)
	if n == 0 && err == nil {
		err = io.EOF
	}
	return n, err
}

// write waits until it can write at least one byte.
func (s *stream) write(b []byte) (int, error) {
	return s.socket.transferWhenReady(s.writable, unix.SYS_WRITE, b)
}

// setWriteDeadline limits the waits for the socket's output. It fails only on a closed stream.
func (s *stream) setWriteDeadline(t time.Time) error { return s.writable.SetReadDeadline(t) }

// pause waits for a short time, during which arriving bytes wake no thread. A timer of the runtime would be too coarse,
// because an idle Go program sleeps for at least a millisecond. Only the reader may call pause.
func (s *stream) pause(d time.Duration) error {
	err := watch(s.readable, unix.EPOLL_CTL_MOD, s.socket, 0)
	if err == nil {
		err = s.timer.control(func(fd int) error {
			return unix.TimerfdSettime(fd, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(d))}, nil)
		})
	}
	if err == nil {
		var expirations [8]byte
		_, err = s.timer.transferWhenReady(s.readable, unix.SYS_READ, expirations[:])
	}
	return cmp.Or(err, watch(s.readable, unix.EPOLL_CTL_MOD, s.socket, unix.EPOLLIN))
}
