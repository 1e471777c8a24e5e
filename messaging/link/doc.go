// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package link is the failure detector for the links to other nodes.
//
// [Core] is a pure state machine that tracks each link to each peer. Any authenticated packet counts as a sign of
// life, and the core requests a heartbeat when nothing else has been sent. A peer is reported down when all of its
// links have been silent for too long, or when its kernel keeps answering "port unreachable". Optionally, heavy
// packet loss or long delays have the same effect; see [Config.CheckLoss] and [Config.MaxDelay]. The ring can then
// exclude the peer immediately instead of waiting for the consensus timeout.
//
// The caller can end the wait for a silent member by reporting evidence that the member is gone; see [Core.Gone].
//
// Silence is measured by adding up the intervals between the ticks of this process. If a tick is late, at most
// one tick more than the planned interval is added; see [Core.NextTick]. As a result, a process that was paused for
// five seconds does not declare its peers dead when it resumes. A peer is never reported down before its first packet
// has arrived.
//
// The package uses no sockets or clocks and knows nothing about the protocols above it.
package link
