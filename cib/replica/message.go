// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/internal/msgpack"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
)

// kind is the type of a message.
type kind uint8

const (
	kindWrite   kind = 1  // one write request
	kindAttr    kind = 2  // one attribute update; ad9bb27 sends it after sharing a group with 8dd9f1e
	kindFlush   kind = 3  // write the dampened attribute values
	kindAck     kind = 4  // echo: the sender has applied the writes up to Pos
	kindState   kind = 5  // the sender's statement in a synchronization
	kindPart    kind = 6  // a chunk of the chosen document
	kindResync  kind = 7  // synchronize again, because digests differ or a transfer has stalled
	kindAsk     kind = 8  // every member must send an echo
	kindSkip    kind = 9  // continue the synchronization without the members in Out
	kindAttrs   kind = 10 // a batch of attribute updates
	kindRing    kind = 11 // the sender's view of the ring
	kindPromise kind = 12 // the sender has stored the proposed term, or failed to
	kindConfirm kind = 13 // stamp and store the writes that were applied before the term began
	kindCompare kind = 14 // every member must send its digest in an echo
)

// message is the wire format between replicas. Fields may be added, but kind numbers and field keys must
// never change.
type message struct {
	Proto uint8 `codec:"p"` // the protocol version that the sender was using
	Kind  kind  `codec:"k"`
	// Seq is the sequence number that the origin gave to the write or update.
	Seq   uint64          `codec:"s,omitempty"`
	Req   *sentRequest    `codec:"r,omitempty"`
	Meta  *operation.Meta `codec:"m,omitempty"`
	Attr  *attrs.Update   `codec:"a,omitempty"`
	Attrs []sentUpdate    `codec:"as,omitempty"`
	Name  string          `codec:"n,omitempty"` // kindFlush: the attribute name
	Tag   string          `codec:"t,omitempty"` // the group in which the message is valid
	Pos   uint64          `codec:"o,omitempty"` // kindAck: position of the last applied write
	Chk   string          `codec:"c,omitempty"` // kindAck: the digest after the write at position ChkN
	ChkN  uint64          `codec:"cn,omitempty"`
	St    *statement      `codec:"st,omitempty"`
	Part  *part           `codec:"pt,omitempty"`
	// All asks every member to acknowledge this write. Normally only a few members do, but
	// one of them may hang.
	All bool `codec:"l,omitempty"`
	// The Out field lists the unresponsive members, which have not described their documents in the
	// current synchronization.
	Out []messaging.MemberID `codec:"x,omitempty"`
	// Speak holds the range of supported protocol versions for each member in Out.
	Speak []protocol.Range `codec:"xs,omitempty"`
	// OutAttrs holds the sender's copy of the transient attributes of each member in Out.
	OutAttrs []ownAttrs `codec:"xa,omitempty"`

	Ring    *ringReport `codec:"rg,omitempty"`
	Term    *term       `codec:"tm,omitempty"` // kindPromise: the proposed term
	Durable uint64      `codec:"du,omitempty"` // kindAck: position of the last stored write
	Failed  bool        `codec:"f,omitempty"`  // kindAck, kindPromise: the sender's disk has failed
	Sum     uint64      `codec:"u,omitempty"`  // kindAck: checksum of the outcomes up to Pos
	Stamp   bool        `codec:"sp,omitempty"` // kindConfirm: a waiting write changed the configuration
	Repeat  bool        `codec:"rp,omitempty"` // kindConfirm: a waiting configuration write changed nothing

	UpToDate bool `codec:"ud,omitempty"` // kindConfirm: the sender has all acknowledged writes; see [freshness]
}

// sentRequest is the wire form of a [cib.Request]. It omits empty fields to keep messages small.
type sentRequest struct {
	Op                              cib.Op   `codec:",omitempty"`
	Section, XPath                  string   `codec:",omitempty"`
	Data                            []byte   `codec:",omitempty"`
	CanCreate, NoChildren, NodePath bool     `codec:",omitempty"`
	Score, Force, DryRun            bool     `codec:",omitempty"`
	User                            string   `codec:",omitempty"`
	Groups                          []string `codec:",omitempty"`
	Client, ID                      string   `codec:",omitempty"`
	HeldOnly                        bool     `codec:",omitempty"`

	Base *cib.Version `codec:",omitempty"`

	AnyDisks bool `codec:"-"` // only the origin needs it; see [pendingWrite]
}

