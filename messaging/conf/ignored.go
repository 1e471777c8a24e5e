// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

// These maps list the settings that cause a warning because Quorate ignores them, although an administrator might
// expect them to work. Quorate ignores some other keys silently, because those keys have no visible effect.
var (
	ignoredSections = map[string]string{
		"nozzle":            "Quorate does not provide a network device on top of the ring",
		"resources.system":  "the machine's memory and load are not monitored",
		"resources.process": "processes are not monitored",
	}
	ignoredKeys = map[string]string{
		"resources.watchdog_device": "this daemon uses no watchdog device, and systemd restarts the daemon if it hangs; " +
			"set RuntimeWatchdogSec= to have systemd use the device",
		"system.move_to_root_cgroup": "the daemon stays in the cgroup of its systemd unit",
	}
)
