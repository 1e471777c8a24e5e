// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package consoletest is a cluster on paper for the console's tests. Requests go through
// the CIB's real operations and access control, and the real scheduler reacts to each write.
package consoletest
