// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package recorder is a flight recorder for deterministic state machines, which this
// project calls cores. It keeps their most recent inputs, so that a daemon's behavior can
// be replayed exactly, away from the cluster.
//
// # Model
//
// A core is a function of its state, an event and the time. A [Recorder] holds two
// segments in memory. A segment is a snapshot of the core's state, followed by every
// later event with its time and a checksum of the core's output. When the newer segment
// is full, the older one is dropped and a new one starts. The recorder therefore always
// has between one and two segments of history, and each segment can be replayed on its
// own.
//
// The history is limited by size, not by time. The default of 4 MiB per segment covers
// hours on an idle ring and seconds under full load.
//
// # Files
//
// [Recorder.Dump] returns the content of a recording file. [Read] parses it, and
// returns a specific error if the file is not a recording or is truncated or corrupt. A
// file contains client messages in plaintext, so protect it like a core dump.
//
// The package knows nothing about particular cores. Subpackage tape records and replays the cores of the messaging
// layer.
package recorder
