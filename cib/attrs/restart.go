// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs

// StoppedForRestart is the target-role value that a restart uses to stop a resource. Its unusual capitalization lets
// the restart recognize its own setting: roles are case-insensitive, and no other command spells the value this way.
// If an administrator stops the resource in the meantime, the spelling changes, and the restart leaves the resource
// stopped.
const StoppedForRestart = "STOPPED"
