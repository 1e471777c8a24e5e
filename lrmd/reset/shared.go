// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"slices"
	"time"
)

// The two users that share the watchdog.
const (
	byQuorum = iota
	byDisks
)

// A claim demands that the machine be reset at a deadline unless the claim is renewed.
// The zero value demands nothing.
type claim struct{ timeout, deadline time.Duration }

type claims [2]claim

// feeding returns the timeout to set on the device (0 to disarm it) and reports whether
// feeding it now keeps every deadline. The two users renew their claims at different
// times, so if both are active, the timeout is one second less than the shorter of their
// timeouts.
func (c claims) feeding(now time.Duration) (time.Duration, bool) {
	a, b := c[byQuorum].timeout, c[byDisks].timeout
	timeout := max(a, b)
	if a > 0 && b > 0 {
		timeout = max(min(a, b)-time.Second, time.Second)
	}
	return timeout, !slices.ContainsFunc(c[:], func(x claim) bool { return x.timeout > 0 && now+timeout > x.deadline })
}
