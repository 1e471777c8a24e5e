// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package transition

import "errors"

// The transition engine returns these errors.
var (
	// ErrClosed is returned if the engine or the [Run] has been closed, or if the daemon
	// has gone away. The caller must still handle the results of actions that were started
	// but not confirmed.
	ErrClosed = errors.New("transition: closed")
	// ErrInvalid is returned for a malformed graph or argument.
	ErrInvalid = errors.New("transition: invalid argument")
)

// Infinity is the highest priority. It has the same value as Pacemaker's INFINITY.
const Infinity = 1000000
