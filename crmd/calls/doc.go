// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package calls handles the controller API calls that need an answer from other nodes. It turns each call into
// messages, and combines the answers into a single reply to the caller. The package does no I/O.
package calls
