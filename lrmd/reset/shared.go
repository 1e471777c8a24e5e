// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"slices"
	"time"
)

// The two users of the watchdog: the controller and the SBD disk watcher.
const (
	controllerUser = iota
	sbdUser
)

// The claim type holds the watchdog deadline that the controller or the SBD watcher has requested. The machine must be
// reset at that deadline unless the requester renews the claim first. The zero value means that no deadline has been
// requested.
type claim struct{ timeout, deadline time.Duration }

type claims [2]claim

// timeoutToFeed returns the timeout to set on the watchdog device, or 0 if the device should
// be disarmed. It also reports whether the device may be fed now. Feeding is not allowed if it
// would postpone the reset beyond the deadline of either the controller or the SBD watcher.
//
// If both the controller and the SBD watcher use the watchdog, the result is one second less than the shorter of their
// timeouts. The margin of one second is needed because the controller and the SBD watcher renew their deadlines at
// different times.
func (c claims) timeoutToFeed(now time.Duration) (time.Duration, bool) {
	a, b := c[controllerUser].timeout, c[sbdUser].timeout
	timeout := max(a, b)
	if a > 0 && b > 0 {
		timeout = max(min(a, b)-time.Second, time.Second)
	}
	return timeout, !slices.ContainsFunc(c[:], func(x claim) bool { return x.timeout > 0 && now+timeout > x.deadline })
}
