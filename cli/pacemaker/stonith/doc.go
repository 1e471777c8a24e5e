// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package stonith implements stonith_admin. It fences nodes manually, confirms that a node is off, shows
// the fencing history, and manages fence devices and agents.
package stonith
