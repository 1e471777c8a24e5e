// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package judge

import (
	"fmt"
	"strings"
)

// A Kind says what an event reports.
type Kind string

// These events report facts.
const (
	Begin  Kind = "begin"  // An agent began the action in Detail.
	End    Kind = "end"    // An agent completed the action in Detail.
	Crash  Kind = "crash"  // The service died.
	Off    Kind = "off"    // The node lost power.
	On     Kind = "on"     // The node got power.
	Fenced Kind = "fenced" // The power switch turned the node off.
	Acked  Kind = "acked"  // The CIB write numbered Detail was acknowledged with quorum.
	Stored Kind = "stored" // Detail lists the numbered writes in the node's CIB.
	Note   Kind = "note"   // Detail is for the reader only.
)

// These events tell the judge what is justified and what is expected.
const (
	// Fault justifies fencing the node and stopping its resources.
	Fault Kind = "fault"
	// Disturb is a fault that the node must survive unless another fault overlaps it.
	Disturb Kind = "disturb"
	// MayStop justifies stopping the resource, or all resources on the node.
	MayStop Kind = "may-stop"
	// Deadline is the time by which every service must run.
	Deadline Kind = "deadline"
	// Rest ends a round and all its justifications.
	Rest Kind = "rest"
)

// None fills a field that does not apply to an event.
const None = "-"

// An Event is one line of the log.
type Event struct {
	Time     string // for the reader only: the order of the lines decides
	Kind     Kind
	Node     string
	Resource string
	Detail   string
}

// String returns the event as a line without a newline.
func (e Event) String() string {
	return strings.Join([]string{e.Time, string(e.Kind), e.Node, e.Resource, e.Detail}, " ")
}

// ParseEvent parses a line of the log.
func ParseEvent(line string) (Event, error) {
	f := strings.SplitN(strings.TrimSuffix(line, "\n"), " ", 5)
	if len(f) != 5 {
		return Event{}, fmt.Errorf("judge: event %q does not have five fields", line)
	}
	return Event{f[0], Kind(f[1]), f[2], f[3], f[4]}, nil
}
