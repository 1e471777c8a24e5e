// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package step

import "time"

// A Lease is the period in which a node may feed its watchdog. Its times are valid only within one boot.
type Lease struct {
	From, Until time.Duration
	// Timeout is the watchdog timeout that the most recent [Feed] action set. FedAt is when the controller created
	// that action. The two fields tell a restarted controller that the watchdog is armed.
	Timeout, FedAt time.Duration
}
