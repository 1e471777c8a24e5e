// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/transition/graph"
)

// A JoinConfirm brings a member's whole operation history.
type JoinConfirm struct {
	JoinID int
	LRM    []byte // the <lrm> element, XML text
	// Shutdown tells that the member is to shut down.
	Shutdown bool
	// Written tells that the member has put its history into the CIB as the DC
	// asked, and Version is that of the document then.
	Written bool
	Version string
}

// An Invoke asks a node to execute an action.
type Invoke struct {
	To     messaging.NodeID
	Key    string // transition key
	Action graph.Action
}

// An Ack is the result of an action that leaves no record in the CIB.
type Ack struct {
	Key     string
	OK      bool
	Why     string
	Version string // of the CIB that shows the action's effect
}

// A Forget asks a node to forget operation history, so that it is probed again.
type Forget struct {
	ID                 string
	To                 messaging.NodeID
	Resource           string // "" is all
	Operation          string
	Interval           time.Duration
	FailuresOnly       bool
	ResourceIsInstance bool
	// Remote names the remote node behind To that is meant, if any.
	Remote string `since:"2"`
}

// A Forgotten answers a Forget.
type Forgotten struct {
	ID      string
	Why     string // "" is success
	Version string
}

// A Fail asks the node that knows a resource for a made-up failure of it.
type Fail struct {
	ID       string
	To       messaging.NodeID
	Resource string
	Remote   string `since:"2"` // as in Forget
}

// An Expired says that the DC has removed the record of a resource's last failure on a node.
type Expired struct{ Node, Resource string }
