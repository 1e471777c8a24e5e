// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
)

// This file decides how long a silent peer is tolerated, and ends the wait early if there is evidence that the peer is
// gone.

// suspectAfter is how long a member must be silent before evidence about it is accepted.
const suspectAfter = time.Second

// PeerGone reports the evidence on which a peer is declared down. A [PeerDown] follows it.
type PeerGone struct {
	Peer           messaging.NodeID
	Source, Detail string
}

// PeerResumed reports that a member was heard again after a long silence, and before it was declared down.
type PeerResumed struct {
	Peer    messaging.NodeID
	Silence time.Duration
}

func (*PeerGone) action()    {}
func (*PeerResumed) action() {}

// A suspicion describes the current silence of a peer. Any packet from the peer clears it.
type suspicion struct {
	period         uint64 // see [messaging.Silence.Period]; 0 until the silence has lasted for suspectAfter
	source, detail string // the evidence that was reported during the period, if any
	// priorStall is how long the ring had been stalled when the peer's last packet arrived.
	priorStall time.Duration
}

// SetMembers records which nodes are in the ring.
func (c *Core) SetMembers(members []messaging.NodeID) { c.members = slices.Clone(members) }

// applyConfig derives the settings that are in force from the configured ones.
func (c *Core) applyConfig() {
	c.cfg = c.configured
	c.cfg.NodeLimit = max(c.cfg.NodeLimit, c.cfg.Tolerance)
	if c.cfg.IgnoreRefusals {
		c.cfg.RefusedSilence = max(c.cfg.RefusedSilence, c.cfg.NodeLimit)
	}
}

// NodeLimit returns the time after which a silent peer is declared down in the current ring.
func (c *Core) NodeLimit() time.Duration { return c.cfg.NodeLimit }

// minExtraWait leaves room for switches and firewalls, which can cut a node off from its peers at different moments.
const minExtraWait = 2 * time.Second

// extraWait limits the waits that come on top of the detection of a fault. It does not grow with Config.Tolerance,
// which already includes a consensus timeout. The watchdog leases of the healthy nodes have room for only one more.
func (c *Core) extraWait() time.Duration {
	if added := c.cfg.NodeLimit - c.configured.NodeLimit; added > 0 {
		return min(c.configured.NodeLimit, max(added/2, minExtraWait))
	}
	return c.cfg.NodeLimit
}

// Silences returns the members for which [Core.Gone] would accept evidence, sorted by node.
func (c *Core) Silences() (out []messaging.Silence) {
	for _, id := range c.members {
		if ps := c.peers[id]; ps != nil && ps.up && ps.suspicion.period != 0 {
			out = append(out, messaging.Silence{Node: id, Period: ps.suspicion.period})
		}
	}
	return out
}

// Gone records evidence that a member is gone, and reports whether the evidence is about the member's current silence.
// The next tick declares the member down, unless a packet from it arrives first.
func (c *Core) Gone(e messaging.Evidence) bool {
	if e.Source == "" || !slices.Contains(c.Silences(), messaging.Silence{Node: e.Node, Period: e.Period}) {
		return false
	}
	s := &c.peers[e.Node].suspicion
	s.source, s.detail = e.Source, e.Detail
	return true
}

// tickSuspicions begins a period of silence for each peer that has been silent for long enough.
func (c *Core) tickSuspicions() {
	threshold := max(suspectAfter, c.unusualSilence())
	if threshold >= c.cfg.NodeLimit {
		return // the timeout is as fast as any evidence
	}
	for _, id := range c.order {
		if ps := c.peers[id]; ps.up && ps.suspicion.period == 0 && c.peerSilence(id) >= threshold {
			c.lastPeriod++
			ps.suspicion.period = c.lastPeriod
		}
	}
}

// endSilence is called before a packet from a peer is recorded. It discards the evidence about the peer, and reports a
// long silence of a member.
func (c *Core) endSilence(id messaging.NodeID) []Action {
	ps, silence := c.peers[id], c.peerSilence(id)
	ps.suspicion = suspicion{priorStall: c.stall.length}
	if !ps.up || silence < max(c.unusualSilence(), min(suspectAfter, c.cfg.NodeLimit/2)) || !slices.Contains(c.members, id) {
		return nil
	}
	return []Action{&PeerResumed{Peer: id, Silence: silence}}
}

// isRefused reports whether "port unreachable" errors show that nothing listens at the other end of a link.
func (c *Core) isRefused(p *path) bool {
	return p.refusals >= c.cfg.Refusals && p.silence >= c.cfg.RefusedSilence
}

// hasEvidence reports whether there is evidence that a peer is gone. Refusals count only if every link has them.
func (c *Core) hasEvidence(id messaging.NodeID) bool {
	ps := c.peers[id]
	if ps.suspicion.source != "" {
		return true
	}
	return slices.ContainsFunc(ps.links, func(l int) bool { return ps.paths[l].up }) &&
		!slices.ContainsFunc(ps.links, func(l int) bool { return ps.paths[l].up && !c.isRefused(ps.paths[l]) })
}

// mustHoldEvidence reports whether this node is still waiting for a member that is silent without evidence. No ring
// could form before that member answers, so acting on the evidence about another peer would gain nothing. It could also
// do harm in two ways. The negotiation would leave the silent member only the consensus timeout. And if this node has
// stopped receiving, accusing just one peer would split the healthy nodes; see [Core.shouldDelayPeerDown].
func (c *Core) mustHoldEvidence() bool {
	return slices.ContainsFunc(c.members, func(id messaging.NodeID) bool {
		if !c.Up(id) {
			return false
		}
		silence := c.peerSilence(id)
		return silence >= c.unusualSilence() && silence < c.silenceLimit(id) && !c.hasEvidence(id)
	})
}

// actOnEvidence declares the peers down for which there is evidence. It reports them together.
func (c *Core) actOnEvidence(out []Action) []Action {
	for _, id := range c.order {
		ps := c.peers[id]
		if !ps.up || !c.hasEvidence(id) {
			continue
		}
		if silence := c.peerSilence(id); c.mustHoldEvidence() && (silence < c.silenceLimit(id) || c.shouldDelayPeerDown(id, silence)) {
			continue
		}
		gone := &PeerGone{Peer: id, Source: ps.suspicion.source, Detail: ps.suspicion.detail}
		why := "there is evidence that the node is gone: " + gone.Source
		if gone.Source == "" {
			why = "its kernel refuses packets, so the node's daemon is not running"
			gone.Source, gone.Detail = messaging.EvidencePortClosed, why
		}
		for _, l := range ps.links {
			if ps.paths[l].up {
				out = append(out, markLinkDown(id, ps.paths[l]))
			}
		}
		if !c.cfg.IgnoreRefusals || ps.suspicion.source != "" {
			out = append(out, gone) // otherwise the peer has had the whole timeout
		}
		out = append(out, c.markPeerDown(id, why))
		c.reroute(ps)
	}
	return out
}
