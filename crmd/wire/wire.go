// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/internal/terms"
	"github.com/quorate/quorate/internal/msgpack"
	"github.com/quorate/quorate/messaging"
)

// Group is the process group of the controllers.
const Group = messaging.GroupController

// ErrBad is the error for a message that cannot be decoded.
var ErrBad = errors.New("wire: bad message")

// A Message is the envelope of all messages between controllers. Exactly one field other than V is set. The struct
// tag since:"N" marks a message type or field that was introduced in protocol version N.
type Message struct {
	// V is the protocol version of the message. Zero means the oldest version.
	V            int              `codec:"v"`
	Vote         *Vote            `codec:"vote,omitempty"`
	NewRound     *NewRound        `codec:"new_round,omitempty"`
	Force        *Force           `codec:"force,omitempty"`
	Offer        *Offer           `codec:"offer,omitempty"`
	JoinRequest  *JoinRequest     `codec:"join_request,omitempty"`
	JoinAck      *JoinAck         `codec:"join_ack,omitempty"`
	JoinConfirm  *JoinConfirm     `codec:"join_confirm,omitempty"`
	Invoke       *Invoke          `codec:"invoke,omitempty"`
	Ack          *Ack             `codec:"ack,omitempty"`
	Shutdown     *Shutdown        `codec:"shutdown,omitempty"`
	FenceRequest *fencing.Request `codec:"fence_request,omitempty"`
	FenceEvent   *fencing.Event   `codec:"fence_event,omitempty"`
	FenceHistory *FenceHistory    `codec:"fence_history,omitempty"`
	FenceForget  *FenceForget     `codec:"fence_forget,omitempty"`
	Forget       *Forget          `codec:"forget,omitempty"`
	Forgotten    *Forgotten       `codec:"forgotten,omitempty"`
	Fail         *Fail            `codec:"fail,omitempty"`
	RemoveNode   *RemoveNode      `codec:"remove_node,omitempty"`
	Announce     *Announce        `codec:"announce,omitempty"`
	DCState      *DCState         `codec:"dc_state,omitempty"`
	Ask          *Ask             `codec:"ask,omitempty"`
	Answer       *Answer          `codec:"answer,omitempty"`
	Expired      *Expired         `codec:"expired,omitempty"`
	Outage       *Outage          `codec:"outage,omitempty"`
	FenceRecall  *FenceRecall     `codec:"fence_recall,omitempty"`
	FenceJob     *fencing.Job     `codec:"fence_job,omitempty"`
	FenceStatus  *fencing.Status  `codec:"fence_status,omitempty"`
	Roll         *roll.Message    `codec:"roll,omitempty"`
	Terms        *terms.Message   `codec:"terms,omitempty"`
}

// An Outage tells the DC which of the sender's daemons are unusable, so that the DC can show that in the cluster
// status.
type Outage struct {
	// Daemons lists the names of the unusable daemons, separated by spaces. It is empty if all
	// daemons work.
	Daemons string
	// NeedsFencing is set if the sender holds resources and has been unable to manage them for a long time.
	NeedsFencing bool `codec:",omitempty"`
}

// A Vote describes the sender as a candidate in one round of the election.
type Vote struct {
	Speaks
	Outvote
	Round, Name string
	FeatureSet  string `codec:"features"`
	Uptime      time.Duration
	DC          bool `codec:"incumbent"`
	// Older lists the nodes that the voter knows to have an older release; see [Speakers.Older].
	Older []messaging.NodeID `codec:",omitempty"`
	// Boot identifies the voter's controller process.
	Boot string
	// BootID identifies the boot of the voter's machine. It is empty if the node does not report one.
	BootID string `codec:",omitempty"`
}

// An Outvote is the part of a vote by which older releases rank the candidates. They prefer the current DC, and then the lowest
// feature set. [Encode] fills in values that beat every vote of theirs, so that none of them is the DC, and can start a resource or
// fence a node, while a controller of this release is in the group.
type Outvote struct {
	IsDC bool   `codec:"DC"`
	Rank string `codec:"FeatureSet"`
}

// A NewRound starts a new round of the election among the current members.
type NewRound struct{ Round string }

// A Force message ends a round of the election early. The members choose the winner from the votes that have arrived.
type Force struct{ Round string }

