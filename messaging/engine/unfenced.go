// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
)

// This file adapts the detection of faults to a cluster that does not fence. Only the quorum lease then keeps a node
// that is cut off from running its resources beside the other nodes.
//
// The automatic lease is barely longer than the wait for a silent node, so that it adds little to a failover. A lease
// of that length would also expire on the healthy nodes whenever the ring stalls. A node therefore keeps its automatic
// lease for as long as enough members for quorum answer its probes.

// setFencing handles a write of [messaging.FencingKey].
func (b *Bus) setFencing(ctx context.Context, entry messaging.CmapEntry) error {
	values := []string{messaging.FencingAll, messaging.FencingSome, messaging.FencingNone}
	if !slices.Contains(values, entry.Value) {
		return fmt.Errorf("%w: %s must be one of %q", messaging.ErrInvalid, entry.Key, values)
	}
	return b.e.call(ctx, func() {
		e := b.e
		if e.cfg.fencing == entry.Value {
			return
		}
		e.cfg.fencing = entry.Value
		e.setCmapStr(entry.Key, entry.Value)
		if err := e.links.Reconfigure(e.cfg.linkConfig()); err != nil {
			e.fail(err)
			return
		}
		e.adjustLease()
	})
}

// hasAutomaticLease reports whether the quorum lease is on because fencing is off. With two_node, both sides of a split
// are quorate, so a lease would protect nothing.
func (c *Config) hasAutomaticLease() bool {
	return c.fencing == messaging.FencingNone && c.Lease == 0 && !c.NoAutomaticLease && !c.Quorum.TwoNode && !c.Quorum.Off
}

// leaseLength returns the length of the quorum lease, or 0 if it is off. The automatic lease is as long as the outage that
// the link monitor tolerates, plus two hold times, because it may count from a token that is that much older than the outage.
func (c *Config) leaseLength() time.Duration {
	if !c.hasAutomaticLease() {
		return c.Lease
	}
	return max(c.Link.NodeLimit, c.Link.Tolerance) - c.Link.Margin() + 2*c.tokenHold()
}

func (c *Config) tokenHold() time.Duration {
	timers := c.Totem
	timers.Derive()
	return timers.Hold
}

// adjustLease applies a change of the settings from which the automatic lease is derived.
func (e *Engine) adjustLease() {
	a, length := &e.arbitration, e.cfg.leaseLength()
	if length == a.lease.Length() {
		return
	}
	e.cfg.Log.Info("quorum lease changed", "from", a.lease.Length(), "to", length, "fencing", e.cfg.fencing)
	a.lease.SetLength(e.cfg.Clock.Now(), length)
	e.publishView()
}

// prolongAutomaticLease keeps the automatic lease valid while the token is overdue, provided that enough members have
// answered a probe during the first half of the lease. The link monitor does not count a pause of this process, so a
// pause of all nodes ends no lease.
//
// The lease then counts from one hold time before those answers. A member that has sent one has received its last token
// no earlier, unless the ring had already stalled, so it waits at least as long.
func (e *Engine) prolongAutomaticLease() {
	a := &e.arbitration
	if !e.cfg.hasAutomaticLease() || a.expired {
		return
	}
	half := a.lease.Length() / 2
	until := e.now + half - e.cfg.tokenHold()
	if at, bounded := a.lease.Until(); !bounded || at >= until {
		return
	}
	answering := slices.DeleteFunc(slices.Clone(e.countedSet), func(id messaging.NodeID) bool {
		return id != e.cfg.Self && !e.links.HasAnsweredWithin(id, half)
	})
	// A quorum device decides for itself when its vote ends, and is undecided while a ring forms.
	if e.votes.KeepsQuorum(answering) || e.cfg.Device.Arbiter != nil && !e.votes.Hopeless(answering) {
		a.prolonged = until
	}
}

// leaseEnd returns the time at which the quorum lease expires. The result ok is false if it never expires.
func (e *Engine) leaseEnd() (at time.Duration, ok bool) {
	at, ok = e.arbitration.lease.Until()
	return max(at, e.arbitration.prolonged), ok
}
