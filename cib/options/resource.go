// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package options

// metaAttributes are the options of every resource.
var metaAttributes = []Option{
	{
		Name:    "priority",
		Type:    Score,
		Default: "0",
		UsedBy:  usedByScheduler,
		Text:    "If not all resources can run, those with a lower priority are stopped",
	},
	{
		Name:    "critical",
		Type:    Boolean,
		Default: "true",
		Since:   "2.1.0",
		UsedBy:  usedByScheduler,
		Text: "Default for the influence option of colocation constraints: whether the resources that this " +
			"resource depends on may move to keep it running",
	},
	{
		Name:     "target-role",
		Type:     Select,
		Default:  "Started",
		Values:   []string{"Stopped", "Started", "Unpromoted", "Promoted"},
		keywords: []string{"Slave", "Master"},
		UsedBy:   usedByScheduler,
		Text:     "The state in which the cluster keeps the resource",
	},
	{
		Name:     "is-managed",
		Type:     Boolean,
		Default:  "true",
		keywords: []string{"default"},
		UsedBy:   usedByScheduler,
		Text:     "Whether the cluster may start, stop, promote and demote the resource",
	},
	{
		Name:    "maintenance",
		Type:    Boolean,
		Default: "false",
		UsedBy:  usedByScheduler,
		Text:    "Whether the cluster stops managing and monitoring the resource",
	},
	{
		Name:   "resource-stickiness",
		Type:   Score,
		UsedBy: usedByScheduler,
		Text:   "How strongly the resource prefers to stay where it runs; the default is 1 for clone instances, otherwise 0",
	},
	{
		Name:   "requires",
		Type:   Select,
		Values: []string{"nothing", "quorum", "fencing", "unfencing"},
		UsedBy: usedByScheduler,
		Text:   "What is required before the resource may start; the default is fencing if fencing is enabled, otherwise quorum",
	},
	{
		Name:    "migration-threshold",
		Type:    Score,
		Default: "INFINITY",
		Unit:    "failures",
		UsedBy:  usedByScheduler,
		Text:    "How many failures ban the resource from a node; 0 means no limit",
	},
	{
		Name:    "failure-timeout",
		Type:    Duration,
		Default: "0",
		UsedBy:  usedByScheduler,
		Text:    "How long until a failure expires; 0 means never",
	},
	{
		Name:    "multiple-active",
		Type:    Select,
		Default: "stop_start",
		Values:  []string{"block", "stop_only", "stop_start", "stop_unexpected"},
		UsedBy:  usedByScheduler,
		Text:    "What to do with a resource found active on more nodes than it should be",
	},
	{
		Name:   "allow-migrate",
		Type:   Boolean,
		UsedBy: usedByScheduler,
		Text:   "Whether the resource moves by live migration; the default is true for remote nodes, otherwise false",
	},
	{
		Name:    "allow-unhealthy-nodes",
		Type:    Boolean,
		Default: "false",
		Since:   "2.1.3",
		UsedBy:  usedByScheduler,
		Text:    "Whether the resource may run on a node that its health score would otherwise exclude",
	},
	{
		Name:   "container-attribute-target",
		Type:   String,
		UsedBy: usedByScheduler,
		Text:   "Set to host to make a resource in a container use the host's node attributes instead of the container's",
	},
	{
		Name:   "provides",
		Type:   String,
		UsedBy: usedByScheduler,
		Text:   "Set to unfencing for a fence device that unfences nodes",
	},
	{
		Name:   "remote-node",
		Type:   String,
		UsedBy: usedByScheduler,
		Text:   "Name of the guest node that runs in this resource",
	},
	{
		Name:   "remote-addr",
		Type:   String,
		UsedBy: usedByScheduler,
		Text:   "Address of the guest node; the default is its name",
	},
	{
		Name:    "remote-port",
		Type:    Port,
		Default: "3121",
		UsedBy:  usedByScheduler,
		Text:    "Port of the guest node",
	},
	{
		Name:    "remote-connect-timeout",
		Type:    Timeout,
		Default: "60s",
		UsedBy:  usedByScheduler,
		Text:    "How long connecting to the guest node may take",
	},
	{
		Name:    "remote-allow-migrate",
		Type:    Boolean,
		Default: "true",
		UsedBy:  usedByScheduler,
		Text:    "Whether the connection to the guest node moves by live migration",
	},
}

