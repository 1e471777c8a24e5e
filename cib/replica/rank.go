// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/messaging"
)

// controllerClient is the client name under which the controllers write.
const controllerClient = "crmd"

// choice names the members whose configuration and status section the group adopts in a
// synchronization. All members compute the same choice.
type choice struct {
	config, status messaging.MemberID
}

// statements holds each member's description of its document during a synchronization.
type statements map[messaging.MemberID]statement

// rank chooses the members whose configuration and status the group will use. See
// docs/design/cib.md for why the chosen configuration contains every acknowledged write.
func (s statements) rank(members []messaging.MemberID) choice {
	byIdentity := map[string][]messaging.MemberID{}
	for _, m := range members {
		st := s[m]
		if !slices.ContainsFunc(members, func(other messaging.MemberID) bool { return st.yieldsTo(s[other]) }) {
			id := s.identityOf(m)
			byIdentity[id] = append(byIdentity[id], m)
		}
	}
	var best []messaging.MemberID
	for _, id := range slices.Sorted(maps.Keys(byIdentity)) {
		best = append(best, s.bestOfIdentity(byIdentity[id]))
	}
	best = s.withHighestKey(best, func(st statement) uint64 { return st.Version.AdminEpoch })
	if slices.ContainsFunc(best, s.succeedsImport) {
		best = slices.DeleteFunc(best, func(m messaging.MemberID) bool {
			rec := s[m].Record
			return rec.precedesTerms()
		})
	}
	// The remaining documents have different identities (record.ID), so their election terms cannot
	// be compared.
	config := slices.MaxFunc(best, func(a, b messaging.MemberID) int {
		return cmp.Or(compareBool(s[a].Configured, s[b].Configured), s.compareByVersion(a, b))
	})
	return choice{config: config, status: s.bestStatus(members, config)}
}

// identityOf returns the document identity (record.ID) by which member m is grouped for
// ranking.
//
// An imported document (see [record]) has no identity until the first term is proposed for it. The ranking ignores that
// new identity until some member has had quorum with it. Until then, identityOf returns "", so the document is ranked
// with the documents that have no identity.
func (s statements) identityOf(m messaging.MemberID) string {
	own := s[m].Record
	for _, other := range s {
		if other.Record.ID == own.ID && (!other.Record.precedesTerms() || other.Record.Written != (stamp{})) {
			return own.ID
		}
	}
	return ""
}

// yieldsTo reports whether the receiver's document must lose a merge against a rival document
// (the argument other), regardless of their versions. The receiver loses if all of the
// following hold:
//
//   - Its document has never had quorum.
//   - The two documents have different identities.
//   - The rival might contain acknowledged writes, because it was written with quorum, or
//     was imported.
//
// There are three exceptions, in which yieldsTo returns false:
//
//   - Both documents were imported, and neither has had a term.
//     [statements.bestOfIdentity] decides between such documents.
//   - An administrator has given the receiver's document a higher admin_epoch than the rival's.
//   - The receiver's document was imported at a higher version than the rival's, so it might
//     contain writes that were acknowledged before the import.
//
// The last exception normally compares the versions at which the two documents were imported.
// It uses the rival's current version instead if the rival has been written with quorum, or if
// the receiver's document has been erased.
func (s *statement) yieldsTo(other statement) bool {
	neverHadQuorum := s.Record.Term == (term{}) && s.Record.Written == (stamp{})
	// The other document might have acknowledged writes up to this version.
	protected := other.Record.inherited(other.Version)
	// Erasing a document increments its admin_epoch. A schema upgrade does so too, and is treated in the same way.
	wasErased := s.Version.AdminEpoch > s.Record.inherited(s.Version).AdminEpoch
	wasWritten := other.Record.lastWriteTerm() != (term{}) || other.Record.Written != (stamp{})
	if wasWritten || wasErased && protected != (cib.Version{}) {
		protected = other.Version
	}
	otherIsInUse := other.Configured && protected != (cib.Version{}) && (other.Record.Term != (term{}) || !s.Record.precedesTerms())
	mayHaveWrites := compareEpochs(s.Record.inherited(s.Version), protected) > 0
	return neverHadQuorum && otherIsInUse && s.Record.ID != other.Record.ID &&
		!mayHaveWrites && s.Record.AdminEpoch <= other.Version.AdminEpoch
}

