// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"fmt"
	"time"
)

// Config configures the failure detector. Shorter limits detect a dead node sooner but
// cause more false alarms on busy machines.
type Config struct {
	// Interval is the longest time between two packets to a peer on one link.
	Interval time.Duration
	// Limit is how long a link may be silent before it counts as down, provided that the
	// peer is still heard on another link.
	Limit time.Duration
	// NodeLimit is how long a peer must be silent on all links before it counts as dead. The value is close to the
	// token timeout. A pause or network outage therefore makes a peer count as dead only if it is long enough to break
	// the ring anyway.
	NodeLimit time.Duration
	// Tolerance replaces NodeLimit if it is longer.
	Tolerance time.Duration
	// If IgnoreRefusals is set, a peer gets the whole timeout despite "port unreachable" errors.
	IgnoreRefusals bool
	// Refusals is the number of consecutive "port unreachable" errors after which a peer's
	// daemon is assumed to be dead. Any packet from the peer resets the count.
	Refusals int
	// RefusedSilence is the minimum time that a peer must be silent before it is marked as down because of "port
	// unreachable" errors. Such an error means that the peer's daemon is gone but its machine is up. The peer's
	// resources are then still running, and systemd is about to restart the daemon. The value must therefore leave
	// enough time for that restart. The required silence also prevents forged ICMP errors from marking a live peer as
	// down.
	RefusedSilence time.Duration
	// CheckLoss enables the detection of heavy packet loss. A peer then counts as down while
	// most of its packets are lost, even though some still arrive. While a peer is down (see
	// [Core.Up]), the caller must keep passing its heartbeats to [Core.Beat], and must discard
	// all its other packets.
	CheckLoss bool
	// MaxDelay is the round-trip time at which a peer counts as too slow. A peer is declared down if it stays too
	// slow on all links for the time given by NodeLimit. This check requires that MaxDelay is not zero and that
	// CheckLoss is set.
	MaxDelay time.Duration

	// Mode selects how multiple links to a peer are used. In passive mode, the link
	// with the highest Priority is preferred among equally good links.
	Mode     Mode
	Priority [MaxLinks]uint8
	// Group is indexed by link number. An entry is true if that link uses multicast for packets to
	// all nodes.
	Group [MaxLinks]bool
	// Tuned holds settings for individual links, which override the general settings. If a field of an entry is
	// zero, the link uses the general setting.
	Tuned [MaxLinks]Tuning
	// MTU is the largest packet size to probe, including all headers. Zero disables path
	// MTU discovery. While discovery is enabled, a probe of the current path MTU is sent
	// periodically.
	MTU int
	// ProbeEvery is the interval between attempts to raise the path MTU.
	ProbeEvery time.Duration
}

// Defaults of the detector.
const (
	DefaultInterval = 120 * time.Millisecond
	DefaultRefusals = 3
	// RestartGrace is the default for RefusedSilence: the time allowed for restarting a
	// killed daemon.
	RestartGrace = 1100 * time.Millisecond
	// MinIntervals is the minimum number of heartbeat intervals that Config.Limit must cover.
	MinIntervals = 3
	// The defaults of Config.Limit and Config.NodeLimit are computed from these percentages of the token timeout.
	linkLimitPercent = 60
	nodeLimitPercent = 90
	// maxDelayPercent is the default Config.MaxDelay as a percentage of the token timeout. The rest of the token
	// timeout is left for the token to pass through the other members.
	maxDelayPercent = 80
	// intervalPercent is the default Interval in percent of the token timeout. The result
	// is clamped between minInterval and DefaultInterval.
	intervalPercent = 12
	minInterval     = 10 * time.Millisecond
	// singleLinkPercent is the default heartbeat interval for nodes with a single link, as a percentage of the token
	// timeout. The interval is capped at maxSingleLinkInterval. The cap keeps failure detection fast, because one
	// interval is added to Config.NodeLimit as a margin (see [NodeLimit]).
	singleLinkPercent     = 10
	maxSingleLinkInterval = 250 * time.Millisecond
)

// LoneInterval returns the default heartbeat interval for a node that has only one link. If the token timeout is
// long, the result is longer than [DefaultInterval]. A single link needs fewer heartbeats, because the node does
// not need them to choose between links.
func LoneInterval(token time.Duration) time.Duration {
	return max(min(token*singleLinkPercent/100, maxSingleLinkInterval), minInterval)
}

// DefaultConfig returns the default configuration for a token timeout.
func DefaultConfig(token time.Duration) Config {
	c := Config{Interval: min(DefaultInterval, max(token*intervalPercent/100, minInterval)), Refusals: DefaultRefusals}
	c.Limit = max(token*linkLimitPercent/100, MinIntervals*c.Interval)
	c.NodeLimit = NodeLimit(token, c)
	c.MaxDelay = token * maxDelayPercent / 100
	c.RefusedSilence = RestartGrace
	c.ProbeEvery = DefaultProbeEvery
	for l := range c.Priority {
		c.Priority[l] = DefaultPriority
	}
	return c
}

// NodeLimit returns the default Config.NodeLimit for a token timeout. The result includes a margin of one heartbeat
// interval and two ticks. The margin is needed because a peer can appear silent for longer than a network outage really
// lasts:
//
//   - The peer's last packet may be one interval and half a tick old when the outage begins.
//   - After the outage, the peer is not heard until it sends its next packet.
//   - Silence is measured in whole ticks.
//
// Every outage is tolerated that lasts at most 90% of the token timeout, rounded down to whole intervals.
func NodeLimit(token time.Duration, c Config) time.Duration {
	return max(token*nodeLimitPercent/100+c.Margin(), c.Limit)
}

// Margin returns how much longer than an outage the resulting silence can appear to be; see [NodeLimit].
func (c *Config) Margin() time.Duration { return c.longestInterval() + 2*c.Tick() }

func (c *Config) validate() error {
	if c.NodeLimit < c.Limit {
		return fmt.Errorf("link: the node timeout (%s) must not be less than the link timeout (%s)", c.NodeLimit, c.Limit)
	}
	if c.Interval <= 0 || c.Limit < MinIntervals*c.Interval || c.Refusals < 1 || c.RefusedSilence < 0 {
		return fmt.Errorf("link: invalid heartbeat settings (interval %s, timeout %s, refusals %d): "+
			"the timeout must be at least %d intervals",
			c.Interval, c.Limit, c.Refusals, MinIntervals)
	}
	if err := c.validateTuned(); err != nil {
		return err
	}
	if c.MTU != 0 && (c.MTU < FloorMTU || c.MTU > MaxMTU || c.ProbeEvery <= 0) {
		return fmt.Errorf("link: MTU %d, probe interval %s: the MTU must be between %d and %d and the interval must be positive",
			c.MTU, c.ProbeEvery, FloorMTU, MaxMTU)
	}
	return nil
}
