// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package protocol

import "fmt"

// A Version is one version of the messaging protocol; the first is 1.
type Version uint8

// The versions that this release supports.
const (
	Oldest Version = 1
	Newest Version = 1
)

// A Range is the range of versions that a node supports.
type Range struct{ Oldest, Newest Version }

// Spoken returns the range of versions that this release supports.
func Spoken() Range { return Range{Oldest, Newest} }

// Valid reports whether the range contains any version.
func (r Range) Valid() bool { return r.Oldest > 0 && r.Oldest <= r.Newest }

// And returns the intersection of two version ranges. If they do not overlap, the result
// is an invalid range (see [Range.Valid]).
func (r Range) And(o Range) Range { return Range{max(r.Oldest, o.Oldest), min(r.Newest, o.Newest)} }

// String formats the range, for example as "1..2".
func (r Range) String() string { return fmt.Sprintf("%d..%d", r.Oldest, r.Newest) }

// Refusal returns a message that explains why a remote node is incompatible with the local node. The range r holds the
// local node's versions. The message says which of the two nodes needs an upgrade. Callers put the remote node's name
// in front of the message. The message is empty if the two version ranges overlap.
func (r Range) Refusal(name string, theirs Range) string {
	return r.RefusalOf("messaging protocol", name, theirs)
}

// RefusalOf is like [Range.Refusal], but for other protocols that negotiate their versions
// in the same way.
func (r Range) RefusalOf(proto, name string, theirs Range) string {
	if r.And(theirs).Valid() {
		return ""
	}
	old := name
	if r.Newest < theirs.Oldest {
		old = "this node"
	}
	return fmt.Sprintf("speaks %s %v, this node %v: upgrade %s", proto, theirs, r, old)
}
