// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package options

// Unsupported returns a message for an agent that works in Pacemaker 2 but cannot run in
// Quorate. The message gives the reason and says what to use instead. For all other
// agents, the result is "".
func Unsupported(class, provider, typ string) string {
	switch {
	case class == "nagios":
		return "the class nagios is not supported: call the plugin from the monitor action of an OCF agent, " +
			"such as monitor_scripts of ocf:heartbeat:VirtualDomain"
	case class == "upstart":
		return "the class upstart is not supported: use systemd:" + typ
	case class == "ocf" && provider == "pacemaker" && typ == "o2cb":
		return "ocf:pacemaker:o2cb is not supported, because its daemon is obsolete: OCFS2 needs only ocf:pacemaker:controld"
	}
	return ""
}
