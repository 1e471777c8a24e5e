// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package judge

import (
	"fmt"
	"strings"
)

// A Kind is the type of an event.
type Kind string

// These kinds of event record what happened in the cluster.
const (
	Begin  Kind = "begin"  // An agent began the action that the Detail field names.
	End    Kind = "end"    // An agent completed the action that the Detail field names.
	Crash  Kind = "crash"  // The service died.
	Off    Kind = "off"    // The node lost power.
	On     Kind = "on"     // The node was powered on.
	Fenced Kind = "fenced" // The power switch turned the node off.
	Acked  Kind = "acked"  // A quorate cluster acknowledged the CIB write whose number is in Detail.
	Stored Kind = "stored" // Detail lists the numbers of the writes that the node's CIB contains.
	Note   Kind = "note"   // Detail is a comment, which the judge ignores.
)

// These kinds of event tell the judge which reactions of the cluster are allowed and which
// are required.
const (
	// A Fault event allows the cluster to fence the node and to stop its resources.
	Fault Kind = "fault"
	// A Disturb event records a minor fault. The cluster is allowed to fence the affected node only if another
	// fault occurs at the same time.
	Disturb Kind = "disturb"
	// A MayStop event allows the cluster to stop the resource, or all resources on the
	// node.
	MayStop Kind = "may-stop"
	// A Deadline event marks the time by which every service must be running.
	Deadline Kind = "deadline"
	// A Rest event ends a test round. After this event, the cluster may no longer fence nodes or
	// stop resources because of that round's faults.
	Rest Kind = "rest"
)

// None is the placeholder for a field that does not apply to an event.
const None = "-"

// An Event is one line of the log.
type Event struct {
	Time     string // informational only; events are ordered by their position in the log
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
