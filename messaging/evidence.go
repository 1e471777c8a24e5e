// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package messaging

import "context"

// A Detector lets a client shorten the detection of a dead node. The client learns which members are silent, looks for
// evidence that they are gone, and reports it. Both the in-process and the socket implementation of [Bus] provide it,
// and it works while the ring is stalled. Only root and the daemons' user may use it through the socket.
//
// Evidence can be wrong. A node that was removed on evidence keeps its quorum view and its leases until its own
// timeouts expire, so it must be fenced like any other lost node.
type Detector interface {
	// WatchSilence subscribes to the list of silent members.
	WatchSilence(ctx context.Context) (SilenceWatch, error)
	// ReportGone makes all members form a ring without a silent node. The observation must have begun after the
	// caller learned of the silence. The error is [ErrStale] if that silence has ended. The removal is delayed while
	// another member is silent without evidence, and is canceled if the node is heard in the meantime.
	ReportGone(ctx context.Context, e Evidence) error
}

// A SilenceWatch is a subscription to the members that the local node has not heard for about a second.
type SilenceWatch interface {
	// Next returns the current list, sorted by node, on the first call. Later calls wait for a change. A slow reader
	// sees only the latest list.
	Next(ctx context.Context) ([]Silence, error)
	Close() error
}

// A Silence is a period in which the local node receives nothing from a member.
type Silence struct {
	Node NodeID
	// Period identifies the silence. Any packet from the node ends the period, so it concerns only one incarnation.
	// The value has a meaning only for the process that reported it.
	Period uint64
}

// Evidence shows that a silent member is gone.
type Evidence struct {
	Node   NodeID
	Period uint64 // see [Silence.Period]
	Source string // the kind of evidence: 1 to 32 lowercase letters and underscores
	Detail string // a description for the log, which is cut off after 128 bytes
}

// The sources of evidence. The messaging daemon finds the first two by itself.
const (
	EvidencePortClosed = "port_closed" // the node's kernel answers "port unreachable"
	EvidenceNewBoot    = "new_boot"    // the node's messaging daemon is back with a new boot ID
	EvidencePowerOff   = "power_off"   // a fence device reports that the power is off
	EvidenceCrashDump  = "crash_dump"  // the node has announced that it is saving a crash dump
)
