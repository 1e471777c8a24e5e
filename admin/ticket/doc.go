// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package ticket reads and changes the state of the tickets with which a multi-site cluster decides where resources
// may run. It acts on one site, and never checks whether another site holds a ticket.
package ticket
