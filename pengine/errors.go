// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine

import "errors"

// Errors returned by an Engine.
var (
	// ErrBadInput is returned if the input is not a valid CIB.
	ErrBadInput = errors.New("pengine: the input is not a CIB")
	// ErrClosed is returned after Close has been called.
	ErrClosed = errors.New("pengine: closed")
)
