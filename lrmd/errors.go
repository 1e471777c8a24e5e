// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

import "errors"

// Errors returned by the executor.
var (
	ErrClosed  = errors.New("lrmd: closed")
	ErrCutOff  = errors.New("lrmd: watcher disconnected because it reads too slowly")
	ErrNoAgent = errors.New("lrmd: no such agent")
	ErrBusy    = errors.New("lrmd: too many operations queued")
	ErrInvalid = errors.New("lrmd: invalid operation")
	// ErrOutdated means that the executor cannot take part in the roll call.
	ErrOutdated = errors.New("the node's executor belongs to an older release; upgrade Quorate on that node, " +
		"restart its daemon, and clean up its connection resource")
)
