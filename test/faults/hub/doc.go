// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package hub implements an Ethernet switch that injects faults. It runs in the test
// process and forwards frames between the TAP devices of the nodes. On the way it drops,
// delays, reorders, duplicates, corrupts or truncates frames, according to the [Faults]
// that are set for each direction between two ports.
//
// A [Model] is a pure state machine that decides what happens to each frame. It takes the
// time as an input and uses a separate random number generator for each direction, so a
// seed determines the schedule of faults. A [Hub] performs the I/O, with one thread per
// device and one goroutine for delayed frames. The hub keeps the most recent frames and
// their outcomes for debugging ([Hub.Log], [Hub.WritePcap]) and for replay
// ([Hub.Captured], [Hub.Inject]).
//
// The package understands Ethernet, and enough of IPv4 and UDP to modify packets. It knows
// nothing about the ring protocol.
package hub
