// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package outcome

// This file defines what an exit code implies about the role of a resource. The executor, the operation history
// and the scheduler must all interpret exit codes in the same way. Otherwise a second instance could be promoted.

// ShowsPromoted reports whether a monitor with this exit code has found the resource in the promoted role.
func (c ExitCode) ShowsPromoted() bool {
	return c == RunningPromoted || c == FailedPromoted || c == DegradedPromoted
}

// ShowsUnpromoted reports whether a monitor with this exit code has found the resource running, but not promoted.
func (c ExitCode) ShowsUnpromoted() bool { return c == OK || c == Degraded }

// ShowsRunning reports whether a monitor with this exit code has found the resource running in either role.
func (c ExitCode) ShowsRunning() bool { return c.ShowsPromoted() || c.ShowsUnpromoted() }

// ShowsWorking reports whether a monitor with this exit code has found the resource running without a failure. A
// degraded resource counts as working.
func (c ExitCode) ShowsWorking() bool { return c.ShowsRunning() && c != FailedPromoted }

// EndsPromotion reports whether this exit code of a demote operation shows that the resource is unpromoted or
// stopped.
func (c ExitCode) EndsPromotion() bool { return c.ShowsUnpromoted() || c == NotRunning }
