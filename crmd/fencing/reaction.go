// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import "strings"

// A Reaction is a node's response to a fencing result.
type Reaction int

// These are the possible reactions. A node can receive the result of its own fencing only if the node is still
// running. That happens if the device only revoked the node's access to storage or the network, or if the device
// wrongly reported success. Other nodes might already have taken over the node's resources.
const (
	GoOn  Reaction = iota
	Stop           // the node's cluster daemons stop and stay stopped
	Panic          // the machine is reset at once
)

// React returns how the node named self responds to an event. The argument option is the value of the cluster
// option fence-reaction.
func React(e Event, self, option string) Reaction {
	switch {
	case e.State != StateSuccess || e.Action == "on" || e.Back || !strings.EqualFold(e.Target, self) || e.Manual():
		return GoOn
	case option == "panic":
		return Panic
	}
	return Stop
}
