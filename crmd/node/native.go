// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"github.com/quorate/quorate/crmd/engine"
	"github.com/quorate/quorate/crmd/internal/stonithng"
	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/pcmkipc"
	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
)

// serveFencing serves libstonithd until the returned function is called.
func serveFencing(env *daemon.Env, e *engine.Engine, bus messaging.Bus) (stop func()) {
	dir, ok := qb.DirFor(env.Paths)
	if !ok {
		return func() {}
	}
	service := &stonithng.Service{Controller: e, Ring: bus, Now: env.Clock.Wall, Log: env.Log}
	return pcmkipc.Server{Service: stonithng.Socket, Dir: dir, Log: env.Log, Handle: service.Handle}.Start()
}
