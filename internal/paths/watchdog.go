// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package paths

// WatchdogDeadline is the path of a file that exists while the executor keeps a watchdog armed.
const WatchdogDeadline = "/run/quorate-watchdog-deadline"
