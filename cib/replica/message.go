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

// kind tells what a message is for.
type kind uint8

const (
	kindWrite   kind = 1  // one write request
	kindAttr    kind = 2  // one attribute update
	kindFlush   kind = 3  // the dampening of attributes is over
	kindAck     kind = 4  // the sender delivered up to Position
	kindState   kind = 5  // what the sender has, at a meeting
	kindPart    kind = 6  // a piece of the chosen document
	kindResync  kind = 7  // digests differ, or a meeting is stuck: meet again
	kindAsk     kind = 8  // every member is to tell what it delivered
	kindGoOn    kind = 9  // the meeting goes on without the members in Out
	kindAttrs   kind = 10 // attribute updates
	kindRing    kind = 11 // the sender's view of the ring
	kindPromise kind = 12 // the sender has stored the proposed term, or failed to
	kindConfirm kind = 13 // stamp and store the writes that were applied before the term began
	kindCompare kind = 14 // every member is to echo its digest
)

// message is what the replicas send each other. Fields may be added; numbers
// are for ever.
type message struct {
	Proto uint8 `codec:"p"` // the version in use where it was sent
	Kind  kind  `codec:"k"`
	// Seq is the origin's number of its write or update.
	Seq   uint64          `codec:"s,omitempty"`
	Req   *sentRequest    `codec:"r,omitempty"`
	Meta  *operation.Meta `codec:"m,omitempty"`
	Attr  *attrs.Update   `codec:"a,omitempty"`
	Attrs []sentUpdate    `codec:"as,omitempty"`
	Name  string          `codec:"n,omitempty"` // flush: attribute
	Tag   string          `codec:"t,omitempty"` // the group that the message is about
	Pos   uint64          `codec:"o,omitempty"` // ack: delivered up to here
	Chk   string          `codec:"c,omitempty"` // digest at the latest check, or of a part
	ChkN  uint64          `codec:"cn,omitempty"`
	St    *state          `codec:"st,omitempty"`
	Part  *part           `codec:"pt,omitempty"`
	// All asks every member for an echo of a write, because a neighbour hangs.
	All bool `codec:"l,omitempty"`
	// Out are members that did not state what they have.
	Out []messaging.MemberID `codec:"x,omitempty"`
	// Speak is what those in Out speak.
	Speak []protocol.Range `codec:"xs,omitempty"`

	Ring    *ringReport `codec:"rg,omitempty"`
	Term    *term       `codec:"tm,omitempty"` // promise
	Durable uint64      `codec:"du,omitempty"` // ack: stored up to here
	Failed  bool        `codec:"f,omitempty"`  // ack, promise: the sender's disk fails
	Sum     uint64      `codec:"u,omitempty"`  // ack: checksum of the outcomes up to Pos
	Stamp   bool        `codec:"sp,omitempty"` // confirm: one of the writes changed the configuration
}

// sentRequest is a [cib.Request] without the fields that are not set, which are most.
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
}

// state is what a member has.
type state struct {
	Version cib.Version `codec:"v"`
	Digest  string      `codec:"d"` // of document and table
	Lineage string      `codec:"l,omitempty"`
	// Running: the member stood in the group Lineage, and its status is of the
	// present.
	Running bool `codec:"r,omitempty"`
	// Quorate ranks documents that have no terms; see [Core.claimsQuorum].
	Quorate bool `codec:"q,omitempty"`
	Min     int  `codec:"i"` // protocols that the member speaks
	Max     int  `codec:"a"`

	// Releases without terms neither send nor read the fields below.

	Record     record `codec:"rc"`
	Configured bool   `codec:"cf,omitempty"`
	// InTerm is set if the member comes straight from an established term.
	InTerm bool `codec:"it,omitempty"`
	// Survivor is set if the member's group made the latest write in a minor term and still has quorum.
	// Both sides of a split two-node cluster number their terms alike, and the side that was not fenced has to win.
	Survivor bool `codec:"sv,omitempty"`
	// Resumed is set if the member offers the status section of a snapshot, whose version is ResumedAt.
	Resumed   bool        `codec:"rs,omitempty"`
	ResumedAt cib.Version `codec:"rv"`
	Own       *ownAttrs   `codec:"ow,omitempty"`
}

// part is one piece of one of the two parts of a document.
type part struct {
	Status bool   `codec:"s,omitempty"`
	Index  int    `codec:"i"`
	Total  int    `codec:"n"`
	Data   []byte `codec:"d"`
}

// statusPart is the content of the status part.
type statusPart struct {
	XML     []byte                   `codec:"x"`
	Entries []attrs.Entry            `codec:"e,omitempty"`
	Dampen  map[string]time.Duration `codec:"d,omitempty"`
	Done    *answersPart             `codec:"a,omitempty"`
	Grants  grants                   `codec:"g,omitempty"`
	// Config is the digest of the configuration to which the answers in Done refer.
	Config string `codec:"c,omitempty"`
}

// errMessage: a body is no message.
var errMessage = errors.New("replica: malformed message")

// handle is shared, because it learns how each type is encoded.
var handle = &codec.MsgpackHandle{WriteExt: true}

func encode(v any) []byte {
	buf := make([]byte, 0, 512)
	if err := codec.NewEncoderBytes(&buf, handle).Encode(v); err != nil {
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
	case kindFlush, kindAck, kindResync, kindAsk, kindGoOn, kindConfirm, kindCompare:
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
