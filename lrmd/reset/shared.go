// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"slices"
	"time"
)

// The two that feed the one watchdog.
const (
	byQuorum = iota
	byDisks
)

// A claim says that the machine must be reset at a deadline. The zero claim is none.
type claim struct{ timeout, deadline time.Duration }

type claims [2]claim

// feeding returns the timeout for the device, 0 to disarm it, and whether it may be fed now
// without putting off any deadline. While both feed it, each at its own moments, the
// timeout is a second shorter than either asks for.
func (c claims) feeding(now time.Duration) (time.Duration, bool) {
	a, b := c[byQuorum].timeout, c[byDisks].timeout
	timeout := max(a, b)
	if a > 0 && b > 0 {
		timeout = max(min(a, b)-time.Second, time.Second)
	}
	return timeout, !slices.ContainsFunc(c[:], func(x claim) bool { return x.timeout > 0 && now+timeout > x.deadline })
}