// succeedsImport is used when member m merges with a node whose document has just been imported, as after a missed
// software upgrade. It reports whether m's document must win the merge, regardless of the versions of the two documents.
// The document of m wins if it meets all of the following conditions:
//
//   - It was originally imported too.
//   - It was later modified with quorum.
//   - Either most of its voters (see record.Voter) are present, or m's group has quorum and
//     made its latest write without a majority.
//
// Quorum alone is not enough for m to win, because a quorum device can give m quorum while m's document is outdated.
// Consider a two-node cluster in which m's peer has all of m's writes. The peer is downgraded and then makes further
// writes without m. The peer looks like a node that missed the upgrade, but its document is the newer one.
func (s statements) succeedsImport(m messaging.MemberID) bool {
	rec := s[m].Record
	if !strings.HasPrefix(rec.ID, inheritedPrefix) || rec.Written.Term == (term{}) || rec.precedesTerms() {
		return false
	}
	var witnesses []messaging.NodeID
	for member, st := range s {
		if st.Record.ID != rec.ID {
			continue
		}
		if (st.InTerm || st.Survivor) && st.Record.hasUnsharedWrite() {
			return true
		}
		if st.Record.Voter {
			witnesses = append(witnesses, member.Node)
		}
	}
	return 2*countAmong(witnesses, rec.Voters) > len(rec.Voters)
}

// hasUnsharedWrite reports whether the latest write was made without a majority, and no major [term] has begun since.
func (r *record) hasUnsharedWrite() bool {
	return r.Written.withoutMajority() && r.Written.Term.Major >= r.Term.Major
}

// bestOfIdentity returns the member that has the best document. All candidates' documents must have
// the same identity (see [statements.identityOf]), which may be empty.
func (s statements) bestOfIdentity(members []messaging.MemberID) messaging.MemberID {
	lacksIdentity := s.identityOf(members[0]) == ""
	members = s.withHighestKey(members, func(st statement) uint64 {
		if lacksIdentity {
			return st.Version.AdminEpoch
		}
		return st.Record.AdminEpoch
	})
	members = s.withHighestKey(members, func(st statement) uint64 {
		if st.Configured || st.Record.Written != (stamp{}) {
			return 1
		}
		return 0
	})
	if lacksIdentity {
		// None of these documents has had a term. An acknowledged write with quorum can therefore date only from before
		// the document was imported. Rank the documents by their version at the time of the import, and use the current
		// version only to break a tie. Otherwise, later writes without quorum could outrank the acknowledged writes.
		return slices.MaxFunc(members, func(a, b messaging.MemberID) int {
			x, y := s[a], s[b]
			return cmp.Or(
				compareBool(x.Quorate, y.Quorate),
				compareEpochs(x.Record.inherited(x.Version), y.Record.inherited(y.Version)),
				s.compareByVersion(a, b),
			)
		})
	}
	// Keep the documents from the latest major [term] as candidates, because they contain every write that a majority
	// of the replicas has acknowledged. A document from an earlier term remains a candidate only if it might have
	// acknowledged writes that those documents lack. That is possible in two cases. In the first case, the earlier
	// document's last write was made without a majority, as two_node allows. In the second case, the earlier document
	// has a different node list and a more recent write than the documents from the latest major term.
	all := slices.Clone(members)
	members = slices.DeleteFunc(members, func(m messaging.MemberID) bool {
		latest := s.withHighestKey(s.inSeriesOf(m, all), func(st statement) uint64 { return st.Record.lastMajor() })
		return !slices.Contains(latest, m) && !s.wroteWithoutMajority(m, latest) && !s.wroteWithOtherNodeList(m, latest)
	})
	// Handle no-op writes, which are writes that changed nothing. An acknowledged no-op write must outrank the writes
	// that a majority made in earlier terms, just as a real write does. A no-op write normally gets no write number
	// ([stamp]), so the comparison of stamps below does not see it. Use record.Repeated instead, which holds the term
	// of the latest no-op write. Find the highest Repeated term among the candidates. Drop a candidate if its last
	// write was made by a majority in an earlier term.
	repeated := s.withHighestKey(members, func(st statement) uint64 { return st.Record.Repeated.Major })
	members = slices.DeleteFunc(members, func(m messaging.MemberID) bool {
		own := s[m].Record
		return !own.Written.withoutMajority() && own.lastWriteTerm().compare(s[repeated[0]].Record.Repeated) < 0
	})
	// In a two-node cluster, prefer a document that has "weak" writes (see [stamp]). Node A
	// makes weak writes while node B is in the ring but runs no replica.
	//
	// A's document may win even if B's has more writes from the same term, because B's extra writes cannot have been
	// acknowledged. An acknowledged write would have been applied by both nodes, so A could lack it only by losing it.
	// However, a node that has lost writes never makes weak writes.
	pair := !slices.ContainsFunc(members, func(m messaging.MemberID) bool { return len(s[m].Record.Voters) > 2 })
	return slices.MaxFunc(members, func(a, b messaging.MemberID) int {
		x, y := s[a], s[b]
		return cmp.Or(
			x.Record.Written.Term.compare(y.Record.Written.Term),
			compareBool(x.Survivor, y.Survivor),
			compareBool(pair && x.Record.Written.Weak > 0, pair && y.Record.Written.Weak > 0),
			cmp.Compare(x.Record.Written.Index, y.Record.Written.Index),
			cmp.Compare(x.Record.Written.Weak, y.Record.Written.Weak),
			x.Record.lastWriteTerm().compare(y.Record.lastWriteTerm()),
			x.Record.Term.compare(y.Record.Term),
			s.compareByVersion(a, b),
		)
	})
}

