// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"errors"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/messaging"
)

// Replicas can diverge because of a fault, or because two releases apply a write
// differently. There are two checks for this. First, each echo (a member's acknowledgement
// of writes) carries a checksum of the results of the writes so far. Second, the members
// compare digests of the whole document when configuration writes pause, and after every
// checkEvery writes.

// Limits on the history that is kept for comparisons.
const (
	maxChecks   = 8
	maxOutcomes = 1024
)

// digestSample is the digest of the replica's state at one position in the message order.
type digestSample struct {
	n      uint64
	digest string
}

// resultChecksums holds running checksums of recent write results (error codes and
// versions).
type resultChecksums struct {
	sums [maxOutcomes]uint64 // indexed by position
	last uint64
}

func (o *resultChecksums) latest() uint64 { return o.sums[o.last%maxOutcomes] }

func (o *resultChecksums) add(pos uint64, root *etree.Element, err error) {
	const fnvPrime = 1099511628211
	v, code := operation.VersionOf(root), uint64(0)
	if e, ok := errors.AsType[*cib.Error](err); ok {
		code = 1 + uint64(e.Code) //nolint:gosec // exit codes are not negative
	}
	sum := o.latest()
	for _, n := range [...]uint64{code, v.AdminEpoch, v.Epoch, v.NumUpdates} {
		sum = (sum ^ n) * fnvPrime
	}
	o.sums[pos%maxOutcomes], o.last = sum, pos
}

// differsAt reports whether this replica's checksum at position pos differs from sum.
func (o *resultChecksums) differsAt(pos, sum uint64) bool {
	return pos <= o.last && o.last-pos < maxOutcomes && o.sums[pos%maxOutcomes] != sum
}

// echoMatches reports whether the checksum and digest in another member's echo agree with
// those that this replica computed.
func (c *Core) echoMatches(m message) bool {
	for _, ch := range c.checks {
		if ch.n == m.ChkN && ch.digest != m.Chk {
			return false
		}
	}
	return !c.outcomes.differsAt(m.Pos, m.Sum)
}

// onDivergence starts a synchronization after a member is found to have a different
// document.
func (c *Core) onDivergence(from messaging.MemberID, pos uint64) {
	if !c.resyncing {
		c.notice(2, "replicas differ", "node", from.Node, "position", pos, "version", operation.VersionOf(c.root).String())
		c.resyncing = true
		c.send(message{Kind: kindResync, Tag: c.tag})
	}
}

// noteOutcome is called after a message has been applied. It adds the result to the running
// checksum, and schedules comparisons of the members' document digests.
func (c *Core) noteOutcome(from messaging.MemberID, m *message, err error) {
	c.outcomes.add(c.applied, c.root, err)
	if c.applied%checkEvery == 0 {
		c.checks = appendBounded(c.checks, digestSample{c.applied, c.digest()}, maxChecks)
	}
	if m.Kind == kindWrite && m.Meta.Client != controllerClient && m.Req.Section != "status" && from == c.self && len(c.members) > 1 {
		c.compareIn = compareAfter
	}
}

// compareWhenQuiet compares whole documents once the configuration writes have paused.
func (c *Core) compareWhenQuiet() {
	if c.compareIn == 0 {
		return
	}
	c.compareIn--
	if c.compareIn == 0 {
		c.send(message{Kind: kindCompare, Tag: c.tag})
	}
}

// sendDigest makes every member compute the digest of its state at the same position in the
// message order, and send that digest in an echo.
func (c *Core) sendDigest() {
	c.applied++
	c.outcomes.add(c.applied, c.root, nil)
	c.checks = appendBounded(c.checks, digestSample{c.applied, c.digest()}, maxChecks)
	c.wantEcho(false)
}
