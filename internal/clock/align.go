// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package clock

import "time"

// Housekeeping is the period of a daemon's routine checks. A check that is needed less often uses a multiple of it.
const Housekeeping = 2 * time.Second

// UntilMultiple returns the time until the clock next reads a multiple of the period.
//
// [Boottime] reads the same in all processes. Periodic tasks that sleep for the result therefore wake up together, even
// in different daemons. That saves CPU time, because waking an idle process costs more than most of these tasks.
func UntilMultiple(c Clock, period time.Duration) time.Duration { return period - c.Now()%period }
