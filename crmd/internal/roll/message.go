// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll

import (
	"errors"
	"math"
	"strings"

	"github.com/quorate/quorate/lrmd/hold"
)

// A Machine is the CIB's ID of a cluster node, or a result of [Remote].
type Machine string

const remotePrefix = "remote "

// Remote returns the machine of a remote or guest node.
func Remote(name string) Machine { return Machine(remotePrefix + name) }

// RemoteName returns the name of a remote or guest node, or "" for a cluster node.
func (m Machine) RemoteName() string {
	if name, ok := strings.CutPrefix(string(m), remotePrefix); ok {
		return name
	}
	return ""
}

func (m Machine) isRemote() bool { return m.RemoteName() != "" }

// A Round is the name of a round, on which all members agree. A name may recur only for the same controller processes, and
// only if all of them have been members of every round in between.
type Round string

// Away maps each machine that is accounted for, and is not a member, to the most that it can hold. A cluster node without
// holds is down.
type Away map[Machine][]hold.Hold

// A Kind is the type of a [Message].
type Kind uint8

// These are the kinds of message. Each comment names the fields that the kind uses. In Report, Found and Release, Machine
// is the sender or a remote node that the sender has attached.
const (
	// Report lists all Holds of Machine. A member adds the machines that it knows to be Away. The Position of a member's
	// report counts the rounds that it has entered, and the report for a remote node has the Position of its Attach.
	Report Kind = iota + 1
	// Ready says that the sender has quorum, and that every cluster node is accounted for.
	Ready
	// Found adds Holds of Machine that no claim has announced. It cannot be refused.
	Found
	// Release ends Holds of Machine, unless they were claimed again after Position.
	Release
	// Leave says that the sender departs with Holds, and will activate nothing more. It is valid in any round.
	Leave
	// Down says that Machine, which is not a member, has been fenced. For a remote node, it is ignored if the node has been
	// attached or claimed after Position.
	Down
	// Restart ends the round, and begins another with the same members.
	Restart
	// Attach says that the sender is about to seal the executor of Machine, a remote node, and to report for it.
	Attach
	// Stored says that the sender's saved memory covers all claims up to Position.
	Stored
)

// A Message is sent to all members of a round, including its sender.
type Message struct {
	Round    Round
	Kind     Kind
	Machine  Machine       `codec:",omitempty"`
	Holds    []hold.Hold   `codec:",omitempty"`
	Position hold.Position `codec:",omitempty"`
	Away     Away          `codec:",omitempty"`
}

// Unlimited is the limit of a claim that needs no room, such as the migration of an anonymous clone's instance.
const Unlimited = math.MaxInt32

// A Claim asks for an activation. It travels in the same sequence as the messages, as part of the DC's order.
type Claim struct {
	Round   Round
	Machine Machine
	Hold    hold.Hold
	// Limit is the number of machines that may have the hold. For a promotion, all instances of a clone count together.
	// All members must reach the same verdict, so they use this value instead of their own configuration.
	Limit int
	// Peer is the other end of a live migration, whose hold is ignored. The source's outgoing hold is claimed by the
	// member that speaks for the target, after the target's executor has pinned the resource.
	Peer Machine `codec:",omitempty"`
	// IgnoresAbsent is set for a resource that does not require fencing. Only the holds of members count then, and the
	// round need not be open.
	IgnoresAbsent bool `codec:",omitempty"`
}

// These errors say why a claim is refused.
var (
	ErrNotOpen  = errors.New("the cluster has not accounted for every node yet")
	ErrAbsent   = errors.New("the node is not connected, or is leaving")
	ErrUnpinned = errors.New("the target of the migration does not expect the resource")
	ErrPromoted = errors.New("the resource may be promoted, and must be demoted before it can migrate")
)

// A HeldError refuses a claim because too many other machines have the hold.
type HeldError struct{ By []Machine }

func (e *HeldError) Error() string { return "the resource may still be active elsewhere" }
