// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"errors"
	"fmt"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// maxDrain limits how much output is read after the program has exited. The value is the largest pipe capacity that
// an unprivileged process can set.
const maxDrain = 1 << 20

// longAgo is a deadline in the past.
var longAgo = time.Unix(1, 0)

// streams holds a program's standard input, output and error.
//
// One goroutine waits for both outputs and for the program's exit, through an epoll instance that Go's poller watches.
// A goroutine for each of them would wake other threads, which costs as much CPU time as starting the program.
type streams struct {
	child   [3]*os.File
	in      *os.File // write end of stdin; nil if there is no input
	writer  sync.WaitGroup
	outputs []*capture // stdout and stderr
	epoll   *os.File
	epollFD int
	waited  time.Duration // time spent retrying to start the program
}

// exitEvent identifies the program's exit among the epoll events. The other events carry an index of streams.outputs.
const exitEvent = 2

func openStreams(c Command) (*streams, error) {
	s := &streams{}
	if err := s.open(c); err != nil {
		s.closeChild()
		s.closePipes()
		return nil, err
	}
	return s, nil
}

func (s *streams) open(c Command) (err error) {
	if s.epollFD, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC); err != nil {
		return os.NewSyscallError("epoll_create1", err)
	}
	s.epoll = os.NewFile(uintptr(setNonblock(s.epollFD)), "epoll")
	if err := s.epoll.SetReadDeadline(time.Time{}); err != nil {
		return fmt.Errorf("cannot watch the program's output: %w", syscall.ENOMEM) // Go's poller has refused the file.
	}
	if c.Stdin == nil {
		s.child[0], err = openNull()
	} else {
		s.child[0], s.in, err = os.Pipe()
	}
	if err != nil {
		return err
	}
	keep := c.Keep
	if keep <= 0 {
		keep = KeepOutput
	}
	for i := range exitEvent {
		var fds [2]int
		if err := unix.Pipe2(fds[:], unix.O_CLOEXEC); err != nil {
			return os.NewSyscallError("pipe2", err)
		}
		s.outputs = append(s.outputs, &capture{fd: setNonblock(fds[0]), tail: tail{keep: keep}})
		s.child[1+i] = os.NewFile(uintptr(fds[1]), "|1")
		if err := s.add(fds[0], unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(i)}); err != nil {
			return err
		}
	}
	return nil
}

// setNonblock makes a new file descriptor nonblocking, which cannot fail, and returns it.
func setNonblock(fd int) int {
	_, _ = unix.FcntlInt(uintptr(fd), unix.F_SETFL, unix.O_NONBLOCK)
	return fd
}

// openNull opens /dev/null for reading. Unlike os.Open, it does not try to add the file to Go's poller.
func openNull() (*os.File, error) {
	fd, err := unix.Open(os.DevNull, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, &os.PathError{Op: "open", Path: os.DevNull, Err: err}
	}
	return os.NewFile(uintptr(fd), os.DevNull), nil
}

func (s *streams) add(fd int, event unix.EpollEvent) error {
	return os.NewSyscallError("epoll_ctl", unix.EpollCtl(s.epollFD, unix.EPOLL_CTL_ADD, fd, &event))
}

// watch makes the exit of a process end [streams.copyOutput], and reports whether it has succeeded. It needs Linux 5.4.
func (s *streams) watch(p *os.Process) (ok bool) {
	_ = p.WithHandle(func(pidfd uintptr) { // ok stays false after an error
		ok = s.add(int(pidfd), unix.EpollEvent{Events: unix.EPOLLIN | unix.EPOLLONESHOT, Fd: exitEvent}) == nil
	})
	return ok
}

func (s *streams) closeChild() {
	for i, f := range s.child {
		if f != nil {
			_ = f.Close()
			s.child[i] = nil
		}
	}
}

// closePipes closes this process's side of the streams.
func (s *streams) closePipes() {
	_, _ = s.in.Close(), s.epoll.Close() // either may be nil or closed
	for _, c := range s.outputs {
		_ = unix.Close(c.fd)
	}
}

// writeInput starts a goroutine that writes the program's input, if it has any.
func (s *streams) writeInput(stdin []byte) {
	if s.in != nil {
		s.writer.Go(func() {
			// A program need not read its input, so a write error is ignored. The write can
			// fail with EPIPE, or time out after the program has exited.
			_, _ = s.in.Write(stdin)
			_ = s.in.Close()
		})
	}
}

// copyOutput reads the program's output. It returns true when the watched process exits, and false after a call of
// [streams.interrupt].
func (s *streams) copyOutput() (hasExited bool) {
	raw, _ := s.epoll.SyscallConn() // fails only for a nil file
	var events [exitEvent + 1]unix.EpollEvent
	var n int
	isReady := func(uintptr) bool {
		var err error
		n, err = unix.EpollWait(s.epollFD, events[:], 0)
		n = max(n, 0)
		return n > 0 || errors.Is(err, unix.EINTR)
	}
	for raw.Read(isReady) == nil {
		for _, e := range events[:n] {
			if e.Fd == exitEvent {
				return true
			}
		}
		for _, e := range events[:n] {
			if c := s.outputs[e.Fd]; c.read() == 0 && c.isClosed {
				_ = unix.EpollCtl(s.epollFD, unix.EPOLL_CTL_DEL, c.fd, nil) // cannot fail for a registered descriptor
			}
		}
	}
	_ = s.epoll.SetReadDeadline(time.Time{}) // cannot fail for an open file
	return false
}

// interrupt ends the current or the next call of [streams.copyOutput]. Any goroutine may call it at any time.
func (s *streams) interrupt() { _ = s.epoll.SetReadDeadline(longAgo) }

// finish reads the data left in the pipes, without waiting for EOF. It closes the streams and returns the output.
func (s *streams) finish() (stdout, stderr []byte) {
	if s.in != nil {
		_ = s.in.SetWriteDeadline(longAgo)
		s.writer.Wait()
	}
	for _, c := range s.outputs {
		for got, n := 0, 1; got < maxDrain && n > 0 && !c.isClosed; got += n {
			n = c.read()
		}
	}
	s.closePipes()
	return s.outputs[0].tail.bytes(), s.outputs[1].tail.bytes()
}

// A capture reads one output stream and keeps its last bytes.
type capture struct {
	fd       int // the nonblocking read end of a pipe
	tail     tail
	isClosed bool // nothing more can be read
}

var buffers = sync.Pool{New: func() any { return new([32 << 10]byte) }}

// read reads some of the waiting data, and returns the number of bytes.
func (c *capture) read() int {
	b := buffers.Get().(*[32 << 10]byte)
	defer buffers.Put(b)
	n, err := syscall.Read(c.fd, b[:]) // A signal cannot interrupt a read that does not block.
	if n <= 0 {
		c.isClosed = !errors.Is(err, unix.EAGAIN)
		return 0
	}
	c.tail.write(b[:n])
	return n
}