// An Offer invites members to join.
type Offer struct {
	Speaks
	JoinID int
	To     []messaging.MemberID
	// The Settled field is set once the cluster's cold start is over. During a cold start, the DC waits until all
	// nodes have joined or dc-deadtime has expired.
	Settled bool
}

// An Announce reminds the DC that the sender has not joined yet.
type Announce struct{ To messaging.MemberID }

// A JoinRequest answers an offer.
type JoinRequest struct {
	Speaks
	JoinID     int
	FeatureSet string
	CIBVersion string
	// Boot identifies the sender's controller process.
	Boot string
	// BootID identifies the boot of the sender's machine, as in [Vote].
	BootID string `codec:",omitempty"`
}

// A JoinAck tells a member whether it may join.
type JoinAck struct {
	Speaks
	JoinID int
	To     messaging.MemberID
	OK     bool
	Why    string
	// The Write field is set if the member's operation history in the CIB differs from the member's own copy. The
	// member must then write its copy to the CIB before confirming the join.
	Write bool
}

// A Shutdown tells a node's controller to leave.
type Shutdown struct{ To messaging.NodeID }

// A FenceRecall asks the runner of a job to start no further device. The job ends only with the runner's announcement, because
// a device may have started.
type FenceRecall struct {
	ID, Why string
	// IsOutdated is set by any member whose configuration is newer than the job's, and has other devices for it.
	IsOutdated bool
}

// A FenceHistory sends the fencing history to nodes that have just joined.
type FenceHistory struct {
	Events    []fencing.Event
	SwitchOns map[string]time.Duration // see [fencing.Log.SwitchOns]
}

// A FenceForget makes all nodes delete a target's finished fencing operations from their history. An empty Target
// means all targets.
type FenceForget struct{ ID, Target string }

// A DCState announces whether the DC is idle.
type DCState struct {
	Idle       bool
	Transition int
	Epoch      cib.Version // that of the configuration for which the DC is idle
}

// An Ask message requests the status of a node's controller. If the To field is 0, no controller answers. A
// controller sends an Ask with To set to 0 as a loopback test: receiving the message shows that the ring is
// delivering messages.
type Ask struct {
	ID string
	To messaging.NodeID
}

// An Answer is the reply to an [Ask].
type Answer struct {
	ID                                   string
	Node, DC, State, Version, FeatureSet string
	NodeID                               uint32
	Quorate, Idle                        bool
	Transition                           int
}

// A RemoveNode makes all controllers forget a node.
type RemoveNode struct {
	Name string
	// DeletesEntry is set if the sender itself deletes the node's entry from the configuration.
	DeletesEntry bool `codec:",omitempty"`
}

// handle is shared by all encoders because it caches how each type is encoded.
var handle codec.MsgpackHandle

// Encode encodes a message in version m.V. It omits fields of later versions, and returns [ErrLater] for a message
// type of a later version. It adds this release's version range to votes and join messages that have none.
func Encode(m *Message) ([]byte, error) {
	c := *m
	if c.V = max(c.V, Oldest); c.V > Newest {
		return nil, fmt.Errorf("wire: cannot encode protocol version %d; this node supports %v", c.V, Spoken())
	}
	if c.IsHandshake() {
		c.V = handshakeVersion
		c.addVersionRange()
	} else if err := stripNewerFields(reflect.ValueOf(&c).Elem(), layouts, c.V); err != nil {
		return nil, fmt.Errorf("wire: encode: %w", err)
	}
	var buf bytes.Buffer
	if err := codec.NewEncoder(&buf, &handle).Encode(&c); err != nil {
		return nil, fmt.Errorf("wire: encode: %w", err)
	}
	return buf.Bytes(), nil
}

// Decode decodes a handshake message, or a message of a version that this release supports. Any other message of an older
// version is returned without its content, because such messages are normal during an upgrade.
func Decode(b []byte) (*Message, error) {
	if len(b) > messaging.MaxMessage {
		return nil, fmt.Errorf("%w: %d bytes", ErrBad, len(b))
	}
	m := &Message{}
	if err := msgpack.Decode(b, m); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBad, err)
	}
	if m.V < handshakeVersion || m.V > Newest {
		return nil, fmt.Errorf("%w: version %d, but this node supports %v", ErrBad, m.V, Spoken())
	}
	if m.V < Oldest && !m.IsHandshake() {
		return &Message{V: m.V}, nil
	}
	return m, nil
}
