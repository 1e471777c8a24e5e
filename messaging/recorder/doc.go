// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package recorder is a flight recorder for deterministic state machines, which this
// project calls cores. It keeps their most recent inputs, so that a daemon's behavior can
// be replayed exactly, away from the cluster.
//
// # Model
//
// A core is deterministic: its output depends only on its state, the current event and the time. A [Recorder]
// stores a core's history in segments, and keeps two segments in memory. Each segment starts with a snapshot of
// the core's state. The events that follow are stored with their time and a checksum of the core's output.
//
// When the newer segment is full, the recorder drops the older segment and starts a new one. The recorder
// therefore always has between one and two segments of history. Each segment can be replayed on its own.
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
