// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package engine runs the state machines (cores) of the messaging layer and performs their
// I/O. The state machines are Totem, process groups, quorum and the link monitor.
//
// The goroutines that read the sockets decrypt packets and pass them to the engine in batches. The state machines
// handle one event at a time, and further events wait in a bounded channel.
//
// Each event can produce actions, which the engine executes in a fixed order. First, it persists ring IDs. Then it
// adds messages to the queues of the local group members. Finally, it encrypts the outgoing packets and sends them
// in one batch. Within that batch, a token never overtakes the data packets that precede it.
//
// [Engine.Bus] returns an in-process client, and package server offers the same interface
// over gRPC. Each group member has a queue that is limited in events and in bytes. A
// reader that lets its queue overflow is removed from its group, so a slow reader cannot
// stall the ring. Senders block when the ring's send queue is full.
//
// The engine does not depend on gRPC or on the format of corosync.conf.
package engine
