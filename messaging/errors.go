// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package messaging

import (
	"errors"
	"fmt"
)

// Errors returned by the messaging layer.
var (
	// ErrClosed means that the bus or group was closed, or that the daemon has exited.
	ErrClosed = errors.New("messaging: closed")
	// ErrCutOff means that a client read its events too slowly, so that its queue overflowed. The
	// client must join the group again and resynchronize its state.
	ErrCutOff = errors.New("messaging: the client was disconnected because it reads too slowly")
	// ErrTooBig means that a message is larger than MaxMessage.
	ErrTooBig = errors.New("messaging: message too big")
	// ErrRefused means that a node rejected a reload, so no node changed its
	// configuration.
	ErrRefused = errors.New("messaging: reload refused, nothing was changed on any node")
	// ErrAgain means that a conflicting operation is in progress. The call may succeed
	// later.
	ErrAgain = errors.New("messaging: try again")
	// ErrReadOnly means that a cmap key cannot be set.
	ErrReadOnly = errors.New("messaging: read-only key")
	// ErrNoKey means that a cmap key does not exist.
	ErrNoKey = errors.New("messaging: no such key")
	// ErrNoNode means that a node does not exist.
	ErrNoNode = errors.New("messaging: no such node")
	// ErrStale means that evidence came too late: the node has been heard again, or has already left the ring.
	ErrStale = errors.New("messaging: the silence that the evidence is about has ended")
	// ErrInvalid means that an argument is out of range.
	ErrInvalid = errors.New("messaging: invalid argument")
	// ErrUnsafe means that a change of the votes was refused because it could allow two quorate partitions. It is a
	// case of [ErrInvalid]; see [ForceKey].
	ErrUnsafe = fmt.Errorf("%w: refused", ErrInvalid)
)