// inSeriesOf filters a list of members. It keeps a member if that member's major [term] numbers can be compared with
// those of member m (see record.Series).
func (s statements) inSeriesOf(m messaging.MemberID, members []messaging.MemberID) []messaging.MemberID {
	own := s[m].Record
	return slices.DeleteFunc(slices.Clone(members), func(o messaging.MemberID) bool {
		other := s[o].Record
		return !own.isInSeriesOf(&other)
	})
}

// wroteWithoutMajority reports whether the last write of member m was made without a majority, and might therefore be
// missing from the other members' documents. The argument others lists the other members. The caller must have checked
// that they have had a later major term than m.
func (s statements) wroteWithoutMajority(m messaging.MemberID, others []messaging.MemberID) bool {
	own := s[m].Record
	return own.Written.withoutMajority() && !slices.ContainsFunc(others, func(o messaging.MemberID) bool {
		other := s[o].Record
		return other.outlived(&own)
	})
}

// wroteWithOtherNodeList reports whether member m has a more recent write than each of the
// other members, and also a different node list from each of them. "More recent" means from a
// later [term].
//
// The other members might lack m's write even if a majority acknowledged it. The reason is that the majorities of two
// different node lists need not have a node in common.
func (s statements) wroteWithOtherNodeList(m messaging.MemberID, others []messaging.MemberID) bool {
	own := s[m].Record
	return !slices.ContainsFunc(others, func(o messaging.MemberID) bool {
		other := s[o].Record
		return sameCluster(own.Voters, other.Voters) || own.Written.Term.compare(other.lastWriteTerm()) <= 0
	})
}

