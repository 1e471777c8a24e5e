// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package agreement tests that the classic tools, the shell and the console give the same answers. It runs the tools
// in process on a CIB file, and drives the console through its HTTP handlers with simulated daemons. All three read
// the metadata of a real agent script.
package agreement
