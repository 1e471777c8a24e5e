// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"cmp"
	"fmt"
	"time"
)

// A Tuning overrides the monitoring settings for one link.
type Tuning struct {
	// Interval and Limit override the fields of [Config] that have the same names. A Limit
	// above Config.NodeLimit has no effect.
	Interval, Limit time.Duration
	// The field Beats sets how many heartbeats the link monitor must observe before it considers the link good.
	// Almost all of those heartbeats must arrive. The field Samples sets how many probe replies are used to
	// compute the link's average latency.
	Beats, Samples int
}

// The methods interval and limit return the effective Interval and Limit of link l.
func (c *Config) interval(l int) time.Duration { return cmp.Or(c.Tuned[l].Interval, c.Interval) }
func (c *Config) limit(l int) time.Duration    { return cmp.Or(c.Tuned[l].Limit, c.Limit) }

// longestInterval returns the longest heartbeat interval of any link.
func (c *Config) longestInterval() time.Duration {
	out := c.Interval
	for l := range c.Tuned {
		out = max(out, c.interval(l))
	}
	return out
}

// Tick returns the nominal interval between calls to [Core.Tick].
func (c *Config) Tick() time.Duration {
	least := c.Interval
	for l := range c.Tuned {
		least = min(least, c.interval(l))
	}
	return least / 3
}

func (c *Config) validateTuned() error {
	for l, t := range c.Tuned {
		if t.Interval < 0 || t.Beats < 0 || t.Beats > MaxBeats || t.Samples < 0 || c.limit(l) < MinIntervals*c.interval(l) {
			return fmt.Errorf("link: invalid heartbeat settings for link %d "+
				"(interval %s, timeout %s, %d heartbeats, %d samples): "+
				"the timeout must be at least %d intervals, and the number of heartbeats must be at most %d",
				l, c.interval(l), c.limit(l), t.Beats, t.Samples, MinIntervals, MaxBeats)
		}
	}
	return nil
}
