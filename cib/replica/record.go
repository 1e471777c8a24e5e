// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/messaging"
)

// Limits on the lengths of the lists in a replication record.
const (
	maxSegments = 64
	maxRevoked  = 128
)

// Prefixes of document identities.
const (
	createdPrefix   = "new-" // the document was created from nothing
	inheritedPrefix = "old-" // the document came from a release or program that keeps no record
)

// A term numbers a period in which one group of replicas had quorum, much like a term in
// Raft. A group with a majority of the replicas increments Major, which starts a "major
// term". A group with quorum but no majority, as with two_node or a quorum device,
// increments Minor, which starts a "minor term".
type term struct {
	Major uint64 `codec:"a,omitempty" json:"major"`
	Minor uint64 `codec:"i,omitempty" json:"minor"`
}

func (t term) compare(o term) int {
	return cmp.Or(cmp.Compare(t.Major, o.Major), cmp.Compare(t.Minor, o.Minor))
}

func (t term) String() string { return fmt.Sprintf("%d.%d", t.Major, t.Minor) }

// A stamp identifies the latest write that was made with quorum.
type stamp struct {
	Term  term   `codec:"t" json:"term"`
	Index uint64 `codec:"i,omitempty" json:"index"` // counts the writes of Term
	// Weak counts the "weak" writes that followed the write numbered Index. A weak write belongs to no
	// [term], because it was made while the ring had quorum but some of its nodes ran no replica.
	Weak uint64 `codec:"w,omitempty" json:"weak"`
}

// withoutMajority reports whether the write with this stamp may have been acknowledged by less than
// a majority of the replicas. A later majority may lack such a write.
func (s stamp) withoutMajority() bool { return s.Term.Minor > 0 || s.Weak > 0 }

// A segment is one entry in a document's history. It holds the name of a group of replicas and the number of
// configuration changes that the group made.
type segment struct {
	Group string `codec:"g" json:"group"`
	Count uint64 `codec:"n" json:"count"`
}

