// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package classes

import (
	"context"
	"errors"
	"sync"
)

var errGuestDown = errors.New("the guest has stopped")

// The awaitedGuests type tracks each start action that is waiting for a connection to a guest node. The cluster cannot
// recover a guest while such a start action is waiting. The start action is therefore canceled as soon as a monitor
// reports that the guest has stopped.
type awaitedGuests struct {
	waits sync.Map // maps a guest's resource ID to a context.CancelCauseFunc
}

// cancelIfGuestStops returns a context that is canceled with errGuestDown if the guest
// stops. The container argument names the resource that runs the guest, and is empty for
// an ordinary remote node.
func (g *awaitedGuests) cancelIfGuestStops(ctx context.Context, container string) (_ context.Context, done func()) {
	if container == "" {
		return ctx, func() {}
	}
	ctx, end := context.WithCancelCause(ctx)
	g.waits.Store(container, end)
	return ctx, func() {
		g.waits.Delete(container)
		end(nil)
	}
}

func (g *awaitedGuests) onGuestStopped(container string) {
	wait, _ := g.waits.Load(container)
	if end, ok := wait.(context.CancelCauseFunc); ok {
		end(errGuestDown)
	}
}
