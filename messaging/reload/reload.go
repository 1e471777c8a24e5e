// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reload

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/messaging"
)

// Limits on the configuration errors that a node can report in its Vote message.
const (
	MaxFaults = 32  // errors per node
	MaxFault  = 512 // bytes per error
)

// Errors of a reload, in addition to [messaging.ErrRefused]. After ErrRing, some nodes may
// have applied the reload. After any other error, no node has.
var (
	// ErrBusy indicates that another reload is in progress.
	ErrBusy = fmt.Errorf("%w: another reload is under way", messaging.ErrAgain)
	// ErrRing indicates that the membership changed or is changing. The reload may still have
	// taken effect on the nodes that received all votes before the change.
	ErrRing = fmt.Errorf("%w: the membership changed during the reload, which may have reached only some nodes", messaging.ErrAgain)
	// ErrTime indicates that a node did not answer in time.
	ErrTime = fmt.Errorf("%w: timed out", messaging.ErrRefused)
)

// A Digest is a hash of the cluster-wide settings in a configuration file.
type Digest [32]byte

// String returns the first bytes of the digest, for logs.
func (d Digest) String() string { return hex.EncodeToString(d[:4]) }

// A Stamp identifies the configuration that a node is running. It consists of the number
// of committed reloads and the digest of the configuration.
type Stamp struct {
	Number uint64
	Digest []byte
}

// A Kind is the type of a Message.
type Kind uint8

// The kinds of messages.
const (
	Prepare Kind = 1
	Vote    Kind = 2
	Cancel  Kind = 3
)

// A Round identifies one reload attempt. It consists of the node that started the attempt,
// that node's attempt counter, and the ring ID.
type Round struct {
	Origin messaging.NodeID
	Count  uint64
	Rep    messaging.NodeID
	Seq    uint64
}

// A Message is one ordered message of a round.
type Message struct {
	Kind   Kind
	Round  Round
	Digest []byte   // for Prepare and Vote; empty if the file is invalid
	Faults []string // errors in the file, for Vote
	// Text holds the settings of the node that started the reload, so that other nodes can
	// report how their files differ. It is empty if the settings are too long.
	Text []byte
}

// A Result is the outcome of reading this node's configuration file.
type Result struct {
	Digest Digest
	Faults []string // empty if the file is valid
	Text   []byte
}

// An Action is one output of the reload state machine.
type Action interface{ action() }

// A Read action asks the caller to read this node's configuration file and to pass the result to [Core.Read]. If
// another node started the reload, the field "Theirs" holds that node's settings. Otherwise the field is empty. If
// the local settings differ from those in "Theirs", the caller should describe the differences in Result.Faults.
type Read struct {
	Round  Round
	Theirs []byte
	Digest []byte // digest of the initiating node's settings; empty if its file is invalid
}

// A Submit action asks the caller to multicast a message in the total order.
type Submit struct{ Message Message }

// A Commit action applies the configuration that was read last. It is emitted when a
// reload succeeds, or when this node catches up with a reload that it missed.
type Commit struct{ Number uint64 }

// Drop discards the configuration that was read last.
type Drop struct{ Reasons []string }

// An Answer action returns the result of the reload to the client that requested it.
type Answer struct{ Err error }

// A Behind action reports that other nodes run a newer configuration. The caller must read
// this node's file and call [Core.Follow].
type Behind struct {
	Node  messaging.NodeID
	Stamp Stamp
}

// A Differs action reports that this node's configuration differs from a peer's, even after this
// node has reread its file.
type Differs struct{ Node messaging.NodeID }

// A Patience action asks the caller to start the timer for a reload attempt. When the timer
// expires, the caller must call [Core.Expired].
type Patience struct{ Round Round }

func (*Read) action()     {}
func (*Submit) action()   {}
func (*Commit) action()   {}
func (*Drop) action()     {}
func (*Answer) action()   {}
func (*Behind) action()   {}
func (*Differs) action()  {}
func (*Patience) action() {}

// A Core is the reload state of one node. It is not safe for concurrent use.
type Core struct {
	self    messaging.NodeID
	stamp   Stamp
	high    uint64 // highest Stamp.Number among the members
	ring    messaging.RingID
	members []messaging.NodeID // empty while the ring changes
	count   uint64

	asked *Round // the round that a local caller is waiting for
	own   Result // this node's configuration file, as read for the reload in Core.asked
	open  *Round // the round whose Prepare has been delivered
	votes map[messaging.NodeID]Message
	catch *Stamp // the configuration that this node is catching up with
}

