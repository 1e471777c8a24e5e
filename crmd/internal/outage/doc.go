// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package outage measures for how long a local daemon has been unusable.
//
// A daemon that crashes right after each restart is as useless as one that stays away, so an
// outage does not end when the daemon returns. It ends when the daemon has stayed up for
// [Stable]. The package is pure: the caller passes the time in.
package outage
