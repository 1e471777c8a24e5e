// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import "errors"

// A Cause is why a device did not do what it was asked, as far as that decides who
// tries what next.
type Cause string

// The causes. Any other failure may be the node's that ran the device: another node
// tries it.
const (
	// TimedOut is a device that did not answer in time: the next level has its turn.
	TimedOut Cause = "timeout"
	// NotItsTarget is a device that cannot fence the node: nobody needs to ask again.
	NotItsTarget Cause = "not its target"
	// OnTargetOnly is an action that only the target itself can do, such as to
	// register its own key with a disk.
	OnTargetOnly Cause = "on target only"
	// NoDevice is an agent that is not installed and, of a whole operation, that no
	// device came to try.
	NoDevice Cause = "no device"
	// Withdrawn means that a device was not run because the reason for the fencing no longer held.
	Withdrawn Cause = "withdrawn"
)

// A Failure is an error with its cause.
type Failure struct {
	Cause Cause
	Err   error
}

func (f *Failure) Error() string { return f.Err.Error() }

// Unwrap returns the error without its cause.
func (f *Failure) Unwrap() error { return f.Err }

// CauseOf returns the cause that an error carries, "" where there is none.
func CauseOf(err error) Cause {
	if f, ok := errors.AsType[*Failure](err); ok {
		return f.Cause
	}
	return ""
}
