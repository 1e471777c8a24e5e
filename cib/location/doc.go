// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package location builds the location constraints that moves, bans and remedies create, and defines their IDs.
package location