// New creates the reload state machine for a node whose running configuration has the
// given digest.
func New(self messaging.NodeID, running Digest) *Core {
	return &Core{self: self, stamp: Stamp{Digest: running[:]}}
}

// Stamp returns the [Stamp] of the running configuration, which this node announces to the other
// nodes.
func (c *Core) Stamp() Stamp { return c.stamp }

// Ask starts a reload for a local client.
func (c *Core) Ask() []Action {
	switch {
	case c.asked != nil || c.open != nil || c.catch != nil:
		return []Action{&Answer{ErrBusy}}
	case len(c.members) == 0:
		return []Action{&Answer{ErrRing}}
	}
	c.count++
	c.asked = &Round{Origin: c.self, Count: c.count, Rep: c.ring.Rep, Seq: c.ring.Seq}
	return []Action{&Read{Round: *c.asked}}
}

// Wants reports whether the reload attempt r is still waiting for this node to read its configuration file. If the
// result is false, the caller must not prepare to use the new configuration, and must not call [Core.Read].
func (c *Core) Wants(r Round) bool {
	return c.open != nil && *c.open == r && !c.hasVoted(c.self) || c.open == nil && c.asked != nil && *c.asked == r
}

// Read handles the result of reading this node's file.
func (c *Core) Read(r Round, res Result) []Action {
	switch {
	case !c.Wants(r):
		return nil
	case c.open != nil:
		return []Action{&Submit{voteMessage(r, res)}}
	}
	c.own = res
	m := Message{Kind: Prepare, Round: r, Text: res.Text}
	if len(res.Faults) == 0 {
		m.Digest = res.Digest[:]
	}
	return []Action{&Submit{m}, &Patience{r}}
}

func voteMessage(r Round, res Result) Message {
	m := Message{Kind: Vote, Round: r}
	for _, f := range res.Faults[:min(len(res.Faults), MaxFaults)] {
		m.Faults = append(m.Faults, strings.ToValidUTF8(f[:min(len(f), MaxFault)], ""))
	}
	if len(m.Faults) == 0 {
		m.Digest = res.Digest[:]
	}
	return m
}

// Deliver handles one message in the total order.
func (c *Core) Deliver(from messaging.NodeID, m Message) []Action {
	if m.Round.Rep != c.ring.Rep || m.Round.Seq != c.ring.Seq || !slices.Contains(c.members, from) {
		return nil // the message belongs to an earlier ring
	}
	switch m.Kind {
	case Prepare:
		return c.onPrepare(from, m)
	case Vote:
		if c.open == nil || m.Round != *c.open || c.hasVoted(from) {
			return nil
		}
		m.Faults = m.Faults[:min(len(m.Faults), MaxFaults)]
		c.votes[from] = m
		if len(c.votes) == len(c.members) {
			return c.decide()
		}
	case Cancel:
		if c.open != nil && m.Round == *c.open && from == m.Round.Origin {
			return c.abort(fmt.Errorf("%w: %s did not answer", ErrTime, c.missingVoters()), nil)
		}
	}
	return nil
}

// onPrepare starts a reload attempt. All members do so at the same point in the message
// order.
func (c *Core) onPrepare(from messaging.NodeID, m Message) []Action {
	if from != m.Round.Origin {
		return nil
	}
	mine := c.asked != nil && *c.asked == m.Round
	if c.open != nil {
		if !mine {
			return nil
		}
		c.asked = nil
		return []Action{&Answer{ErrBusy}}
	}
	c.catch = nil // this reload makes catching up unnecessary
	c.open, c.votes = &m.Round, map[messaging.NodeID]Message{}
	if mine {
		return []Action{&Submit{voteMessage(m.Round, c.own)}}
	}
	out := []Action{&Read{Round: m.Round, Theirs: m.Text, Digest: m.Digest}}
	if c.asked != nil { // another node's reload was delivered before ours
		c.asked = nil
		out = append(out, &Answer{ErrBusy})
	}
	return out
}

func (c *Core) hasVoted(id messaging.NodeID) bool {
	_, ok := c.votes[id]
	return ok
}

func (c *Core) missingVoters() string {
	var out []string
	for _, id := range c.members {
		if !c.hasVoted(id) {
			out = append(out, fmt.Sprintf("node %d", id))
		}
	}
	return strings.Join(out, ", ")
}

