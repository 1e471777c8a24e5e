// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs

// StoppedForRestart is the value of target-role with which the restart command stops a resource. Roles are
// case-insensitive, and no other command writes this value in capitals. The capitals therefore show that the restart
// command wrote the value. If an administrator stops the resource during the restart, the administrator's command
// overwrites the value with a different spelling. The restart command notices the change and leaves the resource
// stopped.
const StoppedForRestart = "STOPPED"
