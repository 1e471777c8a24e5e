// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import "time"

// These are the names of the serial ports.
const (
	CommandPort = "command" // the lab sends a Command, and the guest answers
	PowerPort   = "power"   // the guest sends a Switch, and the lab answers
)

// A Command asks a guest to run a shell script as root.
type Command struct {
	ID      int64
	Script  string
	Timeout time.Duration
}

// A Switch asks the lab to perform the action of a fence agent.
type Switch struct {
	ID           int64
	Action, Node string
}

// A Result answers the Command or Switch that has the same ID.
type Result struct {
	ID             int64
	Code           int // the exit code, or -1 if the script was killed
	Stdout, Stderr string
}
