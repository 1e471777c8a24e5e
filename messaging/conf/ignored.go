// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

// These maps list settings that Quorate ignores with a warning, because an administrator might
// rely on them. Other ignored keys have no visible effect and cause no warning.
var (
	ignoredSections = map[string]string{
		"nozzle":            "Quorate does not provide a network device on top of the ring",
		"resources.system":  "the machine's memory and load are not monitored",
		"resources.process": "processes are not monitored",
	}
	ignoredKeys = map[string]string{
		"resources.watchdog_device": "this daemon does not use a watchdog device; " +
			"systemd restarts the daemon if it hangs, and uses the device itself if RuntimeWatchdogSec= is set",
		"system.move_to_root_cgroup": "the daemon stays in the cgroup of its systemd unit",
	}
)
