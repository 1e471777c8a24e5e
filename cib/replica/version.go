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

// These constants give the range of protocol versions that this release supports. The following list shows what
// each version added:
//
//  1. the basic protocol;
//  2. request IDs, so that a retry gets the first result;
//  3. ACL checks on every replica;
//  4. batched attribute updates, and attribute properties that are shared by all nodes;
//  5. document identities, terms, echoes that report what is on disk, and attribute deletions
//     that name the node;
//  6. digests that cover the codes of remembered errors instead of their texts.
const (
	Oldest protocol.Version = 1
	Newest protocol.Version = 6
)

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
// third counts all members.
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

// gainTermsBefore tries to switch the group to a protocol version that has terms (see [term]). It is called before
// an administrator's write is sent. If every remaining member supports terms, the method starts a synchronization,
// which negotiates the newer version.
//
// Under the older version, the write gets no write number ([stamp]), so it could be lost in a later merge with a member
// that has left. The synchronization costs nothing extra: the write would cause one anyway (see [Core.noteOutcome]).
func (c *Core) gainTermsBefore(m *message) {
	if c.hasTerms() || c.mode != ModeReady || len(c.members) == 1 || m.Kind != kindWrite || m.Meta.Client == controllerClient {
		return
	}
	lacksTerms := func(id messaging.MemberID) bool { return c.negotiated.supportedBy[id].Newest < versionTerms }
	if effectOfRepetition(m.Req) == repeatsConfig && !slices.ContainsFunc(c.members, lacksTerms) {
		c.resync()
	}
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
	old := who
	if t.supportedBy[m].Oldest > t.version {
		old = "the other nodes"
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
