// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"time"

	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/transition/graph"
)

// A JoinConfirm completes a member's join and carries its whole operation history.
type JoinConfirm struct {
	JoinID int
	LRM    []byte // the <lrm> element as XML text
	// Shutdown is set if the member is shutting down.
	Shutdown bool
	// Written is set if the member has written its history to the CIB at the DC's request. Version is the CIB
	// version after that write.
	Written bool
	Version string
	// The Unfenced field holds the transient attributes that record the member's last unfencing. The DC uses the field
	// to restore these attributes if the CIB has lost them. The member sets the field only if it can verify its own
	// disk access by querying each of its unfencing devices.
	Unfenced *Unfencing `codec:",omitempty"`

	// Standby is the value that the member's permanent attribute "standby" must get before the member runs resources,
	// or "".
	Standby string `codec:",omitempty"`
}

// An Unfencing holds the values of the transient attributes that record the unfencing of a node.
type Unfencing struct {
	Time          string // #node-unfenced
	Digests       string // #digests-all
	SecureDigests string // #digests-secure
}

// An Invoke asks a node to execute an action.
type Invoke struct {
	To     messaging.NodeID
	Key    string // transition key
	Action graph.Action
	// Claim is set for an activation that needs the roll call's consent.
	Claim *roll.Claim `codec:",omitempty"`
	// A migrate_to with a claim goes first to the controller of its target, and has Source set to the controller that will run it.
	// Once the target has pinned the resource, its controller sends the order on, with DC set to the original sender.
	Source messaging.NodeID   `codec:",omitempty"`
	DC     messaging.MemberID `codec:",omitempty"`
}

// An Ack is the result of an action that leaves no record in the CIB.
type Ack struct {
	Key     string
	OK      bool
	Why     string
	Version string // the CIB version that shows the action's effect
}

// A Forget asks a node to delete operation history, so that the resources are probed again.
type Forget struct {
	ID           string
	To           messaging.NodeID
	Resource     string // "" means all resources
	Operation    string
	Interval     time.Duration
	FailuresOnly bool
	// Remote is set if the request is for a remote node whose connection runs on the
	// recipient.
	Remote string
}

// A Forgotten is the reply to a [Forget] message.
type Forgotten struct {
	ID      string
	Why     string // the reason for a failure, or "" on success
	Version string
}

// A Fail asks a node to inject a failure of one of its resources.
type Fail struct {
	ID       string
	To       messaging.NodeID
	Resource string
	Remote   string // see Forget.Remote
}

// An Expired announces that the DC has removed the record of a resource's last failure on a node.
type Expired struct{ Node, Resource string }
