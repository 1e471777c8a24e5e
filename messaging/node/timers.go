// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"cmp"
	"fmt"
	"time"

	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/totem"
)

func linkConfig(c *conf.Config, t totem.Config) link.Config {
	l := link.DefaultConfig(t.Token)
	l.CheckLoss = true
	if len(c.Links()) < 2 {
		l.Interval = link.LoneInterval(t.Token)
	}
	l.Interval = c.Timers.HeartbeatInterval.Millis(l.Interval)
	l.Limit = max(c.Timers.LinkDown.Millis(l.Limit), link.MinIntervals*l.Interval)
	l.Mode = map[string]link.Mode{"passive": link.Passive, "active": link.Active, "rr": link.RoundRobin}[c.LinkMode]
	for n, f := range c.Interfaces {
		l.Priority[n] = uint8(f.Priority.Or(link.DefaultPriority))
		l.Tuned[n] = linkTuning(f, &l)
	}
	l.NodeLimit = max(c.Timers.NodeDown.Millis(defaultNodeLimit(t.Token, l)), l.Limit)
	l.IgnoreRefusals = c.IgnoreClosedPorts
	if c.Timers.Consensus.Set && !c.Timers.NodeDown.Set {
		// corosync tolerates a pause of token + consensus.
		l.Tolerance = t.Token + t.Consensus + l.Margin()
	}
	// Run path MTU discovery even if knet_mtu is set. Without discovery, one node might keep sending packets that
	// are too large for the network. The other nodes would fail to receive those packets and would leave the ring,
	// although they are healthy.
	l.MTU = min(cmp.Or(c.KnetMTU, c.NetMTU), link.MaxMTU)
	l.ProbeEvery = time.Duration(c.ProbeEvery.Or(uint64(link.DefaultProbeEvery/time.Second))) * time.Second
	return l
}

// defaultNodeLimit returns the default of node_down_timeout. It tolerates a silence of 90% of the token timeout. From the
// default timeout upward it tolerates at least that default, so that two nodes survive a pause of 3 s too.
func defaultNodeLimit(token time.Duration, l link.Config) time.Duration {
	limit := link.NodeLimit(token, l)
	if token < conf.DefaultToken {
		return limit
	}
	return max(limit, conf.DefaultToken+l.Margin())
}

// maxDefaultHold limits the default time for which an idle ring holds the token. It is just below the longest default
// heartbeat interval, so the token arrives when the nodes wake up anyway. A quorum lease counts from the last token but
// one, so a longer hold would make it slow.
const maxDefaultHold = 240 * time.Millisecond

// defaultHold returns the default of totem.hold.
func defaultHold(t totem.Config) time.Duration {
	t.Derive()
	return min(t.Hold, maxDefaultHold)
}

// leaseHolds is the part of the quorum lease that is not available for waiting for a silent node, in token hold times.
// An idle ring holds the two tokens from which the lease counts, and may hold the two that renew it in the next ring.
const leaseHolds = 4

// fitToleranceToLease shortens the wait for a silent node if the other nodes' quorum leases would expire during it.
func fitToleranceToLease(s Source, cfg *engine.Config) {
	reserve := leaseHolds*cfg.Totem.Hold + cfg.Device.Failover
	if l := &cfg.Link; cfg.Lease > 0 && l.Tolerance > max(cfg.Lease-reserve, l.NodeLimit) {
		needed := l.Tolerance + reserve
		l.Tolerance = max(cfg.Lease-reserve, l.NodeLimit)
		s.Log.Warn("quorum.lease is too short to wait token + consensus for a silent node; raise it to tolerate such pauses",
			"lease", cfg.Lease, "needed", needed.Round(time.Millisecond), "tolerated", l.Tolerance.Round(time.Millisecond))
	}
}

// linkTuning converts an interface section of corosync.conf to settings for the link monitor. Quorate sends heartbeats
// instead of knet's ping and pong packets, so the settings for those packets apply to heartbeats.
func linkTuning(f conf.Interface, l *link.Config) link.Tuning {
	t := link.Tuning{
		Interval: f.PingInterval.Millis(0), Limit: f.PingTimeout.Millis(0),
		Beats: int(min(f.PongCount.Or(0), link.MaxBeats)), Samples: int(f.PingPrecision.Or(0)),
	}
	if t.Interval != 0 || t.Limit != 0 {
		t.Limit = max(cmp.Or(t.Limit, l.Limit), link.MinIntervals*cmp.Or(t.Interval, l.Interval))
	}
	return t
}

// tokenPatience returns how much longer a node waits for the token after the token timeout has
// passed. This extra time applies only while all members are still sending heartbeats. For a
// short timeout, the extra time is twice the token timeout.
//
// The extra time is capped at the consensus timeout or two seconds, whichever is longer. The
// cap is needed because a faulty member can send heartbeats but receive nothing. The ring then
// stalls for the whole extra time before that member is removed. A much longer stall would
// make the watchdogs of the healthy members fire.
func tokenPatience(t totem.Config) time.Duration {
	t.Derive()
	return min(2*t.Token, max(t.Consensus, 2*time.Second))
}

// defaultTokenWarning is the default time that a node waits for the token before it logs a warning. The value is a
// percentage of the token timeout.
const defaultTokenWarning = 75

// defaultNetworkDelay is the default of max_network_delay, in milliseconds. It is used
// only with heartbeat_failures_allowed.
const defaultNetworkDelay = 50

// shortenTokenTimeout applies heartbeat_failures_allowed, if that key is set. The token timeout
// becomes heartbeat_failures_allowed × token_retransmit + max_network_delay. The other timers keep
// the values derived from the configured token timeout. If the new timeout would not be shorter,
// the function changes nothing and returns an explanation.
func shortenTokenTimeout(c *conf.Config, t *totem.Config) (fault string) {
	allowed := c.Timers.HeartbeatFailures.Or(0)
	if allowed == 0 {
		return ""
	}
	t.Derive()
	limit := time.Duration(allowed)*t.TokenRetransmit + time.Duration(c.Timers.MaxNetworkDelay.Or(defaultNetworkDelay))*time.Millisecond
	if limit >= t.Token {
		return fmt.Sprintf("%d × token_retransmit (%d ms) + max_network_delay adds up to %d ms, "+
			"but must be less than the token timeout (%d ms)",
			allowed, t.TokenRetransmit.Milliseconds(), limit.Milliseconds(), t.Token.Milliseconds())
	}
	t.Token = limit
	return ""
}
