// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"slices"
	"time"
)

// The two users of the watchdog: the controller and the SBD disk watcher.
const (
	byQuorum = iota
	byDisks
)

// A claim demands that the machine be reset at a deadline unless the claim is renewed.
// The zero value demands nothing.
type claim struct{ timeout, deadline time.Duration }

type claims [2]claim

// feeding returns the timeout to set on the watchdog device, or 0 to disarm it. It also
// reports whether the device can be fed now without postponing the reset past any user's
// deadline.
//
// The two users renew their deadlines at different times. To allow for that, if both are
// active, the device's timeout is one second less than the shorter of their timeouts.
func (c claims) feeding(now time.Duration) (time.Duration, bool) {
	a, b := c[byQuorum].timeout, c[byDisks].timeout
	timeout := max(a, b)
	if a > 0 && b > 0 {
		timeout = max(min(a, b)-time.Second, time.Second)
	}
	return timeout, !slices.ContainsFunc(c[:], func(x claim) bool { return x.timeout > 0 && now+timeout > x.deadline })
}
