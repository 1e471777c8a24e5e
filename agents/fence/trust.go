// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fence

import (
	"slices"

	"github.com/quorate/quorate/internal/value"
)

// powerAgents lists the agents that read the state of a physical power supply, from a management controller or a power
// strip. The agents of hypervisors, clouds and partition managers are left out on purpose. Many of them report a
// machine as off while it is suspended or migrating, or after it has moved to another host.
var powerAgents = []string{
	"fence_ipmilan", "fence_ipmilanplus", "fence_idrac", "fence_ilo3", "fence_ilo4", "fence_ilo5", "fence_imm",
	"fence_redfish", "fence_ilo", "fence_ilo2", "fence_drac5",
	"fence_apc", "fence_apc_snmp", "fence_tripplite_snmp", "fence_cyberpower_ssh", "fence_eaton_snmp", "fence_eaton_ssh",
	"fence_eps", "fence_epsr2", "fence_ipdu", "fence_raritan", "fence_raritan_px3", "fence_wti",
}

// TrustsOff reports whether a device's status "off" may be taken for evidence that a machine is dead.
func TrustsOff(agent string, params map[string]string) bool {
	// With this parameter, the agent also says "off" if it cannot find the machine. The agents only test whether the
	// parameter is present, so even the value "false" can have that effect.
	if params["missing_as_off"] != "" || params["missing-as-off"] != "" {
		return false
	}
	if text := params["pcmk_trust_off"]; text != "" {
		isTrusted, ok := value.Bool(text)
		return isTrusted && ok
	}
	return slices.Contains(powerAgents, agent)
}
