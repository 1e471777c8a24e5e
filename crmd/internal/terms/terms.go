// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package terms

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Terms are what a node promises for as long as it holds a resource. The zero value promises nothing.
type Terms struct {
	// Watchdog is the timeout of the node's watchdog, or 0. The node feeds it only under a lease of at most Lease.
	Watchdog time.Duration `json:",omitzero"`
	Lease    time.Duration `json:",omitzero"`
	// SBD is set if the node obeys the poison pills in its slot.
	SBD bool `json:",omitzero"`
	// Rivals is set if the node expects pills even from a partition without quorum, and so needs its disks while a node is absent.
	Rivals bool `json:",omitzero"`
}

// And returns the weakest terms that imply both t and o.
func (t Terms) And(o Terms) Terms {
	least := func(a, b time.Duration) time.Duration { return min(cmp.Or(a, b), cmp.Or(b, a)) }
	return Terms{
		Watchdog: least(t.Watchdog, o.Watchdog), Lease: least(t.Lease, o.Lease), SBD: t.SBD || o.SBD, Rivals: t.Rivals || o.Rivals,
	}
}

// A File is what a node keeps on disk. Both maps are keyed by the lowercase names of nodes.
type File struct {
	Heard map[string]Terms `json:",omitempty"` // the terms of other nodes
	Told  map[string]Terms `json:",omitempty"` // the strongest of this node's terms that each other node may have stored
	// IsComplete is set once Told covers the terms that were announced before this file existed; see [Book.Complete].
	IsComplete bool `json:",omitempty"`
}

// A Kind is the type of a [Message].
type Kind uint8

// These are the kinds of message.
const (
	// Announce carries the sender's Terms to the nodes in To. It is valid only in its Round, because a node that has sent
	// Forgot and restarted would otherwise store terms that are no longer owed to it.
	Announce Kind = iota + 1
	// Stored tells the node in To that the announcement with the given ID is on the sender's disk.
	Stored
	// Forgot says that the sender has erased the terms of all nodes, and stores no more until it has restarted.
	Forgot
)

// A Message is sent to all controllers.
type Message struct {
	Kind  Kind
	Round string
	To    []string
	ID    string
	Terms Terms
}

// Output lists what the caller must do.
type Output struct {
	// Save replaces the file if it is not nil. The caller reports the end of that write with [Book.OnSaved].
	Save *File
	Send []Message
}

// A Book is one node's record of terms. Call [Book.Take] after each of its other methods.
type Book struct {
	self  string
	newID func() string
	file  File

	round   string
	offer   Message  // the latest announcement; its ID is empty if a new one is needed
	members []string // the other members of the current round

	isUnsaved, isSaving bool
	hasFailed           bool      // the last write has failed
	afterSave           []Message // wait for the next write
	afterSaving         []Message // wait for the write in progress
	hasForgotten        bool
	isVolatile          bool
	out                 Output
}

// New returns the book of the named node. The caller must have synced the file, because a former controller may have died
// in the middle of a write.
func New(self string, saved File, newID func() string) *Book {
	b := &Book{self: self, newID: newID, file: File{Heard: map[string]Terms{}, Told: map[string]Terms{}, IsComplete: saved.IsComplete}}
	maps.Copy(b.file.Heard, saved.Heard)
	maps.Copy(b.file.Told, saved.Told)
	return b
}

// Of returns the terms of another node.
func (b *Book) Of(node string) Terms { return b.file.Heard[node] }

// Owed returns the terms that this node must honor. The function reports whether a node belongs to the cluster.
func (b *Book) Owed(isNode func(name string) bool) (owed Terms) {
	for name, t := range b.file.Told {
		if isNode(name) {
			owed = owed.And(t)
		}
	}
	return owed
}

// IsComplete reports whether [Book.Complete] has been called since the file was created.
func (b *Book) IsComplete() bool { return b.file.IsComplete }

// Complete records that the given nodes may have stored terms before the file was created. A node cannot tell its first start
// from the loss of its disk, so it owes those terms until each of the nodes has stored an announcement.
func (b *Book) Complete(nodes []string, t Terms) {
	for _, name := range nodes {
		b.set(b.file.Told, name, b.file.Told[name].And(t))
	}
	b.file.IsComplete, b.isUnsaved, b.offer.ID = true, true, ""
}

// Enter names the current round and its other members, which get this node's terms with the next [Book.Offer]. The name
// must change when a controller restarts. Call Enter as soon as the round begins, and again if the members are known later.
func (b *Book) Enter(round string, members []string) {
	b.round, b.members, b.offer.ID = round, members, ""
}

