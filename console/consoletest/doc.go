// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package consoletest provides a simulated cluster for the console's tests. Requests go through the
// real CIB operations and access control, and the real scheduler reacts to each write.
package consoletest