// bestStatus chooses the member whose status section is the most current.
func (s statements) bestStatus(members []messaging.MemberID, config messaging.MemberID) messaging.MemberID {
	recordOf := func(st statement) record { // Terms can be compared only within one identity.
		if st.Record.ID != s[config].Record.ID {
			return record{}
		}
		return st.Record
	}
	termOf := func(st statement) term { return recordOf(st).Term }
	status := slices.MaxFunc(members, func(a, b messaging.MemberID) int {
		x, y := s[a], s[b]
		return cmp.Or(
			compareBool(x.Running, y.Running),
			compareBool(x.Resumed, y.Resumed),
			x.ResumedAt.Compare(y.ResumedAt),
			compareBool(s.hasQuorum(a), s.hasQuorum(b)),
			// Compare only the major numbers of the terms at this point, so that a member does not win merely because
			// it alone has established a term. For example, members A and B both promise a major term, but only A
			// establishes it, while B continues in a minor term. B's minor term has the same major number as A's term,
			// so the two members tie here.
			cmp.Compare(termOf(x).Major, termOf(y).Major),
			// Prefer a member that holds a ticket before comparing minor terms. With two_node, both partitions may
			// have quorum and increment the minor number independently.
			compareBool(x.HoldsTicket, y.HoldsTicket),
			termOf(x).compare(termOf(y)),
			// Prefer a status section that was in use while a term was established. Comparing the terms is not
			// enough: a rebooted node still reports the term from its disk, although its status section is new.
			compareBool(x.SectionHadTerm, y.SectionHadTerm),
			// A group with a failed disk can run the cluster under a term that it has only promised. The higher number is
			// usually the later one. If it is not, [Core.isOutdated] keeps the choice safe.
			recordOf(x).Promised.compare(recordOf(y).Promised),
			cmp.Compare(s.countIdentical(a), s.countIdentical(b)),
			compareBool(a == config, b == config),
			s.compareByVersion(a, b),
		)
	})
	if !s[status].Running && !s[status].Resumed {
		return config
	}
	return status
}

// hasQuorum reports whether the status section of member m comes from a group with quorum.
//
// The member's own claim is not enough, because a paused node does not notice that it has lost quorum. The result is
// therefore false if another member shows that the cluster has continued without m. That other member must be running
// and must have a later major [term]. Its status section must also have been in use during a term.
func (s statements) hasQuorum(m messaging.MemberID) bool {
	own := s[m]
	for _, other := range s {
		if other.Running && other.SectionHadTerm && other.Record.ID == own.Record.ID && other.Record.supersedes(&own.Record) {
			return false
		}
	}
	return own.InTerm || own.Quorate || own.HoldsTicket
}

// withHighestKey returns the members for which the key function gives the highest value.
func (s statements) withHighestKey(members []messaging.MemberID, key func(statement) uint64) []messaging.MemberID {
	var top uint64
	for _, m := range members {
		top = max(top, key(s[m]))
	}
	return slices.DeleteFunc(slices.Clone(members), func(m messaging.MemberID) bool { return key(s[m]) < top })
}

// compareByVersion compares two members by the version of their documents. It breaks ties in the
// same way on all replicas.
func (s statements) compareByVersion(a, b messaging.MemberID) int {
	x, y := s[a], s[b]
	return cmp.Or(
		x.Version.Compare(y.Version),
		compareBool(x.Running, y.Running),
		cmp.Compare(s.countIdentical(a), s.countIdentical(b)),
		cmp.Compare(x.Digest, y.Digest),
		cmp.Compare(b.Node, a.Node),
		cmp.Compare(b.Client, a.Client),
	)
}

// countIdentical counts the members that have the same document and the same previous group as
// member m.
func (s statements) countIdentical(m messaging.MemberID) int {
	own, n := s[m], 0
	for _, other := range s {
		if other.Digest == own.Digest && other.Lineage == own.Lineage && other.Running == own.Running {
			n++
		}
	}
	return n
}

// restrictTo filters the statements down to those of the given members.
func (s statements) restrictTo(members []messaging.MemberID) statements {
	kept := statements{}
	for _, m := range members {
		kept[m] = s[m]
	}
	return kept
}

