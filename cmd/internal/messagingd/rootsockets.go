// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package messagingd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/qb"
)

// Pacemaker's libraries, and therefore sbd, trust a socket only if root listens on it. The unit runs this program a second
// time, as root, once the daemon is ready. That process opens the sockets, sends them to the daemon in one datagram, and
// exits. The datagram's text has the name of each socket. See ADR 40.

// nativeServices are the services that corosync's C libraries connect to.
var nativeServices = [...]string{"cfg", "cmap", "cpg", "quorum", "votequorum"}

// handoverTimeout is how long the daemon waits for the sockets before it opens them itself.
const handoverTimeout = time.Minute

func handoverPath(p daemon.Paths) string { return filepath.Join(p.RunDir(), "messagingd.handover") }

// sendSockets opens the sockets of the given services, and sends them to the daemon that waits at path. It leaves out a
// socket that it cannot open, because the daemon then tries again and logs the reason.
func sendSockets(path string, services []string) error {
	conn, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return fmt.Errorf("create a socket: %w", err)
	}
	defer func() { _ = unix.Close(conn) }()
	err = unix.Connect(conn, &unix.SockaddrUnix{Name: path})
	if errors.Is(err, unix.ENOENT) || errors.Is(err, unix.ECONNREFUSED) {
		return nil // the daemon runs as root and needs no help, or it has exited
	}
	if err != nil {
		return fmt.Errorf("connect to %s: %w", path, err)
	}
	var names []string
	var fds []int
	for _, service := range services {
		if f, err := openSocket(service); err == nil {
			defer func() { _ = f.Close() }()
			names, fds = append(names, service), append(fds, int(f.Fd()))
		}
	}
	if err := unix.Sendmsg(conn, []byte(strings.Join(names, " ")+"\n"), unix.UnixRights(fds...), nil, 0); err != nil {
		return fmt.Errorf("send the sockets to %s: %w", path, err)
	}
	return nil
}

func openSocket(service string) (*os.File, error) {
	lis, err := qb.Listen(service)
	if err != nil {
		return nil, err
	}
	defer func() { _ = lis.Close() }()
	return lis.File()
}

// A handover is the daemon's end of the exchange.
type handover struct {
	conn *net.UnixConn
	path string
}

// expectSockets creates the socket to which [sendSockets] sends.
func expectSockets(path string) (*handover, error) {
	_ = os.Remove(path) // a crash may have left it; if it remains, the next call fails
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Net: "unixgram", Name: path})
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return &handover{conn: conn, path: path}, nil
}

// receive waits for the sockets until ctx ends, and returns them by service. It can be called only once.
func (h *handover) receive(ctx context.Context) (map[string]*net.UnixListener, error) {
	defer func() { _, _ = os.Remove(h.path), h.conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = h.conn.Close() })()
	text, control := make([]byte, 256), make([]byte, unix.CmsgSpace(4*len(nativeServices)))
	textSize, controlSize, _, _, err := h.conn.ReadMsgUnix(text, control)
	if err != nil {
		return nil, errors.Join(ctx.Err(), err)
	}
	var fds []int
	if messages, err := syscall.ParseSocketControlMessage(control[:controlSize]); err == nil && len(messages) > 0 {
		fds, _ = syscall.ParseUnixRights(&messages[0]) // another kind of message has no sockets
	}
	names := strings.Fields(string(text[:textSize]))
	sockets := map[string]*net.UnixListener{}
	for i, fd := range fds {
		f := os.NewFile(uintptr(fd), "socket")
		if i < len(names) {
			lis, _ := net.FileListener(f) // the caller opens a missing socket itself
			if lis, ok := lis.(*net.UnixListener); ok {
				sockets[names[i]] = lis
			}
		}
		_ = f.Close()
	}
	return sockets, nil
}
