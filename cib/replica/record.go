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

	"github.com/quorate/quorate/messaging"
)

// Limits on the lists in a record.
const (
	maxSegments = 64
	maxRevoked  = 128
)

// Prefixes of document identities.
const (
	createdPrefix   = "new-" // the document was created from nothing
	inheritedPrefix = "old-" // the document came from a release or program that keeps no record
)

// A term numbers a group of replicas that had quorum. A majority of the replicas raises Major.
// A group that has quorum without being such a majority (two_node, a quorum device) raises Minor.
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
	Term  term   `codec:"t"`
	Index uint64 `codec:"i,omitempty"` // counts the writes of Term
	// Weak counts later writes for which the ring had quorum but the replicas had no term.
	Weak uint64 `codec:"w,omitempty"`
}

// withoutMajority reports whether the write may have been acknowledged without a majority, in which case
// later majorities may lack it.
func (s stamp) withoutMajority() bool { return s.Term.Minor > 0 || s.Weak > 0 }

// A segment counts the configuration changes that one group made to the document.
type segment struct {
	Group string `codec:"g" json:"group"`
	Count uint64 `codec:"n" json:"count"`
}

// A record is what a replica stores with its document in order to rank it against other documents.
// Its slices are shared and never modified in place.
type record struct {
	// ID is the identity of the document. It is empty if an older release wrote the document last.
	ID string `codec:"id,omitempty" json:"id"`
	// Promised is the highest term that was proposed. The next term is higher.
	Promised term `codec:"p" json:"promised"`
	// Term is the latest established term in which the document was shared.
	Term term `codec:"t" json:"term"`
	// Voters are the nodes that were configured in the latest majority term.
	Voters []messaging.NodeID `codec:"vs,omitempty" json:"voters,omitempty"`
	// Voter is set if this replica's disk has taken part in a majority term of the document.
	// It is the only field that differs between the members of a group.
	Voter bool `codec:"v,omitempty" json:"voter,omitempty"`
	// AdminEpoch is the admin_epoch that an administrator last set in this document, or 0. Erasing and
	// upgrading the CIB raise admin_epoch too, but not in order to override other replicas.
	AdminEpoch uint64 `codec:"ae,omitempty" json:"admin_epoch,omitempty"`
	// Past lists the segments before Last, oldest first.
	Past []segment `codec:"h,omitempty" json:"past,omitempty"`
	// Revoked lists the ticket grants that have ended, oldest first.
	Revoked []string `codec:"r,omitempty" json:"revoked,omitempty"`

	// Written and Last change with each write, so they are stored in Mark.Head.
	Written stamp   `codec:"w" json:"-"`
	Last    segment `codec:"l" json:"-"`
}

// A Mark is a replica's record in the form in which it is stored. It must be stored atomically with
// the document that it describes. Both parts are single lines, and the zero value means "no record".
type Mark struct {
	Base string // changes with the membership
	Head string // changes with each write; contains no spaces
}

const headFormat = "%d.%d.%d.%d.%d.%s"

func (r *record) mark() Mark {
	if r.ID == "" && len(r.Revoked) == 0 {
		return Mark{}
	}
	base, err := json.Marshal(r)
	if err != nil {
		panic("replica: encode record: " + err.Error()) // plain structs always encode
	}
	w := r.Written
	head := fmt.Sprintf(headFormat, w.Term.Major, w.Term.Minor, w.Index, w.Weak, r.Last.Count, cmp.Or(r.Last.Group, "-"))
	return Mark{Base: string(base), Head: head}
}

// parseMark returns the record in a mark. A document with an unreadable mark is ranked like one without a mark.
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

// Doubted returns the mark for a document that was recovered from an older file. Such a replica
// may have forgotten promises and writes, so it does not count as a voter.
func (m Mark) Doubted() Mark {
	r := parseMark(m)
	r.Voter = false
	return r.mark()
}

// precedesTerms reports whether the document came from an older release and has had no term since.
func (r *record) precedesTerms() bool {
	return !strings.HasPrefix(r.ID, createdPrefix) && r.Term == (term{})
}

// count records one configuration change made by a group.
func (r *record) count(group string) {
	if r.Last.Group != group {
		if r.Last.Count > 0 {
			r.Past = appendBounded(r.Past, r.Last, maxSegments)
		}
		r.Last = segment{Group: group}
	}
	r.Last.Count++
}

// contains reports whether the document is known to have all the changes of a segment.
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
