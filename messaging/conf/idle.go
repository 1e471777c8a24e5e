// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

// These sections and keys have no effect although an administrator might rely on them,
// so they produce a warning. Ignoring the other unused keys makes no visible
// difference.
var (
	idleSections = map[string]string{
		"nozzle":            "Quorate does not provide a network device on top of the ring",
		"resources.system":  "the machine's memory and load are not monitored",
		"resources.process": "processes are not monitored",
	}
	idleKeys = map[string]string{
		"resources.watchdog_device":  "this daemon does not use a watchdog device; systemd does with RuntimeWatchdogSec=, and it restarts a daemon that hangs",
		"system.move_to_root_cgroup": "the daemon stays in the cgroup of its systemd unit",
	}
)
