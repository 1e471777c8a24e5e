// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package systemd manages systemd units as resources over D-Bus. The start and stop
// actions wait for systemd's job to finish, and the monitor action checks the unit's
// state.
//
// When the cluster starts a unit, this package installs a drop-in file for the unit under /run. The drop-in file
// prevents systemd from restarting the unit automatically. Each active resource also gets a transient "hold unit".
// During a shutdown of the machine, the hold unit makes systemd leave the resource's units running until the
// cluster stops them.
package systemd
