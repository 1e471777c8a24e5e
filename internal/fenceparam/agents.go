// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fenceparam

import (
	"strings"

	"github.com/quorate/quorate/internal/value"
)

// IsPlugin reports whether an agent name refers to a cluster-glue plugin.
func IsPlugin(agent string) bool { return !strings.HasPrefix(agent, "fence_") }

// IsHeuristic reports whether an agent only checks a condition and switches nothing.
func IsHeuristic(agent string) bool { return strings.HasPrefix(agent, "fence_heuristics_") }

// isController reports whether an agent talks to the management controller of one machine.
func isController(agent string) bool {
	switch strings.TrimPrefix(agent, "fence_") {
	case "ipmilan", "ipmilanplus", "idrac", "imm", "ilo", "ilo2", "ilo3", "ilo4", "ilo5", "redfish":
		return !IsPlugin(agent)
	}
	return false
}

// IsPowerStrip reports whether an agent switches the outlets of a power strip.
func IsPowerStrip(agent string) bool {
	switch strings.TrimPrefix(agent, "fence_") {
	case "apc", "apc_snmp", "tripplite_snmp", "cyberpower_ssh", "eaton_snmp", "eaton_ssh", "eps", "epsr2", "ipdu",
		"raritan", "raritan_px3", "wti":
		return !IsPlugin(agent)
	}
	return false
}

// TrustsOff reports whether a device's status "off" may be taken for evidence that a machine is dead. By default that
// needs an agent that reads a physical power supply. Many agents of hypervisors, clouds and partition managers report a
// machine as off while it is suspended or migrating, or after it has moved to another host.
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
	return isController(agent) || IsPowerStrip(agent)
}

// ReservedDisks returns the disks that a device protects with persistent reservations, or nil if it does not use
// them. The result is "*" if the agent finds the disks itself.
func ReservedDisks(agent string, params map[string]string) []string {
	if agent != "fence_scsi" && agent != "fence_mpath" {
		return nil
	}
	if disks := strings.Fields(strings.ReplaceAll(params["devices"], ",", " ")); len(disks) > 0 {
		return disks
	}
	return []string{"*"}
}

// FixedTarget returns the name of the parameter that hard-codes the outlet or machine to fence, as in plug=3, or "" if
// there is none. It always returns "" for a cluster-glue plugin, whose "port" is usually a network port.
func FixedTarget(agent string, params map[string]string) string {
	var names []string
	switch argument := params["pcmk_host_argument"]; {
	case IsPlugin(agent):
	case argument != "" && !strings.EqualFold(argument, "none"):
		names = []string{argument}
	case isController(agent) && !value.True(params["port_as_ip"]):
		names = []string{"ip", "ipaddr", "plug", "port"}
	case argument == "":
		names = []string{"plug", "port"}
	}
	for _, name := range names {
		if IsFixed(params, name) {
			return name
		}
	}
	return ""
}

// IsFixed reports whether a device's configuration gives an agent's parameter the same value for every target.
func IsFixed(params map[string]string, name string) bool {
	v, set := params[name]
	return set && !IsInternal(name) && !strings.EqualFold(v, "dynamic")
}

// IsInternal reports whether a parameter is meant for the cluster rather than the agent.
func IsInternal(name string) bool {
	switch name {
	case "", "action", "provides", "stonith-timeout", "crm_feature_set":
		return true
	}
	return strings.HasPrefix(name, "pcmk_") || strings.HasPrefix(name, "CRM_meta_") || strings.Contains(name, "=")
}
