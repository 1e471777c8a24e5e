// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs

// StoppedForRestart is the target-role value that the restart command sets to stop a resource. The unusual
// capitalization lets the command recognize its own setting later: roles are case-insensitive, and no other
// command spells the value this way. If an administrator stops the resource during the restart, the spelling
// changes, and the restart command then does not start the resource again.
const StoppedForRestart = "STOPPED"
