// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qb

import (
	"io"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// These constants control a [coalescer].
const (
	// coalescePause is how long to let requests accumulate. The client's socket holds the bytes of about 270 requests,
	// which take longer than this to send.
	coalescePause = 100 * time.Microsecond
	// Requests form a stream if they are at most streamGap apart.
	streamGap = time.Millisecond
	// fullBatch is the number of requests that is worth a wakeup.
	fullBatch = 4
	// maxSkipped limits the backoff, in wakeups.
	maxSkipped = 1023
)

// A coalescer decides when to let requests accumulate before they are handled. A daemon with real-time priority
// preempts a client as soon as the client has sent one request, and that switch costs more than the request itself.
//
// A pause only delays a client that waits for the outcome of each request. The coalescer therefore backs off
// exponentially while its pauses collect less than a full batch.
type coalescer struct {
	last    time.Time // when the previous requests arrived
	backoff int       // the number of wakeups that were to be skipped after the last pause
	skip    int       // the number of those wakeups that remain
}

// shouldPause records that n requests have arrived, and reports whether to wait for more.
func (c *coalescer) shouldPause(now time.Time, n int) bool {
	isStream := now.Sub(c.last) <= streamGap
	c.last = now
	if !isStream || n >= fullBatch {
		return false
	}
	if c.skip > 0 {
		c.skip--
		return false
	}
	return true
}

// collected records the number of requests that arrived during a pause.
func (c *coalescer) collected(n int) {
	if n >= fullBatch {
		c.backoff = 0
		return
	}
	c.backoff = min(2*c.backoff+1, maxSkipped)
	c.skip = c.backoff
}

// A doorbellReader reads the bytes that announce a client's requests.
type doorbellReader struct {
	socket    syscall.RawConn
	coalescer coalescer
	buffer    [len(doorbells)]byte
}

// next waits for announcements, and returns their number. Its system calls bypass the Go scheduler, which would wake
// its monitor thread for each of them. They do not block, apart from the short pause.
func (r *doorbellReader) next() (int, error) {
	var n int
	var errno syscall.Errno
	err := r.socket.Read(func(fd uintptr) bool {
		n, errno = r.read(fd)
		if n > 0 && r.coalescer.shouldPause(time.Now(), n) {
			// A timer would not help, because every byte would wake the thread that waits for it.
			pause := unix.NsecToTimespec(int64(coalescePause))
			_, _, _ = unix.RawSyscall(unix.SYS_NANOSLEEP, uintptr(unsafe.Pointer(&pause)), 0, 0) // a signal only shortens the pause
			more, _ := r.read(fd)                                                                // the next call reports a failure
			r.coalescer.collected(more)
			n += more
		}
		return errno != unix.EAGAIN
	})
	switch {
	case err != nil:
		return 0, err
	case errno != 0:
		return 0, errno
	case n == 0:
		return 0, io.EOF
	}
	return n, nil
}

func (r *doorbellReader) read(fd uintptr) (int, syscall.Errno) {
	n, _, errno := unix.RawSyscall(unix.SYS_READ, fd, uintptr(unsafe.Pointer(&r.buffer)), uintptr(len(r.buffer)))
	if errno != 0 {
		return 0, errno
	}
	return int(n), 0
}