// A statement describes a member's document. Each member sends one at the start of a synchronization.
type statement struct {
	Version cib.Version `codec:"v"`
	Digest  string      `codec:"d"` // see [Core.digest]
	Lineage string      `codec:"l,omitempty"`
	// The Running flag is set if the member was part of a working group before this
	// synchronization, so that its status section is up to date. The Lineage field identifies that
	// group.
	Running bool `codec:"r,omitempty"`
	// The Quorate flag is set if the document was written with quorum. It is used to rank status sections, and
	// documents that have had no term; see [Core.claimsQuorum].
	Quorate bool `codec:"q,omitempty"`
	Min     int  `codec:"i"` // range of protocol versions that the member supports
	Max     int  `codec:"a"`

	Record     record `codec:"rc"`
	Configured bool   `codec:"cf,omitempty"`
	Config     string `codec:"cd,omitempty"` // see [configDigest]
	// InTerm is set if the member's group had agreed on a [term] before this
	// synchronization began.
	InTerm bool `codec:"it,omitempty"`
	// The Survivor flag is set if the member's group is still in the minor [term] in which it made its latest write.
	// (In a minor term, a group has quorum without a majority of the replicas.)
	//
	// The flag breaks a tie after a two-node cluster has split. Both nodes might have written
	// under the same term number before one node fenced the other. Only the surviving node is
	// still in its term, so that node has the flag and wins the merge.
	Survivor bool `codec:"sv,omitempty"`
	// LostQuorum is set if the member has lost quorum at any time since its latest election [term]
	// began.
	LostQuorum bool `codec:"lq,omitempty"`
	// Continuous is set if the member's ticket grants can be trusted. This means that no other partition can have
	// received the quorum device's vote and revoked the tickets without this member's knowledge. See [continuity].
	Continuous bool `codec:"ct,omitempty"`
	// HoldsTicket is set if the member has kept quorum and its status section has a granted ticket.
	HoldsTicket bool `codec:"ht,omitempty"`
	// Resumed is set if the member's status section comes from the snapshot that it saved
	// before a restart. ResumedAt is the version of that snapshot.
	Resumed   bool        `codec:"rs,omitempty"`
	ResumedAt cib.Version `codec:"rv"`
	Own       *ownAttrs   `codec:"ow,omitempty"`
	// Section is the unique ID of the member's status section. A section gets its ID when cibd creates it, and
	// members that adopt the section adopt the ID too.
	Section string `codec:"sc,omitempty"`
	// SectionHadTerm is set if the member's status section was in use when a group established a [term]. A merge clears
	// the flag if another member has established a later term with a different status section.
	SectionHadTerm bool `codec:"st,omitempty"`
	// Unstored is a promise that the member found in its snapshot but not on its disk, or zero. It shows that the member's
	// group may have run the cluster. It is kept apart from Record, because the member's document is older than the promise.
	Unstored promise `codec:"up"`
}

// part is one chunk of the configuration or the status that is sent in a synchronization.
type part struct {
	Status bool   `codec:"s,omitempty"`
	Index  int    `codec:"i"`
	Total  int    `codec:"n"`
	Data   []byte `codec:"d"`
}

// statusPart is the status section and the other volatile state that is sent in a synchronization.
type statusPart struct {
	XML     []byte                   `codec:"x"`
	Entries []attrs.Entry            `codec:"e,omitempty"`
	Dampen  map[string]time.Duration `codec:"d,omitempty"`
	Done    *resultCacheWire         `codec:"a,omitempty"`
	Grants  grants                   `codec:"g,omitempty"`
	Doubts  doubts                   `codec:"u,omitempty"`
	// Revisions holds the revisions of the transient attributes of all nodes. In a snapshot, it holds only those
	// of the local node.
	Revisions revisions `codec:"v,omitempty"`
	// Config is the [settingsDigest] of the sender's document. The cached request results in the Done field are valid
	// only for the configuration that has this digest.
	Config string `codec:"c,omitempty"`
}

// errMessage is returned for a message that cannot be decoded.
var errMessage = errors.New("replica: malformed message")

// msgpackHandle is the codec's configuration. All encoders share it, because it caches how each
// type is encoded.
var msgpackHandle = &codec.MsgpackHandle{WriteExt: true}

func encode(v any) []byte {
	buf := make([]byte, 0, 512)
	if err := codec.NewEncoderBytes(&buf, msgpackHandle).Encode(v); err != nil {
		panic("replica: encode: " + err.Error()) // plain structs always encode
	}
	return buf
}

func decode(body []byte, v any) error {
	if err := msgpack.Decode(body, v); err != nil {
		return fmt.Errorf("%w: %w", errMessage, err)
	}
	return nil
}

func decodeMessage(body []byte) (message, error) {
	var m message
	if err := decode(body, &m); err != nil {
		return m, err
	}
	ok := false
	switch m.Kind {
	case kindWrite:
		ok = m.Req != nil && m.Meta != nil
	case kindAttr:
		ok = m.Attr != nil
	case kindAttrs:
		ok = len(m.Attrs) > 0
	case kindFlush, kindAck, kindResync, kindAsk, kindSkip, kindConfirm, kindCompare:
		ok = true
	case kindRing:
		ok = m.Ring != nil
	case kindPromise:
		ok = m.Term != nil
	case kindState:
		ok = m.St != nil
	case kindPart:
		ok = m.Part != nil && m.Part.Total > 0 && m.Part.Total <= maxParts && m.Part.Index >= 0 && m.Part.Index < m.Part.Total
	}
	if !ok {
		return m, fmt.Errorf("%w: kind %d", errMessage, m.Kind)
	}
	return m, nil
}
