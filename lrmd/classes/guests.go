// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package classes

import (
	"context"
	"errors"
	"sync"
)

var errGuestDown = errors.New("the guest has stopped")

// awaitedGuests are the guests that a connection's start waits for. The recovery of a guest
// comes after that start, so the wait ends as soon as a monitor finds the guest stopped.
type awaitedGuests struct {
	waits sync.Map // a context.CancelCauseFunc by the resource that the guest is
}

// await returns a context that ends with errGuestDown. container is "" for a remote node.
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
