// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package engine runs the state machines (cores) of the messaging layer and performs their
// I/O. The state machines are Totem, process groups, quorum and the link monitor.
//
// Only one goroutine at a time handles an event in the cores. Meanwhile, further events wait in a bounded channel.
// The goroutines that read the sockets decrypt packets and pass them to the engine in batches. The actions that
// result from an event run in a fixed order. First, ring IDs are persisted. Then messages are added to the queues
// of the local group members. Finally, packets are encrypted and sent in one batch, in which a token never
// overtakes the data packets that precede it.
//
// [Engine.Bus] returns an in-process client, and package server offers the same interface
// over gRPC. Each group member has a queue that is limited in events and in bytes. A
// reader that lets its queue overflow is removed from its group, so a slow reader cannot
// stall the ring. Senders block when the ring's send queue is full.
//
// The engine does not depend on gRPC or on the format of corosync.conf.
package engine
