// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package argv makes pflag read a command line as Pacemaker's tools do. Those tools use GLib's parser or getopt_long,
// which differ from pflag in optional values, abbreviations and the handling of --help.
//
// A tool declares its options with pflag and marks the special ones with this package. [Rewrite] then converts the
// command line into an equivalent one that pflag understands. It leaves invalid words for pflag to report.
package argv
