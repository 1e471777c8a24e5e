// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package step

import "time"

// A Lease is the period in which a node may feed its watchdog. Its times are valid only within one boot.
type Lease struct {
	From, Until time.Duration
	// Timeout is the timeout with which the watchdog was last fed, and FedAt is when the controller decided on
	// that feed. The two fields tell a restarted controller that the watchdog is armed.
	Timeout, FedAt time.Duration
}
