// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package step

import "time"

// A Lease is the period in which a node may feed its watchdog. Its times are valid only within one boot.
type Lease struct{ From, Until time.Duration }
