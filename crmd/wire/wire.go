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

	"github.com/quorate/quorate/internal/msgpack"
	"github.com/quorate/quorate/messaging"
)

// Group is the process group of the controllers.
const Group = messaging.GroupController

// ErrBad is a message that cannot be read.
var ErrBad = errors.New("wire: bad message")

// A Message is one of the kinds below: exactly one field beside V is set. What a
// release adds, a kind here or a field of a kind, has the tag since:"N" with the
// version that brings it.
type Message struct {
	// V is the version that the message is sent at, 0 the oldest.
	V            int           `codec:"v"`
	Vote         *Vote         `codec:"vote,omitempty"`
	NewRound     *NewRound     `codec:"new_round,omitempty"`
	Force        *Force        `codec:"force,omitempty"`
	Offer        *Offer        `codec:"offer,omitempty"`
	JoinRequest  *JoinRequest  `codec:"join_request,omitempty"`
	JoinAck      *JoinAck      `codec:"join_ack,omitempty"`
	JoinConfirm  *JoinConfirm  `codec:"join_confirm,omitempty"`
	Invoke       *Invoke       `codec:"invoke,omitempty"`
	Ack          *Ack          `codec:"ack,omitempty"`
	Shutdown     *Shutdown     `codec:"shutdown,omitempty"`
	FenceRequest *FenceRequest `codec:"fence_request,omitempty"`
	FenceRun     *FenceRun     `codec:"fence_run,omitempty"`
	FenceRan     *FenceRan     `codec:"fence_ran,omitempty"`
	FenceEvent   *FenceEvent   `codec:"fence_event,omitempty"`
	FenceManual  *FenceManual  `codec:"fence_manual,omitempty"`
	FenceHistory *FenceHistory `codec:"fence_history,omitempty"`
	FenceForget  *FenceForget  `codec:"fence_forget,omitempty"`
	Forget       *Forget       `codec:"forget,omitempty"`
	Forgotten    *Forgotten    `codec:"forgotten,omitempty"`
	Fail         *Fail         `codec:"fail,omitempty"`
	RemoveNode   *RemoveNode   `codec:"remove_node,omitempty"`
	Announce     *Announce     `codec:"announce,omitempty"`
	DCState      *DCState      `codec:"dc_state,omitempty"`
	Ask          *Ask          `codec:"ask,omitempty"`
	Answer       *Answer       `codec:"answer,omitempty"`
	Expired      *Expired      `codec:"expired,omitempty" since:"2"`
	Outage       *Outage       `codec:"outage,omitempty" since:"3"`
}

// OutageSince is the first version that has [Outage].
const OutageSince = 3

// An Outage asks the DC to show which of the sender's daemons are unusable.
type Outage struct {
	// Daemons lists their names, separated by spaces. It is empty if all daemons work.
	Daemons string
}

// A Vote is one controller's part in a round of the election.
type Vote struct {
	Speaks
	Round, Name, FeatureSet string
	Uptime                  time.Duration
	DC                      bool
	// Boot names this run of the voter's controller. The first release says nothing.
	Boot string
	// BootID identifies the boot of the voter's machine. It is empty if the node does not report one.
	BootID string `codec:",omitempty"`
}

// A NewRound starts a new round of the election among the present members.
type NewRound struct{ Round string }

// A Force decides a round by the votes that are in.
type Force struct{ Round string }

// An Offer invites members to join.
type Offer struct {
	Speaks
	JoinID int
	To     []messaging.MemberID
	// Settled tells that the cluster has passed its cold start.
	Settled bool
}

// An Announce tells the DC that the sender knows it and has not joined it.
type Announce struct{ To messaging.MemberID }

// A JoinRequest answers an offer.
type JoinRequest struct {
	Speaks
	JoinID     int
	FeatureSet string
	CIBVersion string
	// Boot names this run of the sender's controller.
	Boot string
	// BootID is as in Vote.
	BootID string `codec:",omitempty"`
}

// A JoinAck tells a member whether it may join.
type JoinAck struct {
	Speaks
	JoinID int
	To     messaging.MemberID
	OK     bool
	Why    string
	// Write has the member put its history into the CIB, which has another one,
	// before it confirms.
	Write bool
}

// A Shutdown tells a node's controller to leave.
type Shutdown struct{ To messaging.NodeID }

// A FenceRequest asks the DC for fencing.
type FenceRequest struct {
	ID, Target, Action, Client, Origin string
	Timeout, Delay                     time.Duration
}

