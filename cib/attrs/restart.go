// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs

// StoppedForRestart is the target-role that stops a resource during a restart. Roles are case-insensitive, and no other
// command uses this spelling. If an administrator stops the resource in the meantime, the value therefore changes,
// and the restart leaves it alone.
const StoppedForRestart = "STOPPED"
