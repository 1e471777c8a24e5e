// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmd

import "errors"

// These are the errors that a controller returns.
var (
	// ErrClosed means that the controller has left the cluster or exited.
	ErrClosed = errors.New("crmd: closed")
	// ErrNoDC means that there is currently no DC. The caller should retry shortly.
	ErrNoDC = errors.New("crmd: no dc")
	// ErrNoNode means that the node is unknown or offline.
	ErrNoNode = errors.New("crmd: no such node")
	// ErrInvalid means that an argument is invalid.
	ErrInvalid = errors.New("crmd: invalid argument")
	// ErrFencing means that fencing failed, so the node must be assumed to be running.
	ErrFencing = errors.New("crmd: fencing failed")
	// ErrNotDrained means that the node's resources could not be stopped in time, and the node leaves anyway.
	ErrNotDrained = errors.New("crmd: the node's resources were not stopped in time")
	// ErrDenied means that the ACLs do not allow the call.
	ErrDenied = errors.New("crmd: permission denied")
	// ErrBusy means that too many calls are pending.
	ErrBusy = errors.New("crmd: too many calls at once")
)

// A FenceError wraps [ErrFencing] and adds the cause of the failure.
type FenceError struct {
	Err error
	// Cause is "timeout" or "no device". It is empty if a device attempted the fencing and
	// failed.
	Cause string
}

func (e *FenceError) Error() string { return e.Err.Error() }

// Unwrap returns e.Err.
func (e *FenceError) Unwrap() error { return e.Err }
