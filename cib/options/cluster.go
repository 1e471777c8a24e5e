// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package options

// Common values of Option.UsedBy.
var (
	scheduler  = []string{"pengine"}
	controller = []string{"crmd"}
	both       = []string{"pengine", "crmd"}
)

// colors are the names that can be used in place of a node health score.
var colors = []string{"red", "yellow", "green"}

// clusterOptions are the options of crm_config, in the order in which they are documented.
var clusterOptions = []Option{
	{Name: "dc-version", Type: String, Documents: Controld, Generated: true, UsedBy: controller, Text: "Version of the stack on the designated controller"},
	{Name: "cluster-infrastructure", Type: String, Documents: Controld, Generated: true, UsedBy: controller, Text: "The messaging stack that the cluster runs on"},
	{Name: "cluster-name", Type: String, Documents: Controld, UsedBy: both, Text: "The name of the cluster, available to rules as #cluster-name"},
	{Name: "dc-deadtime", Type: Duration, Default: "20s", Documents: Controld, UsedBy: controller, Text: "How long to wait for other nodes when starting"},
	{Name: "cluster-recheck-interval", Type: Duration, Default: "15min", Documents: Controld, UsedBy: controller, Text: "How often to reevaluate time-based rules while the cluster is idle"},
	{Name: "fence-reaction", Newer: "fencing-reaction", Type: Select, Default: "stop", Values: []string{"stop", "panic"}, Since: "2.0.3", Documents: Controld, UsedBy: controller, Text: "What a node does when it learns that it has been fenced"},
	{Name: "election-timeout", Type: Duration, Default: "2s", Advanced: true, Documents: Controld, UsedBy: controller, Text: "How long an election may take"},
	{Name: "shutdown-escalation", Type: Duration, Default: "20min", Advanced: true, Documents: Controld, UsedBy: controller, Text: "How long a shutdown may take"},
	{Name: "join-integration-timeout", Older: "crmd-integration-timeout", Type: Duration, Default: "5s", Advanced: true, Documents: Controld, UsedBy: controller, Text: "How long a node may take to answer a join offer"},
	{Name: "join-finalization-timeout", Older: "crmd-finalization-timeout", Type: Duration, Default: "5s", Advanced: true, Documents: Controld, UsedBy: controller, Text: "How long a node may take to confirm its join"},
	{Name: "transition-delay", Older: "crmd-transition-delay", Type: Duration, Default: "0s", Advanced: true, Documents: Controld, UsedBy: controller, Text: "Delay before each scheduler run, so that changes can be batched"},
	{Name: "no-quorum-policy", Type: Select, Default: "stop", Values: []string{"stop", "freeze", "ignore", "demote", "fence", "suicide"}, Documents: Controld | Schedulerd, UsedBy: both, Text: "What a partition without quorum does"},
	{Name: "shutdown-lock", Type: Boolean, Default: "false", Since: "2.0.4", Documents: Controld | Schedulerd, UsedBy: scheduler, Text: "Whether resources stay locked to a node that was shut down cleanly"},
	{Name: "shutdown-lock-limit", Type: Duration, Default: "0", Since: "2.0.4", Documents: Controld | Schedulerd, UsedBy: scheduler, Text: "Maximum duration of a shutdown lock; 0 means no limit"},
	{Name: "enable-acl", Type: Boolean, Default: "false", Documents: Based, UsedBy: []string{"cib/acl"}, Text: "Whether access control lists apply"},
	{Name: "symmetric-cluster", Type: Boolean, Default: "true", Documents: Schedulerd, UsedBy: scheduler, Text: "Whether resources may run anywhere unless a constraint says otherwise"},
	{Name: "maintenance-mode", Type: Boolean, Default: "false", Documents: Schedulerd, UsedBy: scheduler, Text: "Whether the cluster stops managing and monitoring all resources"},
	{Name: "start-failure-is-fatal", Type: Boolean, Default: "true", Documents: Schedulerd, UsedBy: both, Text: "Whether a failed start keeps a resource off the node"},
	{Name: "enable-startup-probes", Type: Boolean, Default: "true", Documents: Schedulerd, UsedBy: scheduler, Text: "Whether resources are probed on nodes that join"},

	{Name: "stonith-enabled", Newer: "fencing-enabled", Type: Boolean, Default: "true", Documents: Schedulerd, UsedBy: both, Text: "Whether failed nodes are fenced before their resources are recovered"},
	{Name: "stonith-action", Newer: "fencing-action", Type: Select, Default: "reboot", Values: []string{"reboot", "off"}, words: []string{"poweroff"}, same: map[string]string{"poweroff": "off"}, Documents: Schedulerd, UsedBy: both, Text: "What fencing does to a node"},
	{Name: "stonith-timeout", Newer: "fencing-timeout", Type: Duration, Default: "60s", Documents: Schedulerd, UsedBy: both, Text: "How long fencing may take"},
	{Name: "stonith-max-attempts", Newer: "fencing-max-attempts", Type: Integer, Default: "10", positive: true, Documents: Controld, UsedBy: controller, Text: "How many times fencing of a node may fail before the cluster gives up"},
	{Name: "stonith-watchdog-timeout", Newer: "fencing-watchdog-timeout", Type: Timeout, Default: "0", Documents: Controld, UsedBy: controller, Text: "How long until a node without quorum is certain to have been reset by its watchdog"},
	{Name: "fencing-check-interval", Type: Duration, Default: "10min", Documents: Controld, UsedBy: controller, Text: "How often each node asks each fence device for the state of its targets; 0 disables the check"},
	{Name: "have-watchdog", Type: Boolean, Default: "false", Generated: true, Documents: Schedulerd, UsedBy: scheduler, Text: "Whether a watchdog is in use; set by the cluster"},
	{Name: "concurrent-fencing", Type: Boolean, Default: "true", Documents: Schedulerd, UsedBy: scheduler, Text: "Whether several nodes may be fenced at once"},
	{Name: "startup-fencing", Type: Boolean, Default: "true", Documents: Schedulerd, UsedBy: scheduler, Text: "Whether nodes that were never seen are fenced"},
	{Name: "priority-fencing-delay", Type: Duration, Default: "0", Since: "2.0.4", Documents: Schedulerd, UsedBy: scheduler, Text: "Extra delay before fencing the node that runs the higher-priority resources"},
	{Name: "node-pending-timeout", Type: Duration, Default: "0", Since: "2.1.7", Documents: Schedulerd, UsedBy: scheduler, Text: "How long a node may be a member without a running controller before it is fenced; 0 means no limit"},
	{Name: "fence-remote-without-quorum", Type: Boolean, Default: "false", Since: "2.1.10", Advanced: true, Documents: Schedulerd, UsedBy: scheduler, Text: "Whether a partition without quorum may fence remote nodes"},

	{Name: "cluster-delay", Type: Duration, Default: "60s", Documents: Schedulerd, UsedBy: scheduler, Text: "Time allowed for messages between nodes, in addition to an action's timeout"},
	{Name: "load-threshold", Type: Percentage, Default: "80%", Unit: "%", Documents: Controld, Idle: notYet, Text: "The system load at which recovery is slowed down"},
	{Name: "node-action-limit", Type: Integer, Default: "0", Unit: "actions", Documents: Controld, UsedBy: controller, Text: "How many actions may run on a node at once; 0 means 8"},
	{Name: "batch-limit", Type: Integer, Default: "0", Unit: "actions", Documents: Schedulerd, UsedBy: both, Text: "How many actions may run in the cluster at once; 0 means no limit"},
	{Name: "migration-limit", Type: Integer, Default: "-1", Unit: "migrations", Documents: Schedulerd, UsedBy: both, Text: "How many live migrations may run on a node at once; -1 means no limit"},
	{Name: "cluster-ipc-limit", Type: Integer, Default: "500", Unit: "messages", Documents: Based, Idle: "client queues have a fixed size", Text: "How many messages may wait for a client"},
	{Name: "stop-all-resources", Type: Boolean, Default: "false", Documents: Schedulerd, UsedBy: scheduler, Text: "Whether all resources are kept stopped"},
	{Name: "stop-orphan-resources", Newer: "stop-removed-resources", Type: Boolean, Default: "true", Documents: Schedulerd, UsedBy: scheduler, Text: "Whether resources that were removed from the configuration are stopped"},
	{Name: "stop-orphan-actions", Newer: "cancel-removed-actions", Type: Boolean, Default: "true", Documents: Schedulerd, UsedBy: scheduler, Text: "Whether monitors that were removed from the configuration are canceled"},
	{Name: "remove-after-stop", Type: Boolean, Default: "false", Advanced: true, Documents: Schedulerd, Idle: "the history of a stopped resource stays until it is cleaned up", Text: "Whether the history of stopped resources is removed"},
	{Name: "pe-error-series-max", Type: Integer, Default: "-1", Unit: "inputs", Documents: Schedulerd, UsedBy: scheduler, Text: "How many scheduler inputs with errors are kept; a negative value means 5000"},
	{Name: "pe-warn-series-max", Type: Integer, Default: "5000", Unit: "inputs", Documents: Schedulerd, UsedBy: scheduler, Text: "How many scheduler inputs with warnings are kept"},
	{Name: "pe-input-series-max", Type: Integer, Default: "4000", Unit: "inputs", Documents: Schedulerd, UsedBy: scheduler, Text: "How many other scheduler inputs are kept"},

	{Name: "node-health-strategy", Type: Select, Default: "none", Values: []string{"none", "migrate-on-red", "only-green", "progressive", "custom"}, Documents: Schedulerd, UsedBy: scheduler, Text: "How node health affects resource placement"},
	{Name: "node-health-base", Type: Score, Default: "0", Documents: Schedulerd, UsedBy: scheduler, Text: "Base score of a node with health strategy progressive"},
	{Name: "node-health-green", Type: Score, Default: "0", words: colors, Documents: Schedulerd, UsedBy: scheduler, Text: "Score of green health"},
	{Name: "node-health-yellow", Type: Score, Default: "0", words: colors, Documents: Schedulerd, UsedBy: scheduler, Text: "Score of yellow health"},
	{Name: "node-health-red", Type: Score, Default: "-INFINITY", words: colors, Documents: Schedulerd, UsedBy: scheduler, Text: "Score of red health"},
	{Name: "placement-strategy", Type: Select, Default: "default", Values: []string{"default", "utilization", "minimal", "balanced"}, Documents: Schedulerd, UsedBy: scheduler, Text: "How utilization affects resource placement"},
}

// notYet is the Option.Idle text for an option whose feature is not implemented.
const notYet = "this release ignores it"