// A FenceRun has a node run a fence device.
type FenceRun struct {
	To                     messaging.NodeID
	ID, Op                 string // of this run, and of the operation that it is part of
	Device, Target, Action string
	Timeout, Delay         time.Duration
	// AdminEpoch and Epoch are those of the DC's CIB; earlier releases pass over them.
	AdminEpoch, Epoch uint64
	// BootID, if set, withdraws the run when the target turns out to be in another boot. IfAbsent withdraws it when
	// the target is a member again. Earlier releases ignore both fields.
	BootID   string `codec:",omitempty"`
	IfAbsent bool   `codec:",omitempty"`
	// IfUnusable withdraws the run when the target's daemons work again. Earlier releases ignore it.
	IfUnusable bool `codec:",omitempty"`
}

// A FenceRan is the result of a FenceRun.
type FenceRan struct {
	ID, Op string
	OK     bool
	Why    string
	// Cause is why it failed, where that decides who tries next; see fencing.Cause.
	// The first release passes over it.
	Cause string
	// CutOff is the target, where the device has taken its disks or network away. Earlier
	// releases pass over it.
	CutOff string
}

// A FenceEvent records the state of a fencing operation on all nodes.
type FenceEvent struct {
	ID, Target, Action, Device, Client, Origin, Delegate, State, Why string
	Completed                                                        time.Time
	// Abandoned tells that nobody carried the operation out, Joined that the
	// request shared the operation of an earlier one, Back that the target has booted
	// since. The first release passes over them.
	Abandoned, Joined, Back bool
	// Cause is the kind of a failure; earlier releases pass over it.
	Cause string
	// BootID identifies the incarnation of the target, if it is known. Earlier releases ignore it.
	BootID string `codec:",omitempty"`
}

// A FenceManual is an operator's word that a node is down.
type FenceManual struct{ Target, Client, Origin string }

// A FenceHistory brings a newcomer up to date.
type FenceHistory struct {
	Events []FenceEvent
	Heard  []FenceEvent `codec:",omitempty"` // from other nodes; they confirm no fencing
	// CutOff lists the nodes that a device has cut off and that have not been unfenced since. Unlike the history,
	// users cannot clear it. ListsCutOff distinguishes an empty list from a message of an earlier release.
	CutOff      []string `codec:",omitempty"`
	ListsCutOff bool     `codec:",omitempty"`
}

// A FenceForget has all nodes forget finished fencing operations against a target;
// "" is all. The first release passes over it.
type FenceForget struct{ ID, Target string }

// A DCState tells whether the DC has something to do.
type DCState struct {
	Idle       bool
	Transition int
}

// An Ask wants a node's controller to describe itself. If To is 0, nobody answers: the sender
// only wants to see the message come back through the ring.
type Ask struct {
	ID string
	To messaging.NodeID
}

// An Answer answers an Ask.
type Answer struct {
	ID                                   string
	Node, DC, State, Version, FeatureSet string
	NodeID                               uint32
	Quorate, Idle                        bool
	Transition                           int
}

// A RemoveNode has all controllers forget a node.
type RemoveNode struct{ Name string }

// handle is shared, because it learns how each type is encoded.
var handle codec.MsgpackHandle

// Encode writes a message at the version m.V. It leaves out fields of later
// versions, and refuses a kind of a later one with [ErrLater]. Votes and join
// messages say what this release speaks, unless they say something already.
func Encode(m *Message) ([]byte, error) {
	c := *m
	if c.V = max(c.V, Oldest); c.V > Newest {
		return nil, fmt.Errorf("wire: encode: version %d is not spoken, only %v", c.V, Spoken())
	}
	if c.meets() {
		c.V = meeting
		c.introduce()
	} else if err := reduce(reflect.ValueOf(&c).Elem(), layouts, c.V); err != nil {
		return nil, fmt.Errorf("wire: encode: %w", err)
	}
	var buf bytes.Buffer
	if err := codec.NewEncoder(&buf, &handle).Encode(&c); err != nil {
		return nil, fmt.Errorf("wire: encode: %w", err)
	}
	return buf.Bytes(), nil
}

// Decode reads a message of any version that this release speaks.
func Decode(b []byte) (*Message, error) {
	if len(b) > messaging.MaxMessage {
		return nil, fmt.Errorf("%w: %d bytes", ErrBad, len(b))
	}
	m := &Message{}
	if err := msgpack.Decode(b, m); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBad, err)
	}
	if (m.V < Oldest || m.V > Newest) && (m.V != meeting || !m.meets()) {
		return nil, fmt.Errorf("%w: version %d, this node speaks %v", ErrBad, m.V, Spoken())
	}
	return m, nil
}
