// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"sync/atomic"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/messaging/server/wire"
)

// A frame is a reference-counted buffer that holds the bodies of several messages. It
// is freed when the receiving goroutine and the readers of all its messages are done.
type frame struct {
	ipc.Memory
	users atomic.Int32
}

// A lent is a batch of events that is received into a frame's buffer.
type lent struct {
	*wire.Deliveries
	*frame
}

var _ ipc.Lender = lent{}

// newFrame returns a frame with one user.
func newFrame() *frame {
	f := &frame{}
	f.users.Store(1)
	return f
}

// done releases one reference. It does nothing if f is nil.
func (f *frame) done() {
	if f != nil && f.users.Add(-1) == 0 {
		f.Free()
	}
}
