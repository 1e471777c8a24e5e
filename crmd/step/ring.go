// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package step

import "time"

// RingTimeouts reports the configured timeouts of the ring, at startup and after each change.
type RingTimeouts struct{ Token, Consensus time.Duration }

func (RingTimeouts) event() {}
