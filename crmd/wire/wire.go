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
	"github.com/quorate/quorate/lrmd"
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
	Expired      *Expired      `codec:"expired,omitempty"`
	Outage       *Outage       `codec:"outage,omitempty"`
	FenceRecall  *FenceRecall  `codec:"fence_recall,omitempty"`
	Management   *Management   `codec:"management,omitempty"`
	FenceConfig  *FenceConfig  `codec:"fence_config,omitempty"`
}

// An Outage tells the DC which of the sender's daemons are unusable, so that the DC can show that in the cluster
// status.
type Outage struct {
	// Daemons lists the names of the unusable daemons, separated by spaces. It is empty if all
	// daemons work.
	Daemons string
	// The Held field lists the resources that might be active on the sender. It is filled in if the sender's CIB
	// daemon is unusable. The DC answers with a [Management] message.
	Held []HeldResource
}

// A HeldResource is a resource that may be active on a node.
type HeldResource struct {
	ID    string
	Agent lrmd.Agent // empty if the resource has yet to be probed
}

// A Management message tells a node which of the node's resources are managed and which are unmanaged. The DC
// sends the message to a node that cannot read the CIB.
type Management struct {
	To                 messaging.MemberID
	Managed, Unmanaged []string
	AnyUnmanaged       bool // some resource in the cluster may be unmanaged
	Awaited            bool // the DC is waiting for an action on the node
	Maintenance        bool // the cluster or the node is in maintenance
	Fencing            bool // the value of stonith-enabled
}

// A Vote describes the sender as a candidate in one round of the election.
type Vote struct {
	Speaks
	Round, Name, FeatureSet string
	Uptime                  time.Duration
	DC                      bool
	// Boot identifies the voter's controller process.
	Boot string
	// BootID identifies the boot of the voter's machine. It is empty if the node does not report one.
	BootID string `codec:",omitempty"`
	// BootAge is a lower bound on the uptime of the voter's machine. It is 0 if the node does not report one.
	BootAge time.Duration `codec:",omitempty"`
	// The Fencing field lists the fence device actions that the voter is running or has just completed
	// successfully. It is nil if there are no such actions.
	Fencing *FenceRuns `codec:",omitempty"`
	// The OpenRuns field lists the fence agents on any node that, as far as the voter knows, may still be running. Only
	// ID, Device, Target, Action and Left are set in each entry.
	OpenRuns *FenceRuns `codec:",omitempty"`
}

// FenceRuns lists the fence device actions that one node is running or has just completed successfully.
type FenceRuns struct{ Runs []FenceRunReport }

// A FenceRunReport describes one action of a fence device. The action is in progress or has just succeeded; see
// fencing.RunReport.
type FenceRunReport struct {
	ID, Op                    string
	Device, Target, Action    string
	Client, Origin, Requested string
	BootID                    string
	Left                      time.Duration
	Succeeded                 bool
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

// A FenceRequest asks the DC to fence a node.
type FenceRequest struct {
	ID, Target, Action, Client, Origin string
	Timeout, Delay                     time.Duration
	// AdminEpoch and Epoch give the version of the sender's CIB.
	AdminEpoch uint64 `codec:",omitempty"`
	Epoch      uint64 `codec:",omitempty"`
	// BootID is the boot ID that the target had when a client requested the fencing. It is set only if the target
	// was a member at that time. The field is needed because the target might reboot before the request reaches
	// the DC.
	BootID string `codec:",omitempty"`
}

// A FenceRun orders a node to run a fence device.
type FenceRun struct {
	To                     messaging.NodeID
	ID, Op                 string // the IDs of this run and of its fencing operation
	Device, Target, Action string
	Timeout, Delay         time.Duration
	// AdminEpoch and Epoch give the version of the DC's CIB.
	AdminEpoch, Epoch uint64
	// BootID and IfAbsent make the fencing order conditional. If BootID is set, the order is
	// withdrawn when the target turns out to have rebooted. If IfAbsent is set, the order is
	// withdrawn when the target is a member again.
	BootID   string `codec:",omitempty"`
	IfAbsent bool   `codec:",omitempty"`
	// If IfUnusable is set, the order is withdrawn when the target's daemons work again.
	IfUnusable bool `codec:",omitempty"`
	// If IfNoQuorum is set, the order is withdrawn when the target is a member of a partition
	// with quorum.
	IfNoQuorum bool `codec:",omitempty"`
	// Ring is the sequence number of the ring that the DC was in when it sent the order. The order itself can be
	// delivered in a later ring.
	Ring uint64 `codec:",omitempty"`
	// Digest identifies the device's agent and parameters in the DC's CIB.
	Digest string `codec:",omitempty"`
}

// A FenceRecall withdraws a [FenceRun]: it asks the node that received the FenceRun not to start the fence agent.
// The agent might have started already, so the run counts as finished only when the node sends a [FenceRan].
type FenceRecall struct {
	ID  string // the ID of the run
	Why string
}

// A FenceConfig announces that the fence devices or fencing levels have changed, and gives the CIB version of that
// change. A recipient whose CIB daemon is down or hung does not see the change itself. This message tells such a
// recipient that its copy of the CIB is outdated.
type FenceConfig struct{ AdminEpoch, Epoch uint64 }

// A FenceRan is the result of a FenceRun.
type FenceRan struct {
	ID, Op string
	OK     bool
	Why    string
	// Cause classifies a failure, and determines what the DC tries next; see fencing.Cause.
	Cause string
	// CutOff names the target if the device has cut it off from storage or the network.
	CutOff string
}

// A FenceEvent announces the state of a fencing operation, so that all nodes can record it.
type FenceEvent struct {
	ID, Target, Action, Device, Client, Origin, Delegate, State, Why string
	Completed                                                        time.Time
	// The Abandoned flag is set if no DC completed the fencing operation. The Joined flag is set if
	// the request was merged into an earlier request's operation. The Back flag is set if the
	// target has rebooted since the request.
	Abandoned, Joined, Back bool
	// Cause classifies a failure.
	Cause string
	// BootID identifies the boot of the target's machine, if it is known.
	BootID string `codec:",omitempty"`
}

// A FenceManual is an administrator's confirmation that a node is down.
type FenceManual struct{ Target, Client, Origin string }

// A FenceHistory sends the fencing history to nodes that have just joined.
type FenceHistory struct {
	Events []FenceEvent
	Heard  []FenceEvent `codec:",omitempty"` // learned from other nodes, for display only
	// CutOff lists the nodes that were fenced from storage or the network and have not been unfenced yet. Clearing
	// the fencing history does not clear this list.
	CutOff []string `codec:",omitempty"`
	// ListsCutOff is always set. Without it, release ad9bb27 ignores CutOff and guesses from the events.
	ListsCutOff bool `codec:",omitempty"`
}

// A FenceForget makes all nodes delete a target's finished fencing operations from their history. An empty Target
// means all targets.
type FenceForget struct{ ID, Target string }

// A DCState announces whether the DC is idle.
type DCState struct {
	Idle       bool
	Transition int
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
	// AdminEpoch and Epoch give the version of the sender's CIB. They are zero if the sender receives no CIB
	// updates.
	AdminEpoch uint64 `codec:",omitempty"`
	Epoch      uint64 `codec:",omitempty"`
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

// Decode decodes a message of any version up to [Newest]. It accepts versions below [Oldest], because release ad9bb27
// sends version 1 while any member has not announced its versions. Such messages differ only in lacking some fields.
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
	return m, nil
}
