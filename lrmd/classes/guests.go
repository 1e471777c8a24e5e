// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package classes

import (
	"context"
	"errors"
	"sync"
)

var errGuestDown = errors.New("the guest has stopped")

// awaitedGuests tracks the guest nodes for which the start of a connection resource is
// waiting. The cluster cannot recover a failed guest until that start action has ended.
// The wait is therefore canceled as soon as a monitor finds that the guest has stopped.
type awaitedGuests struct {
	waits sync.Map // maps a guest's resource ID to a context.CancelCauseFunc
}

// await returns a context that is canceled with errGuestDown when the guest is found
// stopped. The argument container names the resource that runs the guest. It is empty for
// a remote node that is not a guest.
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
