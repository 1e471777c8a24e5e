// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package messagingd

import (
	"context"
	"os"

	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/native"
)

// serveNative serves corosync's C libraries until ctx ends.
func serveNative(ctx context.Context, env *daemon.Env, e *engine.Engine, allowed func(ipc.Cred) bool) {
	dir, ok := qb.DirFor(env.Paths)
	if !ok {
		return
	}
	if _, err := os.Stat(qb.FileSocketsMarker); err == nil {
		env.Log.Warn("programs that use corosync's libraries cannot connect while this file exists; remove it", "file", qb.FileSocketsMarker)
	}
	native.Serve(ctx, native.Config{
		Engine: e, Listen: qb.Listen, Dir: dir, Log: env.Log,
		Allowed: func(uid, gid uint32, groups []uint32) bool {
			return allowed(ipc.Cred{UID: uid, GID: gid, Groups: groups})
		},
	})
}
