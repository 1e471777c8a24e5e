// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import "errors"

// A Cause classifies the failure of a device, in order to decide what to try next.
type Cause string

// These constants are the known causes of a device failure. If a failure has no known cause, the node that ran the
// device might be at fault. The DC therefore tries the same device on another node, but only after the
// remaining levels have failed too.
const (
	// TimedOut means that the device did not answer in time. The DC tries the next
	// fencing level before it retries the device on another node.
	TimedOut Cause = "timeout"
	// NotItsTarget means that the device cannot fence the target from this node. The
	// DC tries the next fencing level before it retries the device on another node.
	NotItsTarget Cause = "not its target"
	// OnTargetOnly means that only the target can run the action, for example to register its key with a disk.
	OnTargetOnly Cause = "on target only"
	// NoDevice means that the agent is not installed. For a whole operation, it means that no device could be
	// tried.
	NoDevice Cause = "no device"
	// Withdrawn means that a device was not run because the reason for the fencing no longer held.
	Withdrawn Cause = "withdrawn"
)

// A Failure is an error with a [Cause].
type Failure struct {
	Cause Cause
	Err   error
}

func (f *Failure) Error() string { return f.Err.Error() }

// Unwrap returns the underlying error.
func (f *Failure) Unwrap() error { return f.Err }

// CauseOf returns the cause of an error, or "" if it has none.
func CauseOf(err error) Cause {
	if f, ok := errors.AsType[*Failure](err); ok {
		return f.Cause
	}
	return ""
}
