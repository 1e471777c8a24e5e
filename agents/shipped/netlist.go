// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"errors"
	"time"

	"github.com/vishvananda/netlink"
)

// listAttempts is the maximum number of attempts to get an uninterrupted netlink listing. listPause is the pause
// between two attempts.
const listAttempts, listPause = 2000, 5 * time.Millisecond

// listComplete calls a netlink listing function, and retries if the kernel marks the listing as
// interrupted. That happens if any entry changes during the call, for example because another resource
// starts. An interrupted listing may lack entries, so it does not prove that an address is absent.
func listComplete[T any](list func(netlink.Link, int) ([]T, error), link netlink.Link, family int) ([]T, error) {
	for attempt := 1; ; attempt++ {
		entries, err := list(link, family)
		if !errors.Is(err, netlink.ErrDumpInterrupted) || attempt == listAttempts {
			return entries, err
		}
		time.Sleep(listPause)
	}
}
