// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll

import (
	"math"

	"github.com/quorate/quorate/lrmd/hold"
)

// A Machine is the name of a node.
type Machine string

// A Round is the name of a round. All members use the same name, and no name is used twice.
type Round string

// Away maps each absent machine that is accounted for to the most that it can hold. A machine without holds is down.
type Away map[Machine][]hold.Hold

// A Kind is the type of a [Message].
type Kind uint8

// These are the kinds of message. Each comment names the fields that the kind uses.
const (
	// Report lists all Holds of the sender after the claims up to Position, and the machines that it knows to be Away.
	Report Kind = iota + 1
	// Ready says that the sender has quorum, and that every machine is accounted for.
	Ready
	// Found adds Holds that a probe or a monitor has found. It cannot be refused.
	Found
	// Release ends Holds, unless they were claimed again after Position.
	Release
	// Leave says that the sender departs with Holds, and will activate nothing more.
	Leave
	// Down says that Target, which is not a member, has been fenced.
	Down
)

// A Message is sent to all members of a round, including its sender.
type Message struct {
	Round    Round
	Kind     Kind
	Holds    []hold.Hold
	Position hold.Position
	Away     Away
	Target   Machine
}

// Unlimited is the limit of a resource that may run on every machine, such as an anonymous clone.
const Unlimited = math.MaxInt32

// A Claim asks for an activation. It travels in the same sequence as the messages, as part of the DC's order.
type Claim struct {
	Round   Round
	Machine Machine
	Hold    hold.Hold
	// Limit is the number of machines that may have the hold. For a promotion, all instances of a clone count together.
	// All members must reach the same verdict, so they use this value instead of their own configuration. The target
	// should refuse to run an activation whose limit is higher than its configuration allows.
	Limit int
	// IgnoresAbsent is set for a resource that does not require fencing. Only the holds of members count then, and the
	// round need not be open.
	IgnoresAbsent bool
}
