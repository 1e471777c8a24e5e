// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"slices"

	"github.com/quorate/quorate/messaging"
)

// isOutdated reports whether the status section that a merge has chosen is outdated. It is
// outdated if it comes from a member that was absent while the rest of the cluster continued
// to run. The tickets in such a section cannot be trusted. The rest of the cluster might have
// begun to revoke a ticket, and lost power before the revocation was complete.
//
// A status section is not outdated merely because other members have had a later minor [term]. With two_node, both
// partitions might have kept quorum. A section can also be current even though it comes from a snapshot, or from a
// replica that had dropped out of its group.
func (c *Core) isOutdated(source statement) bool {
	own := source.Record
	if own.ID != c.record.ID {
		return false
	}
	missedTerm := own.Promised.Major < c.record.Term.Major || source.LostQuorum && own.Term.compare(c.record.Term) < 0
	return missedTerm && !source.InTerm || c.sync.states.mayHaveMissedPromise(source)
}

// mayHaveMissedPromise reports whether another group might have run the cluster, without the source, under a term that
// it has only promised. A group recovers resources before its term is established, and a failed disk can keep it from
// ever establishing the term.
//
// The numbers of such terms cannot be ordered, because the node with the failed disk forgets them when it restarts.
// Any other group's promise therefore counts, unless it precedes the source's established term.
func (s statements) mayHaveMissedPromise(source statement) bool {
	own := source.Record
	if s.isUnbrokenMajority(source) {
		return false
	}
	// A source that has not lost quorum may have been paused. That matters only outside a minor term, which can continue
	// beside other groups. A snapshot is current, because it is used only if the ring has not changed.
	mayHavePaused := own.Promised.Minor == 0 && !source.Resumed
	for _, st := range s {
		for _, p := range []promise{st.Record.promise(), st.Unstored} {
			isShared := p.Group == own.PromisedIn || p.Group == source.Unstored.Group
			if p.Document != own.ID || isShared || p.Term.compare(own.Term) <= 0 {
				continue
			}
			if source.LostQuorum || mayHavePaused && p.Term.Major > own.Term.Major {
				return true
			}
		}
	}
	return false
}

// A promise describes a proposed [term] that a replica has seen.
type promise struct {
	Document string `codec:"d,omitempty"` // see record.ID
	Term     term   `codec:"t"`
	Group    string `codec:"g,omitempty"` // see record.PromisedIn
}

func (r *record) promise() promise { return promise{r.ID, r.Promised, r.PromisedIn} }

// isUnbrokenMajority reports whether a majority of the voters comes straight from the source's group. No other majority
// can then have existed since that group formed.
func (s statements) isUnbrokenMajority(source statement) bool {
	voters := source.Record.Voters
	if len(voters) == 0 {
		voters = source.Record.NextVoters
	}
	return 2*countAmong(s.groupOf(source), voters) > len(voters)
}

// groupOf returns, in any order, the nodes whose replicas come straight from the source's group.
func (s statements) groupOf(source statement) []messaging.NodeID {
	var nodes []messaging.NodeID
	for m, st := range s {
		if st.Running && st.Lineage == source.Lineage {
			nodes = append(nodes, m.Node)
		}
	}
	return nodes
}

// promisedIn returns the value of record.PromisedIn for a merged record. If the members have open promises from
// different groups, the result is a new name, so that an absent member of any of those groups sees a foreign promise.
func (s statements) promisedIn(members []messaging.MemberID, merged *record) string {
	var groups []string
	for _, m := range members {
		if r := s[m].Record; r.ID == merged.ID && r.Promised.compare(merged.Term) > 0 {
			groups = append(groups, r.PromisedIn)
		}
	}
	slices.Sort(groups)
	switch groups = slices.Compact(groups); len(groups) {
	case 0:
		return merged.PromisedIn
	case 1:
		return groups[0]
	}
	return shortHash(groups)
}
