// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package messagingd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"syscall"

	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/native"
)

// serveNative serves corosync's C libraries until ctx ends. The argument fromRoot may be nil.
func serveNative(ctx context.Context, env *daemon.Env, e *engine.Engine, allowed func(ipc.Cred) bool, fromRoot *handover) {
	dir, ok := qb.DirFor(env.Paths)
	if !ok {
		return
	}
	if _, err := os.Stat(qb.FileSocketsMarker); err == nil {
		env.Log.Warn("programs that use corosync's libraries cannot connect while this file exists; remove it", "file", qb.FileSocketsMarker)
	}
	native.Serve(ctx, native.Config{
		Engine: e, Listen: listenFunc(ctx, env.Log, fromRoot), Dir: dir, Log: env.Log,
		Allowed: func(uid, gid uint32, groups []uint32) bool {
			return allowed(ipc.Cred{UID: uid, GID: gid, Groups: groups})
		},
	})
}

// expectRootSockets prepares to receive the libraries' sockets from root. It returns nil if the daemon should open them itself.
func expectRootSockets(env *daemon.Env) *handover {
	if os.Geteuid() == 0 || env.Paths.Root != "" || os.Getenv("NOTIFY_SOCKET") == "" {
		return nil
	}
	h, err := expectSockets(handoverPath(env.Paths))
	if err != nil {
		env.Log.Warn("cannot receive the sockets of corosync's libraries from root", "error", err)
	}
	return h
}

// listenFunc waits for the sockets from root, and returns a function that provides each service's socket. That function
// opens a socket itself if root has not sent it.
func listenFunc(ctx context.Context, log *slog.Logger, fromRoot *handover) func(string) (*net.UnixListener, error) {
	var sockets map[string]*net.UnixListener
	if fromRoot != nil {
		limited, cancel := context.WithTimeout(ctx, handoverTimeout)
		defer cancel()
		var err error
		if sockets, err = fromRoot.receive(limited); err != nil && ctx.Err() == nil {
			log.Warn("did not receive the sockets of corosync's libraries from root", "error", err)
		}
	}
	return func(service string) (*net.UnixListener, error) {
		if lis := sockets[service]; lis != nil {
			return lis, nil
		}
		lis, err := qb.Listen(service)
		if errors.Is(err, syscall.EADDRINUSE) {
			return nil, fmt.Errorf("%w; end the process that ss -xap shows for @%s, and restart corosync.service", err, service)
		}
		if err == nil && os.Geteuid() != 0 && ctx.Err() == nil {
			log.Warn("sbd and Pacemaker will reject this socket, because root did not open it", "service", service,
				"remedy", "start the daemon through its systemd unit, and keep that unit's ExecStartPost= command")
		}
		return lis, err
	}
}
