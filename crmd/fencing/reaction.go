// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import "strings"

// A Reaction is a node's response to a fencing result.
type Reaction int

// The reactions. A node that receives the result of its own fencing is still running, because the device only cut
// off its storage or network, or reported a false success. Other nodes may already be running its resources.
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
