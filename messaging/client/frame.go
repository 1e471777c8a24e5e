// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"sync/atomic"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/messaging/server/wire"
)

// A frame is a reference-counted buffer that holds several message bodies. The receiving
// goroutine holds one reference, and so does the reader of each message. The frame is
// freed when all references are released.
type frame struct {
	ipc.Memory
	users atomic.Int32
}

// The lent type is a batch of events whose bodies are stored in a frame's buffer.
type lent struct {
	*wire.Deliveries
	*frame
}

var _ ipc.Lender = lent{}

// newFrame returns a frame with a reference count of 1.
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