// A record is the replication metadata that a replica stores with its document. It is used
// to choose among documents when replicas synchronize. Its slices are shared and never
// modified in place.
//
// A stored document without a record is "imported". It comes from Pacemaker, from an editor, or from the releases
// 8dd9f1e and 70c3bf3.
type record struct {
	// ID is the identity of the document. It is empty for an imported document until a term is proposed.
	ID string `codec:"id,omitempty" json:"id"`
	// Inherited is the version that the document had when it was imported. It is zero for a document that started
	// out empty. See [record.inherited].
	Inherited cib.Version `codec:"in" json:"inherited,omitzero"`
	// Promised is the highest term that has been proposed. The next proposal must use a
	// higher term.
	Promised term `codec:"p" json:"promised"`
	// PromisedIn names the group that made the latest proposal. See [statements.mayHaveMissedPromise].
	PromisedIn string `codec:"pi,omitempty" json:"promised_in,omitempty"`
	// Term is the latest election [term] that a group has established with this document.
	Term term `codec:"t" json:"term"`
	// Series names the sequence of major terms that this document belongs to. A group chooses the name when it proposes
	// the first major term, and stores the name together with the proposal.
	//
	// A cluster can have two series. For example, a node that has missed all major terms can form a majority with nodes
	// whose disks were wiped. That group does not know the earlier term numbers, and starts a second series. Term
	// numbers from different series cannot be compared. See [record.isInSeriesOf].
	Series string `codec:"sr,omitempty" json:"series,omitempty"`
	// The Before field is the number of the latest established major term. It is used only
	// while the Term field holds a minor term.
	//
	// During a minor term, Term.Major can be higher than the latest established major term. The reason is that a minor
	// term takes its major number from the latest proposal (the Promised field), even if that proposal failed. See
	// [record.lastMajor].
	Before uint64 `codec:"b,omitempty" json:"before,omitempty"`
	// The Repeated field records that a client made a no-op configuration write, that is, one
	// that changed nothing. It holds the latest major [term] that had been established at the
	// time of that write.
	//
	// A separate field is needed because a no-op write normally gets no write number ([stamp]). A new number would make
	// the unchanged document look newer than it is. The document could then win a merge against an absent replica. That
	// replica might have acknowledged real changes outside any term (see stamp.Weak), and the merge would discard those
	// changes.
	Repeated term `codec:"rp" json:"repeated,omitzero"`
	// Assured is set while the document's latest writes were made on an isolated replica (see [Core.Isolation]), and holds the
	// value that Written had before them. Such writes are forced, come from agents, or have not been acknowledged.
	Assured *stamp `codec:"as,omitempty" json:"assured,omitempty"`
	// The Wide field holds the latest "wide" [term]. A wide term is a minor term whose group included a majority of the
	// nodes in Voters. Such a term falls short of a major term only because some members had new or wiped disks. The
	// next major term is certain to have the acknowledged writes of a wide term. Other minor terms have no such
	// guarantee.
	Wide term `codec:"wd" json:"wide,omitzero"`
	// WideGroup is the name of the group that established the term in Wide. The term number alone is not unique. If a
	// node's disk is wiped, the node forgets which term numbers it has accepted, and can accept the same number again.
	WideGroup string `codec:"wg,omitempty" json:"wide_group,omitempty"`
	// Voters is the list of configured nodes at the time when a majority last established an
	// election [term]. It may contain [unnamedNode].
	Voters []messaging.NodeID `codec:"vs,omitempty" json:"voters,omitempty"`
	// NextVoters holds the node list of a proposed major term, if that list differs from Voters. The replica sets the
	// field when it accepts the proposal, and clears it on learning that the term was established. Other nodes might
	// have established the term without this replica's knowledge. While the field is set, a group therefore counts as a
	// majority only if it is a majority of both Voters and NextVoters.
	NextVoters []messaging.NodeID `codec:"nv,omitempty" json:"next_voters,omitempty"`
	// Voter is set if this replica has stored the document during a major [term]. It is also set once the replica has
	// accepted the proposal of a term with a new node list (see NextVoters), because the document is stored together
	// with that proposal. Only Voter, Assured and Granted can differ between the members of a group.
	Voter bool `codec:"v,omitempty" json:"voter,omitempty"`
	// AdminEpoch is the last admin_epoch that an administrator set explicitly, or 0. Erasing or upgrading
	// the CIB also increments admin_epoch. Those increments are not recorded here, because they are not
	// meant to override other replicas' documents.
	AdminEpoch uint64 `codec:"ae,omitempty" json:"admin_epoch,omitempty"`
	// The Past field holds the number of configuration changes that each earlier group made, oldest
	// group first. It excludes the latest group.
	Past []segment `codec:"h,omitempty" json:"past,omitempty"`
	// Revoked lists the ticket grants that have ended, oldest first.
	Revoked []string `codec:"r,omitempty" json:"revoked,omitempty"`
	// Denied records the latest revocations of each ticket. They also end grants that this replica did not know of; see
	// [denials].
	Denied denials `codec:"dn,omitempty" json:"denied,omitempty"`
	// Granted lists the tickets that are granted in this replica's document. It is stored only so that the
	// log can name the tickets that were lost in a restart. It is never sent to other replicas or used to
	// restore a grant.
	Granted grants `codec:"-" json:"granted,omitempty"`

	// The fields Written and Last change with each write, so they are stored in Mark.Head.
	Written stamp   `codec:"w" json:"-"`
	Last    segment `codec:"l" json:"-"`
}

// A Mark is the stored form of a replica's replication record. It must be stored
// atomically with the document that it describes. Base and Head are single lines. The zero
// value means that there is no record.
type Mark struct {
	Base string // changes with the membership
	Head string // changes with each write; contains no spaces
}

const headFormat = "%d.%d.%d.%d.%d.%s"

func (r *record) mark() Mark {
	if r.ID == "" && r.Inherited == (cib.Version{}) && len(r.Revoked) == 0 {
		return Mark{}
	}
	base, err := json.Marshal(r)
	if err != nil {
		panic("replica: encode record: " + err.Error()) // plain structs always encode
	}
	w := r.Written
	head := fmt.Sprintf(headFormat, w.Term.Major, w.Term.Minor, w.Index, w.Weak, r.Last.Count, cmp.Or(r.Last.Group, "-"))
	// Escape "--". It may occur in a ticket's name, but is not allowed in the XML comment that stores the
	// mark.
	return Mark{Base: strings.ReplaceAll(string(base), "--", `-\u002d`), Head: head}
}

// parseMark decodes the replication record in a mark. If the mark is unreadable, the
// document is ranked as if it had no mark.
func parseMark(m Mark) record {
	var r record
	if err := json.Unmarshal([]byte(m.Base), &r); err != nil {
		return record{}
	}
	w := &r.Written
	_, err := fmt.Sscanf(m.Head, headFormat, &w.Term.Major, &w.Term.Minor, &w.Index, &w.Weak, &r.Last.Count, &r.Last.Group)
	if err != nil {
		return record{}
	}
	r.Last.Group = strings.TrimPrefix(r.Last.Group, "-")
	return r
}