// mergedRecord returns the replication record that the group uses after the
// synchronization. The record's Voter field is not set.
func (s statements) mergedRecord(members []messaging.MemberID, ch choice) record {
	merged := s[ch.config].Record
	merged.Inherited = merged.inherited(s[ch.config].Version)
	merged.Voter, merged.Revoked = false, s.endedGrants(members)
	for _, m := range members {
		other := s[m].Record
		if other.ID != merged.ID {
			continue
		}
		if other.Promised.compare(merged.Promised) > 0 {
			merged.Promised = other.Promised
		}
		lastMajor := merged.lastMajor()
		if other.lastMajor() > lastMajor {
			lastMajor, merged.Voters = other.lastMajor(), other.Voters
		}
		if other.Term.compare(merged.Term) > 0 {
			merged.Term, merged.Wide, merged.WideGroup = other.Term, other.Wide, other.WideGroup
		}
		merged.Before = lastMajor
	}
	merged.NextVoters, merged.Series = s.nextVoters(members, &merged), s.mergedSeries(members, merged.ID)
	merged.PromisedIn, merged.Denied = s.promisedIn(members, &merged), nil
	for _, m := range members {
		if other := s[m].Record; other.ID == merged.ID && !merged.supersedesDenials(&other) {
			merged.Denied = merged.Denied.union(other.Denied)
		}
	}
	return merged
}

// mergedSeries returns the value of record.Series for the merged record. The argument id is the identity of the merged
// document.
//
// If the members belong to several series of terms, the result is a new name that is unique to this merge. The new name
// is needed because the merged record gets the highest term number of any series. Under an old name, that number could
// outrank the document of an absent node that has later writes.
//
// If no member has had a major term, the result is the series name from the latest proposal. An absent node might have
// established the proposed term.
func (s statements) mergedSeries(members []messaging.MemberID, id string) string {
	var names []string
	var latest record
	for _, m := range members {
		switch r := s[m].Record; {
		case r.ID != id:
		case r.lastMajor() > 0:
			names = append(names, r.Series)
		case r.Series != "" && r.Promised.compare(latest.Promised) > 0:
			latest = r
		}
	}
	slices.Sort(names)
	switch names = slices.Compact(names); len(names) {
	case 0:
		return latest.Series
	case 1:
		return names[0]
	}
	return shortHash(names, members)
}

// nextVoters returns the value of record.NextVoters for the merged record. Some members might have promised (accepted
// the proposal of) a major term that changes the node list. The result is the node list of the latest such proposal. It
// returns nil if the merged record shows that the promised term, or a later major term, has already been established.
func (s statements) nextVoters(members []messaging.MemberID, merged *record) (list []messaging.NodeID) {
	latest := merged.lastMajor()
	for _, m := range members {
		if r := s[m].Record; r.ID == merged.ID && len(r.NextVoters) > 0 && r.Promised.Major > latest {
			list, latest = r.NextVoters, r.Promised.Major
		}
	}
	return list
}

// endedGrants merges the members' lists of ended ticket grants into one list of limited length, oldest
// grant first. It is unknown which member's list is the most recent. The function therefore takes the
// newest entry of every list, then the second newest, and so on. That way, an old list cannot push out
// another member's latest revocations.
func (s statements) endedGrants(members []messaging.MemberID) []string {
	var all []string
	for age := 1; age <= maxRevoked; age++ {
		for _, m := range members {
			list := s[m].Record.Revoked
			if i := len(list) - age; i >= 0 && len(all) < maxRevoked && !slices.Contains(all, list[i]) {
				all = append(all, list[i])
			}
		}
	}
	slices.Reverse(all)
	return all
}

func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// automaticPairs are the cluster properties and node attributes that the controllers write even
// into an empty document. Releases up to ad9bb27 wrote the self-fence attributes, so stored documents can have them.
var automaticPairs = []string{
	"have-watchdog", "dc-version", "cluster-infrastructure", "cluster-name",
	"self-fence-watchdog", "self-fence-sbd", "self-fence-watchdog-promise", "self-fence-sbd-promise",
}

// isConfigured reports whether an administrator or any program other than the controller has
// written to a document. It looks only at the content, so it also works for documents that other
// releases stored.
func isConfigured(root *etree.Element) bool {
	if client := document.Get(root, "update-client"); client != "" && client != controllerClient {
		return true
	}
	for e := range document.All(document.Child(root, "configuration"), "") {
		switch e.Tag {
		case "configuration", "crm_config", "cluster_property_set", "nodes", "node", "instance_attributes", "resources", "constraints":
		case "nvpair":
			if !slices.Contains(automaticPairs, document.Get(e, "name")) {
				return true
			}
		default:
			return true
		}
	}
	return false
}
