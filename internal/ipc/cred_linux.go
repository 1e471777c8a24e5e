// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"
)

// A Cred holds the credentials that the peer process had when the connection was made, as
// reported by the kernel.
type Cred struct {
	UID, GID uint32
	PID      int32
	Groups   []uint32 // supplementary groups
}

// maxGroups is the kernel's limit on the number of supplementary groups.
const maxGroups = 65536

// PeerCred returns the credentials of the process that sent the request in ctx.
func PeerCred(ctx context.Context) (Cred, bool) {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return Cred{}, false
	}
	info, ok := p.AuthInfo.(authInfo)
	return info.Cred, ok
}

type authInfo struct {
	credentials.CommonAuthInfo
	Cred
}

func (authInfo) AuthType() string { return "unix-peercred" }

// readCred returns the credentials of c's peer. c must be a Unix socket or a tunneled
// connection.
func readCred(c net.Conn) (authInfo, error) {
	if _, ok := c.(tunneled); ok {
		return authInfo{UID: uint32(os.Geteuid()), GID: uint32(os.Getegid())}, nil
	}
	u, ok := socketOf(c)
	if !ok {
		return authInfo{}, errors.New("ipc: not a unix socket")
	}
	rc, err := u.SyscallConn()
	if err != nil {
		return authInfo{}, fmt.Errorf("ipc: access the raw socket: %w", err)
	}
	var cred Cred
	var inner error
	err = rc.Control(func(fd uintptr) {
		var uc *unix.Ucred
		if uc, inner = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED); inner != nil {
			return
		}
		cred = Cred{UID: uc.Uid, GID: uc.Gid, PID: uc.Pid}
		cred.Groups, inner = peerGroups(fd)
	})
	if err := errors.Join(err, inner); err != nil {
		return authInfo{}, fmt.Errorf("ipc: read peer credentials: %w", err)
	}
	return authInfo{
		SecurityLevel: credentials.PrivacyAndIntegrity,
		Cred:          cred,
	}, nil
}

// peerGroups reads SO_PEERGROUPS, for which x/sys has no wrapper. If the buffer is too
// small, the kernel returns ERANGE and the required size.
func peerGroups(fd uintptr) ([]uint32, error) {
	buf := make([]uint32, 64)
	for {
		size := uint32(len(buf) * 4)
		_, _, errno := unix.Syscall6(unix.SYS_GETSOCKOPT, fd, unix.SOL_SOCKET, unix.SO_PEERGROUPS,
			uintptr(unsafe.Pointer(&buf[0])), uintptr(unsafe.Pointer(&size)), 0)
		n := int(size / 4)
		switch {
		case errno == 0:
			return buf[:n], nil
		case errno == unix.ERANGE && n > len(buf) && n <= maxGroups:
			buf = make([]uint32, n)
		default:
			return nil, errno
		}
	}
}

// peerTransport implements gRPC transport credentials for Unix sockets. It does not
// encrypt, because the data never leaves the kernel, but it identifies the peer on both
// sides.
type peerTransport struct {
	// The trusted function reports whether a client accepts a server with the given user ID. The field is nil on
	// the server side.
	trusted func(uid uint32) bool
}

func (t peerTransport) ServerHandshake(c net.Conn) (net.Conn, credentials.AuthInfo, error) {
	info, err := readCred(c)
	return c, info, err
}

func (t peerTransport) ClientHandshake(_ context.Context, _ string, c net.Conn) (net.Conn, credentials.AuthInfo, error) {
	info, err := readCred(c)
	if err == nil && (t.trusted == nil || !t.trusted(info.UID)) {
		err = fmt.Errorf("ipc: server runs as uid %d, which is not trusted", info.UID)
	}
	return c, info, err
}

func (t peerTransport) Info() credentials.ProtocolInfo {
	return credentials.ProtocolInfo{SecurityProtocol: "unix-peercred"}
}

func (t peerTransport) Clone() credentials.TransportCredentials { return t }

func (t peerTransport) OverrideServerName(string) error { return nil }

// trustedServer reports whether uid is root, the daemons' user or the current user.
func trustedServer(uid uint32) bool {
	if uid == 0 || uid == uint32(os.Geteuid()) {
		return true
	}
	daemons, known := daemonsUser()
	return known && uid == daemons
}