// decide commits or rejects a reload once all members have voted.
func (c *Core) decide() []Action {
	var reasons []string
	first := c.votes[c.open.Origin]
	for _, id := range c.members {
		v := c.votes[id]
		for _, f := range v.Faults {
			reasons = append(reasons, fmt.Sprintf("node %d: %s", id, f))
		}
		if len(v.Faults) == 0 && len(first.Faults) == 0 && !bytes.Equal(v.Digest, first.Digest) {
			reasons = append(reasons, fmt.Sprintf("node %d: the file differs from that of node %d", id, c.open.Origin))
		}
	}
	if len(reasons) > 0 {
		return c.abort(fmt.Errorf("%w:\n%s", messaging.ErrRefused, strings.Join(reasons, "\n")), reasons)
	}
	c.high++
	c.stamp = Stamp{Number: c.high, Digest: slices.Clone(first.Digest)}
	out := []Action{&Commit{c.stamp.Number}}
	if c.asked != nil && *c.asked == *c.open {
		out = append(out, &Answer{})
		c.asked = nil
	}
	c.open, c.votes = nil, nil
	return out
}

// abort ends the reload attempt in progress without applying it. If a local client requested the
// reload, the client gets err.
func (c *Core) abort(err error, reasons []string) []Action {
	if reasons == nil {
		reasons = []string{err.Error()}
	}
	var out []Action
	if c.open != nil || c.asked != nil || c.catch != nil {
		out = append(out, &Drop{reasons})
	}
	if c.asked != nil && (c.open == nil || *c.asked == *c.open) {
		out = append(out, &Answer{err})
		c.asked = nil
	}
	c.open, c.votes, c.catch = nil, nil, nil
	return out
}

// Expired cancels a reload attempt whose timer has expired.
func (c *Core) Expired(r Round) []Action {
	switch {
	case c.open != nil && *c.open == r:
		return []Action{&Submit{Message{Kind: Cancel, Round: r}}}
	case c.asked != nil && *c.asked == r:
		// This node's Prepare message may still be in flight. Send a Cancel message after it, so
		// that the other nodes end the reload if Prepare does arrive.
		c.asked = nil
		return []Action{
			&Submit{Message{Kind: Cancel, Round: r}}, &Drop{},
			&Answer{fmt.Errorf("%w: the ring did not deliver the request", ErrTime)},
		}
	}
	return nil
}

// Changing records that a new ring has formed but is not synchronized yet. It aborts any reload in
// progress.
func (c *Core) Changing(ring messaging.RingID) []Action {
	c.ring, c.members = ring, nil
	return c.abort(ErrRing, nil)
}

// The Synced method records that a new ring has finished synchronizing. The argument "stamps" tells which
// configuration each member is running.
func (c *Core) Synced(ring messaging.RingID, members []messaging.NodeID, stamps map[messaging.NodeID]Stamp) []Action {
	c.ring, c.members = ring, slices.Sorted(slices.Values(members))
	best, at := c.stamp, c.self
	for _, id := range c.members {
		if s, ok := stamps[id]; ok && s.Number > best.Number {
			best, at = s, id
		}
	}
	c.high = best.Number
	switch {
	case bytes.Equal(best.Digest, c.stamp.Digest):
		c.stamp.Number = best.Number
	case at != c.self:
		c.catch = &best
		return []Action{&Behind{Node: at, Stamp: best}}
	}
	for _, id := range c.members {
		if s, ok := stamps[id]; ok && s.Number == c.stamp.Number && !bytes.Equal(s.Digest, c.stamp.Digest) {
			return []Action{&Differs{Node: id}}
		}
	}
	return nil
}

// The Catching method reports whether the given [Behind] action is still pending, which means that this node has
// yet to apply the newer configuration. If so, the caller must reread the node's configuration file.
func (c *Core) Catching(b Behind) bool {
	return c.catch != nil && c.catch.Number == b.Stamp.Number && bytes.Equal(c.catch.Digest, b.Stamp.Digest)
}

// Follow finishes catching up with a missed reload. The caller passes the [Behind]
// action and the result of rereading this node's configuration file. The file is applied if it
// matches the peer's newer configuration.
func (c *Core) Follow(b Behind, res Result) []Action {
	if !c.Catching(b) {
		return nil // another reload or a ring change has happened in the meantime
	}
	c.catch = nil
	if len(res.Faults) > 0 || !bytes.Equal(res.Digest[:], b.Stamp.Digest) {
		return []Action{&Drop{}, &Differs{Node: b.Node}}
	}
	c.stamp = b.Stamp
	return []Action{&Commit{b.Stamp.Number}}
}

// Open reports whether a reload attempt is in progress on this node.
func (c *Core) Open() bool { return c.open != nil || c.asked != nil }
