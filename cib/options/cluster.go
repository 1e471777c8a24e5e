// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package options

// Shorthands for the packages that use options.
var (
	scheduler  = []string{"pengine"}
	controller = []string{"crmd"}
	both       = []string{"pengine", "crmd"}
)

// colours are the words for scores of node health.
var colours = []string{"red", "yellow", "green"}

// clusterOptions are the options of crm_config, in the order in which people read
// them.
var clusterOptions = []Option{
	{Name: "dc-version", Type: String, Documents: Controld, Generated: true, UsedBy: controller, Text: "Version of the stack on the designated controller"},
	{Name: "cluster-infrastructure", Type: String, Documents: Controld, Generated: true, UsedBy: controller, Text: "The messaging stack that the cluster runs on"},
	{Name: "cluster-name", Type: String, Documents: Controld, UsedBy: both, Text: "A name for the cluster, which rules may ask for as #cluster-name"},
	{Name: "dc-deadtime", Type: Duration, Default: "20s", Documents: Controld, UsedBy: controller, Text: "How long to wait for other nodes when starting"},
	{Name: "cluster-recheck-interval", Type: Duration, Default: "15min", Documents: Controld, UsedBy: controller, Text: "How often to look at time-based rules when nothing happens"},
	{Name: "fence-reaction", Newer: "fencing-reaction", Type: Select, Default: "stop", Values: []string{"stop", "panic"}, Since: "2.0.3", Documents: Controld, UsedBy: controller, Text: "What a node does that learns of its own fencing"},
	{Name: "election-timeout", Type: Duration, Default: "2s", Advanced: true, Documents: Controld, UsedBy: controller, Text: "How long an election may take"},
	{Name: "shutdown-escalation", Type: Duration, Default: "20min", Advanced: true, Documents: Controld, UsedBy: controller, Text: "How long a shutdown may take"},
	{Name: "join-integration-timeout", Older: "crmd-integration-timeout", Type: Duration, Default: "5s", Advanced: true, Documents: Controld, UsedBy: controller, Text: "How long a node may take to answer an offer"},
	{Name: "join-finalization-timeout", Older: "crmd-finalization-timeout", Type: Duration, Default: "5s", Advanced: true, Documents: Controld, UsedBy: controller, Text: "How long a node may take to confirm its join"},
	{Name: "transition-delay", Older: "crmd-transition-delay", Type: Duration, Default: "0s", Advanced: true, Documents: Controld, UsedBy: controller, Text: "Wait before each computation, so that changes come together"},
	{Name: "no-quorum-policy", Type: Select, Default: "stop", Values: []string{"stop", "freeze", "ignore", "demote", "fence", "suicide"}, Documents: Controld | Schedulerd, UsedBy: both, Text: "What a partition without quorum does"},
	{Name: "shutdown-lock", Type: Boolean, Default: "false", Since: "2.0.4", Documents: Controld | Schedulerd, UsedBy: scheduler, Text: "Whether resources stay with a node that was shut down cleanly"},
	{Name: "shutdown-lock-limit", Type: Duration, Default: "0", Since: "2.0.4", Documents: Controld | Schedulerd, UsedBy: scheduler, Text: "How long a shutdown lock lasts at most; 0 is without end"},
	{Name: "enable-acl", Type: Boolean, Default: "false", Documents: Based, UsedBy: []string{"cib/acl"}, Text: "Whether access control lists apply"},
	{Name: "symmetric-cluster", Type: Boolean, Default: "true", Documents: Schedulerd, UsedBy: scheduler, Text: "Whether resources may run anywhere unless a constraint says otherwise"},
	{Name: "maintenance-mode", Type: Boolean, Default: "false", Documents: Schedulerd, UsedBy: scheduler, Text: "Whether the cluster leaves all resources alone"},
	{Name: "start-failure-is-fatal", Type: Boolean, Default: "true", Documents: Schedulerd, UsedBy: both, Text: "Whether a failed start keeps a resource off the node"},
	{Name: "enable-startup-probes", Type: Boolean, Default: "true", Documents: Schedulerd, UsedBy: scheduler, Text: "Whether resources are looked for on nodes that join"},

	{Name: "stonith-enabled", Newer: "fencing-enabled", Type: Boolean, Default: "true", Documents: Schedulerd, UsedBy: both, Text: "Whether nodes that are lost are fenced before their resources are recovered"},
	{Name: "stonith-action", Newer: "fencing-action", Type: Select, Default: "reboot", Values: []string{"reboot", "off"}, words: []string{"poweroff"}, same: map[string]string{"poweroff": "off"}, Documents: Schedulerd, UsedBy: both, Text: "What fencing does to a node"},
	{Name: "stonith-timeout", Newer: "fencing-timeout", Type: Duration, Default: "60s", Documents: Schedulerd, UsedBy: both, Text: "How long fencing may take"},
	{Name: "stonith-max-attempts", Newer: "fencing-max-attempts", Type: Integer, Default: "10", positive: true, Documents: Controld, UsedBy: controller, Text: "How often fencing of a node may fail before it is given up"},
	{Name: "stonith-watchdog-timeout", Newer: "fencing-watchdog-timeout", Type: Timeout, Default: "0", Documents: Controld, UsedBy: controller, Text: "How long until a node without quorum is sure to have reset itself by its watchdog"},
	{Name: "fencing-check-interval", Type: Duration, Default: "10min", Documents: Controld, UsedBy: controller, Text: "How often each node asks each fence device for the state of its targets; 0 is never"},
	{Name: "have-watchdog", Type: Boolean, Default: "false", Generated: true, Documents: Schedulerd, UsedBy: scheduler, Text: "Whether a watchdog is in use; set by the cluster"},
	{Name: "concurrent-fencing", Type: Boolean, Default: "true", Documents: Schedulerd, UsedBy: scheduler, Text: "Whether several nodes may be fenced at once"},
	{Name: "startup-fencing", Type: Boolean, Default: "true", Documents: Schedulerd, UsedBy: scheduler, Text: "Whether nodes that were never seen are fenced"},
	{Name: "priority-fencing-delay", Type: Duration, Default: "0", Since: "2.0.4", Documents: Schedulerd, UsedBy: scheduler, Text: "Delay of fencing for the node with the more important resources"},
	{Name: "node-pending-timeout", Type: Duration, Default: "0", Since: "2.1.7", Documents: Schedulerd, UsedBy: scheduler, Text: "How long a node may be in the membership without a controller until it is fenced; 0 is without end"},
	{Name: "fence-remote-without-quorum", Type: Boolean, Default: "false", Since: "2.1.10", Advanced: true, Documents: Schedulerd, UsedBy: scheduler, Text: "Whether a partition without quorum may fence remote nodes"},

	{Name: "cluster-delay", Type: Duration, Default: "60s", Documents: Schedulerd, UsedBy: scheduler, Text: "How long a message between nodes may take beside the action itself"},
	{Name: "load-threshold", Type: Percentage, Default: "80%", Unit: "%", Documents: Controld, Idle: notYet, Text: "The load of nodes at which recovery is slowed down"},
	{Name: "node-action-limit", Type: Integer, Default: "0", Unit: "actions", Documents: Controld, UsedBy: controller, Text: "How many actions may run on a node at once; 0 is 8"},
	{Name: "batch-limit", Type: Integer, Default: "0", Unit: "actions", Documents: Schedulerd, UsedBy: both, Text: "How many actions may run in the cluster at once; 0 is any number"},
	{Name: "migration-limit", Type: Integer, Default: "-1", Unit: "migrations", Documents: Schedulerd, UsedBy: both, Text: "How many live migrations may run on a node at once; -1 is any number"},
	{Name: "cluster-ipc-limit", Type: Integer, Default: "500", Unit: "messages", Documents: Based, Idle: "the queues of clients have fixed bounds", Text: "How many messages may wait for a client"},
	{Name: "stop-all-resources", Type: Boolean, Default: "false", Documents: Schedulerd, UsedBy: scheduler, Text: "Whether all resources are kept stopped"},
	{Name: "stop-orphan-resources", Newer: "stop-removed-resources", Type: Boolean, Default: "true", Documents: Schedulerd, UsedBy: scheduler, Text: "Whether resources without a configuration are stopped"},
	{Name: "stop-orphan-actions", Newer: "cancel-removed-actions", Type: Boolean, Default: "true", Documents: Schedulerd, UsedBy: scheduler, Text: "Whether monitors without a configuration are cancelled"},
	{Name: "remove-after-stop", Type: Boolean, Default: "false", Advanced: true, Documents: Schedulerd, Idle: "the history of a stopped resource stays until it is cleaned up", Text: "Whether stopped resources are forgotten"},
	{Name: "pe-error-series-max", Type: Integer, Default: "-1", Unit: "inputs", Documents: Schedulerd, UsedBy: scheduler, Text: "How many inputs with errors are kept (below 0 is 5000)"},
	{Name: "pe-warn-series-max", Type: Integer, Default: "5000", Unit: "inputs", Documents: Schedulerd, UsedBy: scheduler, Text: "How many inputs with warnings are kept"},
	{Name: "pe-input-series-max", Type: Integer, Default: "4000", Unit: "inputs", Documents: Schedulerd, UsedBy: scheduler, Text: "How many other inputs are kept"},

	{Name: "node-health-strategy", Type: Select, Default: "none", Values: []string{"none", "migrate-on-red", "only-green", "progressive", "custom"}, Documents: Schedulerd, UsedBy: scheduler, Text: "How node health moves resources"},
	{Name: "node-health-base", Type: Score, Default: "0", Documents: Schedulerd, UsedBy: scheduler, Text: "Base score of a node with health strategy progressive"},
	{Name: "node-health-green", Type: Score, Default: "0", words: colours, Documents: Schedulerd, UsedBy: scheduler, Text: "Score of green health"},
	{Name: "node-health-yellow", Type: Score, Default: "0", words: colours, Documents: Schedulerd, UsedBy: scheduler, Text: "Score of yellow health"},
	{Name: "node-health-red", Type: Score, Default: "-INFINITY", words: colours, Documents: Schedulerd, UsedBy: scheduler, Text: "Score of red health"},
	{Name: "placement-strategy", Type: Select, Default: "default", Values: []string{"default", "utilization", "minimal", "balanced"}, Documents: Schedulerd, UsedBy: scheduler, Text: "How utilization places resources"},
}

// notYet stands where the stack has nothing that an option could steer.
const notYet = "this release ignores it"
