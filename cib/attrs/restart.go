// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs

// StoppedForRestart is the target-role value that stops a resource during a restart. Roles are case-insensitive,
// and no other command uses this capitalization. If an administrator stops the resource during the restart, the
// value therefore changes. The restart then leaves the resource stopped.
const StoppedForRestart = "STOPPED"
