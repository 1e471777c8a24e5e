// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"slices"

	"github.com/quorate/quorate/messaging"
)

// versionTerms is the protocol version that introduced document identities, terms, and
// acknowledgements that report what is on disk.
const versionTerms = 5

// A standing describes what kind of quorum a group has.
type standing uint8

const (
	standingUnknown  standing = iota // no member has reported the ring yet
	standingNone                     // the ring has no quorum
	standingWeak                     // the ring has quorum, but some of its nodes have no replica in the group
	standingQuorum                   // the ring has quorum and all its nodes are in the group: a minor term
	standingMajority                 // the ring has quorum and the group is a majority of the voters: a major term
)

// ringReport is one member's view of the ring.
type ringReport struct {
	Quorate bool               `codec:"q,omitempty"`
	Nodes   []messaging.NodeID `codec:"n"` // all configured nodes
	Members []messaging.NodeID `codec:"m"` // the nodes that are in the ring
	Seed    string             `codec:"s"` // used to derive an identity for a document that has none
}

// quorumState holds the current group's [term] and its kind of quorum. It is
// computed only from ordered messages, so all members agree on it after each message.
type quorumState struct {
	standing standing
	nodes    []messaging.NodeID // the configured nodes
	term     term               // the proposed term, for standingQuorum and standingMajority
	// promises has an entry for each member that has answered the proposal: true if it stored the term.
	promises    map[messaging.MemberID]bool
	established bool
	// minor is the election [term] that the group agreed on while it had quorum but no
	// majority. It is kept while some nodes in the ring have no replica in the group,
	// because a restarting node joins the ring before its replica joins the group.
	minor term
}

// isDecided reports whether the group has either agreed on a [term] or found that
// it cannot have one. Only then can writes be acknowledged.
func (a *quorumState) isDecided() bool {
	return a.established || a.standing == standingNone || a.standing == standingWeak
}

// hasTerms reports whether the group's protocol version supports election terms.
func (c *Core) hasTerms() bool { return c.negotiated.version >= versionTerms }

// resetQuorumState forgets the quorum state when a new group forms. The state remains
// unknown until a member reports its view of the ring.
func (c *Core) resetQuorumState() {
	c.auth, c.promiseAt = quorumState{}, 0
	if !c.watchesRing {
		c.auth.standing = standingNone
	}
	c.reportRing()
}

// leaveTerm stops stamping writes with the current election [term]. It is called when this
// replica may have missed writes. Otherwise its write index could overtake that of the
// members that left, and a merge could drop a write that they acknowledged. A new group
// always forms after this call.
func (c *Core) leaveTerm() {
	c.auth, c.promiseAt = quorumState{}, 0
}

// onQuorumView handles a new quorum view.
func (c *Core) onQuorumView(view messaging.QuorumView) {
	report := ringReport{Quorate: view.Quorate, Seed: c.seed}
	for _, n := range view.Nodes {
		report.Nodes = append(report.Nodes, n.ID)
		if n.Member {
			report.Members = append(report.Members, n.ID)
		}
	}
	c.ring = &report
	if view.Ring.Seq > c.ringID.Seq {
		c.ringID = view.Ring
		c.checkpoint()
	}
	c.reportSeq = view.Ring.Seq
	c.reportRing()
}

// reportRing sends this member's view of the ring to the group, unless the view is older
// than the group. Sending a view that is newer than the group is harmless: the group will
// have changed by the time the report arrives, so the members ignore the report.
func (c *Core) reportRing() {
	if c.mode == ModeReady && c.hasTerms() && c.ring != nil && c.reportSeq >= c.ringID.Seq {
		c.send(message{Kind: kindRing, Tag: c.tag, Ring: c.ring})
	}
}

// onRingReport handles a member's view of the ring. It determines what kind of quorum the
// group has, and proposes a term if the group is entitled to one.
func (c *Core) onRingReport(report *ringReport) {
	next := c.standingIn(report)
	if next == c.auth.standing && slices.Equal(report.Nodes, c.auth.nodes) {
		return
	}
	auth := quorumState{standing: next, nodes: report.Nodes}
	if next == standingWeak {
		auth.minor = c.auth.minor
	}
	c.auth, c.promiseAt = auth, 0
	c.hadQuorum = next > standingNone
	c.requireNewStamps()
	switch next {
	case standingMajority:
		c.proposeTerm(term{Major: c.record.Promised.Major + 1}, report.Seed)
	case standingQuorum:
		c.proposeTerm(term{Major: c.record.Promised.Major, Minor: c.record.Promised.Minor + 1}, report.Seed)
	}
	c.answerCompletedWrites()
}

func (c *Core) standingIn(report *ringReport) standing {
	present := nodesOf(c.members)
	switch {
	case !report.Quorate:
		return standingNone
	case c.isMajority(present, report.Nodes):
		return standingMajority
	case countIn(report.Members, present) == len(report.Members):
		return standingQuorum
	}
	return standingWeak
}

// isMajority reports whether the present nodes are certain to have every write that a
// majority acknowledged. First, they must be a majority of the configured nodes. Second,
// they must include a majority of the previous voters, counting only voters that kept
// their disks. The second condition is waived if no node is absent.
func (c *Core) isMajority(present, nodes []messaging.NodeID) bool {
	n := countIn(present, nodes)
	if 2*n <= len(nodes) {
		return false
	}
	voters := c.record.Voters
	witnesses := slices.DeleteFunc(slices.Clone(present), func(id messaging.NodeID) bool {
		return !slices.Contains(c.presentVoters, id)
	})
	if len(voters) == 0 || 2*countIn(witnesses, voters) > len(voters) {
		return true
	}
	// Most of the previous voters have lost their disks or were removed from the node list,
	// and a removed voter may still have a newer document. The group therefore counts as a
	// majority only if all configured nodes are present. It must also include all previous
	// voters, or have written to the document since its last majority.
	written := c.record.Written.Term
	writtenSince := written.Minor > 0 && written.Major == c.record.Term.Major
	return n == len(nodes) && (countIn(present, voters) == len(voters) || writtenSince)
}