// Offer announces this node's terms if they or the members have changed. The node must already honor them.
func (b *Book) Offer(t Terms) {
	if len(b.members) == 0 || b.offer.ID != "" && b.offer.Terms == t {
		return
	}
	b.offer = Message{Kind: Announce, Round: b.round, To: b.members, ID: b.newID(), Terms: t}
	for _, name := range b.members {
		b.set(b.file.Told, name, b.file.Told[name].And(t))
	}
	// An announcement that waits for the disk must not follow this one.
	isAnnouncement := func(m Message) bool { return m.Kind == Announce }
	b.afterSave, b.afterSaving = slices.DeleteFunc(b.afterSave, isAnnouncement), slices.DeleteFunc(b.afterSaving, isAnnouncement)
	if t == (Terms{}) {
		b.out.Send = append(b.out.Send, b.offer)
	} else {
		b.sendAfterSave(b.offer)
	}
}

// Deliver handles a message from the named node.
func (b *Book) Deliver(from string, m Message) {
	switch isAddressed := slices.Contains(m.To, b.self); {
	case m.Kind == Announce && isAddressed && m.Round == b.round && !b.hasForgotten:
		b.set(b.file.Heard, from, m.Terms)
		b.sendAfterSave(Message{Kind: Stored, To: []string{from}, ID: m.ID})
	case m.Kind == Stored && isAddressed && m.ID == b.offer.ID:
		b.set(b.file.Told, from, b.offer.Terms)
	case m.Kind == Forgot:
		b.set(b.file.Told, from, Terms{})
		// The node would never answer a further announcement, so this node would owe it those terms for good.
		b.members = slices.DeleteFunc(slices.Clone(b.members), func(name string) bool { return name == from })
	}
}

// SetVolatile says whether the terms of other nodes are kept off the disk, so that a restart erases them. That is always safe.
func (b *Book) SetVolatile(isVolatile bool) {
	b.isUnsaved = b.isUnsaved || isVolatile != b.isVolatile && len(b.file.Heard) > 0
	b.isVolatile = isVolatile
}

// ForgetAll erases the terms of all other nodes, so that they can weaken them while this node is away.
func (b *Book) ForgetAll() {
	if !b.hasForgotten {
		b.hasForgotten, b.isUnsaved = true, b.isUnsaved || len(b.file.Heard) > 0
		clear(b.file.Heard)
		b.sendAfterSave(Message{Kind: Forgot})
	}
}

// IsBusy reports whether a write is in progress or due.
func (b *Book) IsBusy() bool { return b.isUnsaved || b.isSaving }

func (b *Book) set(m map[string]Terms, name string, t Terms) {
	b.isUnsaved = b.isUnsaved || m[name] != t
	if m[name] = t; t == (Terms{}) {
		delete(m, name)
	}
}

func (b *Book) sendAfterSave(m Message) {
	switch {
	case b.isUnsaved:
		// Only the latest answer to a node matters, which limits the list while the disk hangs.
		isReplaced := func(o Message) bool { return o.Kind == m.Kind && slices.Equal(o.To, m.To) }
		b.afterSave = append(slices.DeleteFunc(b.afterSave, isReplaced), m)
	case b.isSaving:
		b.afterSaving = append(b.afterSaving, m)
	default:
		b.out.Send = append(b.out.Send, m)
	}
}

// OnSaved handles the end of a write. After a failure, the caller must call [Book.Retry] later.
func (b *Book) OnSaved(ok bool) {
	if b.isSaving, b.hasFailed = false, !ok; ok {
		b.out.Send = append(b.out.Send, b.afterSaving...)
	} else {
		b.isUnsaved, b.afterSave = true, append(b.afterSaving, b.afterSave...)
	}
	b.afterSaving = nil
}

// Retry repeats a write that has failed.
func (b *Book) Retry() { b.hasFailed = false }

// Take returns the pending output.
func (b *Book) Take() Output {
	out := b.out
	if b.isUnsaved && !b.isSaving && !b.hasFailed {
		out.Save = &File{Heard: maps.Clone(b.file.Heard), Told: maps.Clone(b.file.Told), IsComplete: b.file.IsComplete}
		if b.isVolatile {
			out.Save.Heard = nil
		}
		b.isUnsaved, b.isSaving, b.afterSaving, b.afterSave = false, true, b.afterSave, nil
	}
	b.out = Output{}
	return out
}