// Doubted returns a copy of the replication metadata m for a document that was recovered from a backup file. The
// replica may have lost writes and election terms in the recovery. The copy therefore has the Voter flag cleared, so
// that the replica does not count toward a majority of up-to-date replicas.
func (m Mark) Doubted() Mark {
	r := parseMark(m)
	r.Voter = false
	return r.mark()
}

// precedesTerms reports whether the document was imported, and no group has
// established an election [term] with it since.
func (r *record) precedesTerms() bool {
	return !strings.HasPrefix(r.ID, createdPrefix) && r.Term == (term{})
}

// The inherited method returns the version that the document had when it was imported. Right after
// the import, that version is not recorded yet. The method then returns its argument, the document's current version.
func (r *record) inherited(present cib.Version) cib.Version {
	if r.precedesTerms() && r.Inherited == (cib.Version{}) {
		return present
	}
	return r.Inherited
}

// lastMajor returns the number of the latest major [term] that was established with this document.
func (r *record) lastMajor() uint64 {
	if r.Term.Minor > 0 {
		return r.Before
	}
	return r.Term.Major
}

// isInSeriesOf reports whether the major term numbers of r can be compared with those of the other record. They can if
// both records are in the same series (see record.Series), or if r has had no major term. Only within one series does a
// document from a later major term have all writes of the earlier terms.
func (r *record) isInSeriesOf(other *record) bool {
	return r.lastMajor() == 0 || r.Series == other.Series
}

// supersedes reports whether r proves that the latest [term] in the record "other" has ended.
// Both records must have the same document identity.
//
// A major term has ended if a later major term was established with the same node list. A
// minor term might continue in another partition, so the result is always false if "other" is
// in a minor term.
func (r *record) supersedes(other *record) bool {
	return other.Term.Major < r.lastMajor() && other.Term.Minor == 0 && sameCluster(other.Voters, r.Voters)
}

// outlived compares the records of two documents. It reports whether the receiver's document is known to contain all
// acknowledged writes of the argument's document. The caller must have checked two conditions: the argument's last
// write is from a minor [term], and the receiver has had a later major term.
//
// In general, a later major term can lack the writes of a minor term. The result is true only
// if that minor term included a majority of the voters, which both records must confirm in
// their Wide fields.
func (r *record) outlived(other *record) bool {
	isSameTerm := r.Wide.Minor > 0 && r.Wide == other.Wide && r.WideGroup == other.WideGroup
	return isSameTerm && other.Written.Term == r.Wide && other.Written.Weak == 0 && sameCluster(other.Voters, r.Voters)
}

// lastWriteTerm returns the [term] of the latest write with quorum, even if that write changed nothing.
func (r *record) lastWriteTerm() term {
	if r.Repeated.compare(r.Written.Term) > 0 {
		return r.Repeated
	}
	return r.Written.Term
}

// countChange records one configuration change made by a group.
func (r *record) countChange(group string) {
	if r.Last.Group != group {
		if r.Last.Count > 0 {
			r.Past = appendBounded(r.Past, r.Last, maxSegments)
		}
		r.Last = segment{Group: group}
	}
	r.Last.Count++
}

// The contains method reports whether the document is known to include all the configuration changes in the
// history entry s.
func (r *record) contains(s segment) bool {
	covers := func(own segment) bool { return own.Group == s.Group && own.Count >= s.Count }
	return s.Count == 0 || covers(r.Last) || slices.ContainsFunc(r.Past, covers)
}

// revoke notes that a ticket grant has ended.
func (r *record) revoke(grant string) {
	if !slices.Contains(r.Revoked, grant) {
		r.Revoked = appendBounded(r.Revoked, grant, maxRevoked)
	}
}

// appendBounded appends item to a copy of list, dropping the oldest items to stay within limit.
func appendBounded[T any](list []T, item T, limit int) []T {
	return append(slices.Clone(list[max(0, len(list)+1-limit):]), item)
}

// shortHash returns a short hash of its arguments.
func shortHash(parts ...any) string {
	sum := sha256.Sum256(fmt.Appendln(nil, parts...))
	return hex.EncodeToString(sum[:8])
}
