// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"sync/atomic"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/messaging/server/wire"
)

// A frame is a reference-counted buffer that holds several message bodies. The goroutine that receives messages
// from the daemon holds one reference. Each message holds another reference until the caller has finished reading
// that message. The frame is freed when all references have been released.
type frame struct {
	ipc.Memory
	refs atomic.Int32
}

// borrowedEvents is a batch of events whose bodies are stored in a reference-counted buffer.
type borrowedEvents struct {
	*wire.Deliveries
	*frame
}

var _ ipc.Lender = borrowedEvents{}

// newFrame returns a frame with a reference count of 1.
func newFrame() *frame {
	f := &frame{}
	f.refs.Store(1)
	return f
}

// release releases one reference. It does nothing if f is nil.
func (f *frame) release() {
	if f != nil && f.refs.Add(-1) == 0 {
		f.Free()
	}
}
