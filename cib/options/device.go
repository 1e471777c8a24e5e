// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package options

// usedByFencing lists the packages that read the parameters of fence devices.
var usedByFencing = []string{"internal/fenceparam"}

// deviceParameters are the fence device parameters that the cluster itself interprets. The per-action
// parameters are generated from deviceActions.
var deviceParameters = []Option{
	{
		Name:     "pcmk_host_argument",
		Type:     String,
		Advanced: true,
		UsedBy:   usedByFencing,
		Text:     "Agent parameter that receives the target node; the default is port or plug if the agent has one, otherwise none",
	},
	{
		Name:   "pcmk_host_map",
		Type:   String,
		UsedBy: usedByFencing,
		Text:   "Mapping from node names to the device's port names, such as node1:1;node2:2,3",
	},
	{
		Name:   "pcmk_host_list",
		Type:   String,
		UsedBy: usedByFencing,
		Text:   "The nodes that the device can fence",
	},
	{
		Name:   "pcmk_host_check",
		Type:   Select,
		Values: []string{"dynamic-list", "static-list", "status", "none"},
		UsedBy: usedByFencing,
		Text: "How to determine which nodes the device can fence; " +
			"the default is static-list if pcmk_host_list or pcmk_host_map is set, and otherwise depends on the agent",
	},
	{
		Name:    "pcmk_delay_max",
		Type:    Duration,
		Default: "0s",
		UsedBy:  usedByFencing,
		Text:    "Upper bound of a random delay before fencing",
	},
	{
		Name:    "pcmk_delay_base",
		Type:    String,
		Default: "0s",
		UsedBy:  usedByFencing,
		Text:    "Fixed delay before fencing, optionally per node, such as node1:5s;node2:0s",
	},
	{
		Name:    "pcmk_action_limit",
		Type:    Integer,
		Default: "1",
		Unit:    "actions",
		UsedBy:  usedByFencing,
		Text:    "How many actions, including monitors, a node may run on the device at once; -1 means no limit",
	},
	{
		Name:   "pcmk_trust_off",
		Type:   Boolean,
		UsedBy: usedByFencing,
		Text: "Whether a silent node is removed at once if this device reports it as off; " +
			"the default is true only for the agents of management controllers and power strips",
	},
}

// deviceActions lists the actions of fence agents, each with a phrase for use in descriptions.
var deviceActions = []struct{ name, noun string }{
	{"reboot", "a reboot"},
	{"off", "turning off"},
	{"on", "turning on"},
	{"list", "a list action"},
	{"monitor", "a monitor action"},
	{"status", "a status action"},
}

// actionParameters returns the options pcmk_ACTION_action, pcmk_ACTION_timeout and pcmk_ACTION_retries.
func actionParameters() []Option {
	var out []Option
	for _, a := range deviceActions {
		p := "pcmk_" + a.name
		out = append(
			out,
			Option{
				Name:     p + "_action",
				Type:     String,
				Default:  a.name,
				Advanced: true,
				UsedBy:   usedByFencing,
				Text:     "The agent action to run instead of " + a.name,
			},
			Option{
				Name:     p + "_timeout",
				Type:     Timeout,
				Default:  "60s",
				Advanced: true,
				UsedBy:   usedByFencing,
				Text:     "How long " + a.noun + " may take",
			},
			Option{
				Name:     p + "_retries",
				Type:     Integer,
				Default:  "2",
				Unit:     "attempts",
				Advanced: true,
				UsedBy:   usedByFencing,
				Text:     "How many times " + a.noun + " is tried",
			},
		)
	}
	return out
}