// proposeTerm stores a proposed term on disk. No write is counted in that term until enough
// members have stored the term. Otherwise a later group could choose the same term number
// for a different document.
func (c *Core) proposeTerm(t term, seed string) {
	if c.record.ID == "" {
		c.record.ID = inheritedPrefix + shortHash(seed, c.tag)
	}
	c.record.Promised = t
	c.auth.term, c.auth.promises = t, map[messaging.MemberID]bool{}
	c.persist()
	c.promiseAt = c.persisted
}

// answerProposal tells the group whether this member has stored the proposed term. After a failure, the
// member answers again when its disk has recovered.
func (c *Core) answerProposal(ev *Stored) {
	if c.promiseAt == 0 || ev.Index < c.promiseAt || c.mode != ModeReady {
		return
	}
	if ev.Err == nil {
		c.promiseAt = 0
	}
	c.send(message{Kind: kindPromise, Tag: c.tag, Term: new(c.auth.term), Failed: ev.Err != nil})
}

// onPromise handles a member's answer to a proposed [term]. The term takes
// effect once enough members have stored it.
func (c *Core) onPromise(from messaging.MemberID, m message) {
	a := &c.auth
	if a.promises == nil || a.established || *m.Term != a.term {
		return
	}
	a.promises[from] = !m.Failed
	var stored []messaging.NodeID
	for _, member := range c.members {
		if a.promises[member] {
			stored = append(stored, member.Node)
		}
	}
	wanted, least := c.disksNeeded()
	enough := len(stored) >= wanted && (a.standing == standingQuorum || c.isMajority(stored, a.nodes))
	if enough || len(a.promises) == len(c.members) && len(stored) >= least {
		c.establishTerm()
	}
	c.answerCompletedWrites()
}

func (c *Core) establishTerm() {
	c.auth.established, c.promiseAt = true, 0
	c.record.Term = c.auth.term
	if c.auth.standing == standingMajority {
		c.record.Voters, c.record.Voter = c.auth.nodes, true
		c.presentVoters = nodesOf(c.members)
	} else {
		c.auth.minor = c.auth.term
	}
	c.persist()
	c.notice(0, "term established", "term", c.auth.term.String(), "members", len(c.members), "nodes", len(c.auth.nodes))
}

// disksNeeded returns how many disks must store a write or a [term]. The first result is
// the normal number. The second is the minimum, which applies if all other disks have
// failed. If the group has a majority, both numbers are large enough to overlap with any
// later majority.
func (c *Core) disksNeeded() (wanted, least int) {
	if c.auth.standing < standingQuorum {
		return len(c.members)/2 + 1, 1
	}
	n := len(c.auth.nodes)
	return min(len(c.members), n/2+1), min(len(c.members), (n+1)/2)
}

// stampWrite records that the configuration was written under the group's current term and
// quorum state.
func (c *Core) stampWrite() {
	written := &c.record.Written
	switch {
	case c.auth.established && written.Term == c.auth.term:
		written.Index++
	case c.auth.established:
		*written = stamp{Term: c.auth.term, Index: 1}
	case c.auth.standing == standingWeak:
		// In a two-node cluster, a majority acknowledges a write only after both nodes have
		// stored it. If this node has no write from the last proposed [term], then no write
		// from that term was acknowledged by a majority. Advance the stamp to that term, so
		// that the other node's unacknowledged writes cannot win against this one in a
		// merge.
		promised := term{Major: c.record.Promised.Major}
		if len(c.auth.nodes) <= 2 && written.Term.compare(promised) < 0 {
			*written = stamp{Term: promised}
		}
		written.Weak++
	}
}

// claimsQuorum returns the Quorate flag that this member sends during a synchronization.
// Older releases rank documents by this flag first and by version second, and set the flag
// whenever have-quorum is true. This release is stricter, because have-quorum does not
// show which replicas have the document.
func (c *Core) claimsQuorum(sameGroup bool) bool {
	if c.lineage == "" || c.minority || c.root.SelectAttrValue("have-quorum", "0") != "1" {
		return false
	}
	if sameGroup {
		return true // members with an older release claim quorum too, so let the version decide
	}
	if c.auth.established && isConfigured(c.root) {
		return true // the ring has confirmed the quorum, and writes have been acknowledged with it
	}
	// When a majority shrinks, the remaining members still have all its writes. An example
	// is the survivor in a two-node cluster.
	return isConfigured(c.root) && (!c.watchesRing || c.ring != nil && 2*c.syncedSize > len(c.ring.Nodes))
}

func nodesOf(members []messaging.MemberID) []messaging.NodeID {
	nodes := make([]messaging.NodeID, len(members))
	for i, m := range members {
		nodes[i] = m.Node
	}
	return slices.Compact(nodes)
}

// countIn returns the number of nodes that are in both of its arguments.
func countIn(list, set []messaging.NodeID) int {
	n := 0
	for _, id := range list {
		if slices.Contains(set, id) {
			n++
		}
	}
	return n
}
