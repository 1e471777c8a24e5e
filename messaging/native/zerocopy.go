// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"context"
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/lazy"
	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
)

// A zero-copy buffer is a file that the client has created. The server stores a token in it, with which the client
// names the buffer later. A multicast request follows the token.
const (
	tokenOffset   = 8
	requestOffset = 16
)

var bufferPath = lazy.Regexp(`^(/dev/shm|/run|/var/run)/corosync_zerocopy-[A-Za-z0-9]{6}$`)

// A zeroCopyBuffer is read with system calls, so the client can do no harm by truncating it.
type zeroCopyBuffer struct{ *os.File }

// openBuffer registers a buffer. The library ignores a refusal, so the client learns of it when it sends the buffer.
func (g *cpgClient) openBuffer(_ context.Context, request, _ qb.Message) code {
	path := request.Text(24, 128)
	switch {
	case !bufferPath().MatchString(path):
		return errInvalidParam
	case len(g.buffers) >= maxHandles:
		return errNoMemory
	}
	// The daemon may open any file. Make sure that this one is the client's own before opening it for real.
	handle, err := os.OpenFile(path, unix.O_PATH|unix.O_NOFOLLOW, 0)
	if err != nil {
		return errAccess
	}
	defer func() { _ = handle.Close() }()
	var stat syscall.Stat_t
	if syscall.Fstat(int(handle.Fd()), &stat) != nil || stat.Mode&syscall.S_IFMT != syscall.S_IFREG || stat.Nlink != 1 || stat.Uid != g.Cred.UID {
		return errAccess
	}
	f, err := os.OpenFile("/proc/self/fd/"+strconv.Itoa(int(handle.Fd())), os.O_RDWR, 0)
	if err != nil {
		return errAccess
	}
	_ = os.Remove(path) // this fails for another user's file in a sticky directory; see release
	g.lastHandle++
	if _, err := f.WriteAt(make(qb.Message, 8).Set64(0, g.lastHandle), tokenOffset); err != nil {
		_ = f.Close()
		return errLibrary
	}
	g.buffers[g.lastHandle] = zeroCopyBuffer{f}
	return ok
}

func (g *cpgClient) sendBuffer(ctx context.Context, request, _ qb.Message) code {
	b, isOpen := g.buffers[request.Uint64(16)]
	if !isOpen {
		return errBadHandle
	}
	header := make(qb.Message, multicastBody)
	if _, err := b.ReadAt(header, requestOffset); err != nil {
		return errInvalidParam
	}
	if header.Uint32(32) > messaging.MaxMessage {
		return errTooBig
	}
	body := make([]byte, header.Uint32(32))
	if _, err := b.ReadAt(body, requestOffset+multicastBody); err != nil {
		return errInvalidParam
	}
	return g.multicast(ctx, body)
}

func (g *cpgClient) closeBuffer(_ context.Context, request, _ qb.Message) code {
	b, isOpen := g.buffers[request.Uint64(24)]
	if !isOpen {
		return errBadHandle
	}
	delete(g.buffers, request.Uint64(24))
	b.release()
	return ok
}

func (g *cpgClient) closeBuffers() {
	for _, b := range g.buffers {
		if g.isGone() {
			b.release()
		} else {
			_ = b.Close()
		}
	}
}

// release closes a buffer that the client has given up. If the daemon could not delete the file, it would hold its
// memory forever, so release frees all but the first page. The library still reads that page.
func (b zeroCopyBuffer) release() {
	if info, err := b.Stat(); err == nil {
		_ = unix.Fallocate(int(b.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, int64(os.Getpagesize()), info.Size())
	}
	_ = b.Close()
}