// collectionAttributes are the options that only groups and clones have.
var collectionAttributes = []Option{
	{
		Name:   "clone-max",
		Type:   Integer,
		Unit:   "instances",
		UsedBy: usedByScheduler,
		Text:   "How many instances run in the cluster; the default is the number of nodes",
	},
	{
		Name:    "clone-node-max",
		Type:    Integer,
		Default: "1",
		Unit:    "instances",
		UsedBy:  usedByScheduler,
		Text:    "How many instances run on one node",
	},
	{
		Name:    "clone-min",
		Type:    Integer,
		Default: "0",
		Unit:    "instances",
		UsedBy:  usedByScheduler,
		Text:    "How many instances must be running before resources ordered after the clone may start",
	},
	{
		Name:   "globally-unique",
		Type:   Boolean,
		UsedBy: usedByScheduler,
		Text:   "Whether each instance has a distinct function; the default is true if several may run on one node, otherwise false",
	},
	{
		Name:    "notify",
		Type:    Boolean,
		Default: "false",
		UsedBy:  usedByScheduler,
		Text:    "Whether instances are notified before and after each action on another instance",
	},
	{
		Name:    "interleave",
		Type:    Boolean,
		Default: "false",
		UsedBy:  usedByScheduler,
		Text:    "Whether ordering relative to another clone applies only to the instance on the same node",
	},
	{
		Name:    "promotable",
		Type:    Boolean,
		Default: "false",
		Since:   "2.0.0",
		UsedBy:  usedByScheduler,
		Text:    "Whether instances can be promoted",
	},
	{
		Name:    "promoted-max",
		Older:   "master-max",
		Type:    Integer,
		Default: "1",
		Unit:    "instances",
		Since:   "2.0.0",
		UsedBy:  usedByScheduler,
		Text:    "How many instances are promoted in the cluster",
	},
	{
		Name:    "promoted-node-max",
		Older:   "master-node-max",
		Type:    Integer,
		Default: "1",
		Unit:    "instances",
		Since:   "2.0.0",
		UsedBy:  usedByScheduler,
		Text:    "How many instances are promoted on one node",
	},
	{
		Name:   "ordered",
		Type:   Boolean,
		UsedBy: usedByScheduler,
		Text:   "Whether clone instances (default false) or group members (default true) start one after the other",
	},
	{
		Name:    "collocated",
		Type:    Boolean,
		Default: "true",
		UsedBy:  usedByScheduler,
		Text:    "Whether the members of a group run on one node",
	},
}

// operationAttributes are the options of an op element.
var operationAttributes = []Option{
	{
		Name:     "interval",
		Type:     Duration,
		Default:  "0",
		fallback: "0, so that it runs once",
		UsedBy:   usedByScheduler,
		Text:     "How often the operation runs; 0 means once",
	},
	{
		Name:    "timeout",
		Type:    Duration,
		Default: "20s",
		UsedBy:  usedByScheduler,
		Text:    "How long the operation may take",
	},
	{
		Name:    "start-delay",
		Type:    Duration,
		Default: "0",
		UsedBy:  usedByScheduler,
		Text:    "How long to wait before the first run",
	},
	{
		Name:   "interval-origin",
		Type:   String,
		UsedBy: usedByScheduler,
		Text:   "A date and time from which the intervals are counted",
	},
	{
		Name:     "on-fail",
		Type:     Select,
		Values:   []string{"ignore", "block", "stop", "restart", "fence", "standby", "demote", "restart-container"},
		keywords: []string{"nothing", "migrate"},
		UsedBy:   usedByScheduler,
		Text: "What to do when the operation fails; " +
			"the default is restart, except that a failed stop defaults to fence, or to block if fencing is disabled; " +
			"stops and demotions do not inherit ignore from op_defaults",
	},
	{
		Name:    "enabled",
		Type:    Boolean,
		Default: "true",
		UsedBy:  usedByScheduler,
		Text:    "Whether the operation definition is used",
	},
	{
		Name:     "role",
		Type:     Select,
		Default:  "Started",
		Values:   []string{"Stopped", "Started", "Unpromoted", "Promoted"},
		keywords: []string{"Slave", "Master"},
		UsedBy:   usedByScheduler,
		Text:     "The role in which a monitor runs",
	},
	{
		Name:    "record-pending",
		Type:    Boolean,
		Default: "true",
		UsedBy:  usedByController,
		Text: "Whether a monitor is recorded as pending while it runs; operations that change a resource's " +
			"state, and monitors with a start delay, are always recorded",
	},
}

// The sections variable lists the configuration sections of optional features. Such a section has an
// effect only if Quorate implements the feature.
var sections = []Option{
	{
		Name:   "alerts",
		Type:   String,
		UsedBy: []string{"crmd/alerts"},
		Text:   "Programs that are notified of cluster events",
	},
}
