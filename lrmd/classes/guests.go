// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package classes

import (
	"context"
	"errors"
	"sync"
)

var errGuestDown = errors.New("the guest has stopped")

// awaitedGuests tracks the guests that a starting connection is waiting for. A guest is
// recovered only after that start has ended, so the wait is canceled as soon as a monitor
// finds the guest stopped.
type awaitedGuests struct {
	waits sync.Map // maps a guest's resource ID to a context.CancelCauseFunc
}

// await returns a context that is canceled with errGuestDown when the guest is found
// stopped. container is "" for a remote node, which is not a guest.
func (g *awaitedGuests) await(ctx context.Context, container string) (_ context.Context, done func()) {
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

func (g *awaitedGuests) down(container string) {
	wait, _ := g.waits.Load(container)
	if end, ok := wait.(context.CancelCauseFunc); ok {
		end(errGuestDown)
	}
}
