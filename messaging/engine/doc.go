// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package engine runs the state machines (cores) of the messaging layer and performs their
// I/O. The state machines are Totem, process groups, quorum and the link monitor.
//
// One goroutine at a time uses the cores, and other events wait in a bounded channel. The
// sockets' goroutines decrypt packets and pass them on in batches. The actions that result
// from an event run in a fixed order: ring IDs are persisted, messages are added to the
// local members' queues, and finally packets are encrypted and sent in one batch, with
// each token after the data that precedes it.
//
// [Engine.Bus] returns an in-process client, and package server offers the same interface
// over gRPC. Each group member has a queue that is limited in events and in bytes. A
// reader that lets its queue overflow is removed from its group, so a slow reader cannot
// stall the ring. Senders block when the ring's send queue is full.
//
// The engine does not depend on gRPC or on the format of corosync.conf.
package engine
