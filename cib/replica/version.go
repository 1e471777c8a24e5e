// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
)

// These constants give the range of protocol versions that this release supports. Release ad9bb27 speaks version 5. In
// version 6, digests cover the codes of remembered errors instead of their texts.
const (
	Oldest protocol.Version = 5
	Newest protocol.Version = 6
)

// versionAssured is the first protocol version in which the ranking of documents uses record.Assured.
const versionAssured protocol.Version = 6

// supported returns the protocol versions that a member claims to support.
func (s *statement) supported() protocol.Range {
	version := func(n int) protocol.Version { return protocol.Version(min(max(n, 1), 255)) } //nolint:gosec // the value is clamped to the range of the type
	return protocol.Range{Oldest: version(s.Min), Newest: version(s.Max)}
}

// negotiation is the result of the protocol version negotiation in a synchronization.
type negotiation struct {
	version protocol.Version
	// supportedBy holds the versions that each member supports.
	supportedBy map[messaging.MemberID]protocol.Range
	// refused lists the members that do not support the negotiated version. The group
	// continues without them.
	refused []messaging.MemberID
}

// negotiateVersion finds the highest protocol version that all members support. If there is no such version, it chooses
// the version with the most supporters. Supporters are counted in up to three rounds, and each later round only breaks
// a tie. The first round counts the running members that have quorum, the second counts all running members, and the
// third counts all members. All releases must compute the same result.
func negotiateVersion(
	members []messaging.MemberID,
	supportedBy map[messaging.MemberID]protocol.Range,
	states map[messaging.MemberID]statement,
) negotiation {
	type option struct {
		version             protocol.Version
		quorate, running, n int
	}
	best := option{}
	for _, m := range members {
		if _, stated := states[m]; !stated {
			continue // the version must be supported by a responsive member
		}
		o := option{version: supportedBy[m].Newest}
		for _, other := range members {
			if !includes(supportedBy[other], o.version) {
				continue
			}
			o.n++
			st, stated := states[other]
			// Count an unresponsive member as running, because it was part of a working group before it stopped
			// responding.
			if st.Running || !stated {
				o.running++
			}
			if st.Running && st.Quorate {
				o.quorate++
			}
		}
		if cmp.Or(cmp.Compare(o.quorate, best.quorate), cmp.Compare(o.running, best.running),
			cmp.Compare(o.n, best.n), cmp.Compare(o.version, best.version)) > 0 {
			best = o
		}
	}
	t := negotiation{version: best.version, supportedBy: supportedBy}
	for _, m := range members {
		if !includes(supportedBy[m], t.version) {
			t.refused = append(t.refused, m)
		}
	}
	return t
}

func includes(r protocol.Range, v protocol.Version) bool { return r.Oldest <= v && v <= r.Newest }

// applyNegotiation adopts the result of the version negotiation. It reports whether this
// replica remains in the group.
func (c *Core) applyNegotiation(t negotiation) bool {
	for _, m := range t.refused {
		if m != c.self {
			c.notice(1, "a node is excluded from CIB replication", "node", m.Node, "why", t.exclusionMessage(m))
		}
	}
	t.refused = append(t.refused, c.negotiated.refused...) // keep those excluded by earlier synchronizations
	c.negotiated = t
	c.members = c.withoutExcluded(c.members)
	if !slices.Contains(t.refused, c.self) {
		return true
	}
	c.mode, c.sync, c.fresh = ModeRefused, syncState{}, freshness{}
	c.lineage, c.continuing = "", nil // an excluded replica's status section becomes outdated
	c.notice(2, "this node is excluded from CIB replication", "why", t.exclusionMessage(c.self))
	for _, o := range c.pendingInOrder() {
		o.err = c.excludedError()
		if o.applied {
			o.err = &cib.Error{
				Code: cib.CodeTimeout,
				Msg:  "It is not known whether the change took effect: " + t.exclusionMessage(c.self),
				What: cib.OutcomeOpen,
			}
		}
		c.finish(o)
	}
	c.waits = nil
	return false
}

// exclusionMessage returns a message that explains why a member is excluded and which nodes to
// upgrade.
func (t *negotiation) exclusionMessage(m messaging.MemberID) string {
	who := fmt.Sprintf("node %d", m.Node)
	old, version := who, t.supportedBy[m].Newest
	if t.supportedBy[m].Oldest > t.version {
		old, version = "the other nodes", t.version
	}
	if version < Oldest {
		old += " to release ad9bb27 first"
	}
	return fmt.Sprintf("%s speaks CIB protocol %v, but the cluster uses %d: upgrade %s", who, t.supportedBy[m], t.version, old)
}

func (c *Core) excludedError() error {
	return &cib.Error{Code: cib.CodeProtocol, Msg: "Change is refused: " + c.negotiated.exclusionMessage(c.self), What: cib.OutcomeLater}
}

// withoutExcluded returns the given members, minus the excluded ones.
func (c *Core) withoutExcluded(members []messaging.MemberID) []messaging.MemberID {
	return slices.DeleteFunc(slices.Clone(members), func(m messaging.MemberID) bool { return slices.Contains(c.negotiated.refused, m) })
}
