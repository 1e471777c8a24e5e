// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package systemd manages systemd units as resources over D-Bus. The start and stop
// actions wait for systemd's job to finish, and the monitor action checks the unit's
// state.
//
// While the cluster keeps a unit active, the unit has a drop-in file under /run. The
// drop-in prevents systemd from restarting the unit on its own. At shutdown, it also makes
// systemd leave the unit running until the cluster has stopped it. A transient "hold unit"
// does the same for the units of a resource that have no drop-in.
package systemd
