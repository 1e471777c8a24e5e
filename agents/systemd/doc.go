// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package systemd manages systemd units as resources over D-Bus. Start and stop finish
// when systemd's job does, and monitor checks the unit's state.
//
// While the cluster keeps a unit active, a drop-in file under /run prevents systemd from
// restarting the unit on its own, and from stopping it at shutdown before the cluster
// does.
package systemd
