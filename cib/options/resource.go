// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package options

// metaAttributes are the options of every resource.
var metaAttributes = []Option{
	{Name: "priority", Type: Score, Default: "0", UsedBy: scheduler, Text: "Where not all resources can run, those with a lower priority are stopped"},
	{Name: "critical", Type: Boolean, Default: "true", Since: "2.1.0", UsedBy: scheduler, Text: "Whether the resource may move those it is colocated with, where a constraint does not say so itself"},
	{Name: "target-role", Type: Select, Default: "Started", Values: []string{"Stopped", "Started", "Unpromoted", "Promoted"}, words: []string{"Slave", "Master"}, UsedBy: scheduler, Text: "The state in which the cluster keeps the resource"},
	{Name: "is-managed", Type: Boolean, Default: "true", words: []string{"default"}, UsedBy: scheduler, Text: "Whether the cluster may start, stop, promote and demote the resource"},
	{Name: "maintenance", Type: Boolean, Default: "false", UsedBy: scheduler, Text: "Whether the cluster leaves the resource alone, monitors included"},
	{Name: "resource-stickiness", Type: Score, UsedBy: scheduler, Text: "How much a resource prefers to stay where it runs; 1 for instances of clones, else 0"},
	{Name: "requires", Type: Select, Values: []string{"nothing", "quorum", "fencing", "unfencing"}, UsedBy: scheduler, Text: "What must hold before the resource may start; fencing where fencing is enabled, else quorum"},
	{Name: "migration-threshold", Type: Score, Default: "INFINITY", Unit: "failures", UsedBy: scheduler, Text: "How many failures keep a resource off a node; 0 is any number"},
	{Name: "failure-timeout", Type: Duration, Default: "0", UsedBy: scheduler, Text: "How long until a failure is forgotten; 0 is never"},
	{Name: "multiple-active", Type: Select, Default: "stop_start", Values: []string{"block", "stop_only", "stop_start", "stop_unexpected"}, UsedBy: scheduler, Text: "What to do with a resource found active on more nodes than it should be"},
	{Name: "allow-migrate", Type: Boolean, UsedBy: scheduler, Text: "Whether the resource moves by live migration; true for remote nodes, else false"},
	{Name: "allow-unhealthy-nodes", Type: Boolean, Default: "false", Since: "2.1.3", UsedBy: scheduler, Text: "Whether the resource may run on a node whose health forbids it"},
	{Name: "container-attribute-target", Type: String, UsedBy: scheduler, Text: "Whose node attributes count for a resource in a container: host, or the container itself"},
	{Name: "provides", Type: String, UsedBy: scheduler, Text: "Of a fence device: unfencing, where it unfences nodes"},
	{Name: "remote-node", Type: String, UsedBy: scheduler, Text: "Name of the guest node that runs in this resource"},
	{Name: "remote-addr", Type: String, UsedBy: scheduler, Text: "Address of the guest node; its name, where none is set"},
	{Name: "remote-port", Type: Port, Default: "3121", UsedBy: scheduler, Text: "Port of the guest node"},
	{Name: "remote-connect-timeout", Type: Timeout, Default: "60s", UsedBy: scheduler, Text: "How long connecting to the guest node may take"},
	{Name: "remote-allow-migrate", Type: Boolean, Default: "true", UsedBy: scheduler, Text: "Whether the connection to the guest node moves by live migration"},
}

// collectionAttributes are the options that only groups and clones have.
var collectionAttributes = []Option{
	{Name: "clone-max", Type: Integer, Unit: "instances", UsedBy: scheduler, Text: "How many instances run in the cluster; one for each node, where none is set"},
	{Name: "clone-node-max", Type: Integer, Default: "1", Unit: "instances", UsedBy: scheduler, Text: "How many instances run on one node"},
	{Name: "clone-min", Type: Integer, Default: "0", Unit: "instances", UsedBy: scheduler, Text: "How many instances must run before resources ordered after the clone may"},
	{Name: "globally-unique", Type: Boolean, UsedBy: scheduler, Text: "Whether each instance is something else; true where several run on a node, else false"},
	{Name: "notify", Type: Boolean, Default: "false", UsedBy: scheduler, Text: "Whether the instances hear of each other's actions before and after them"},
	{Name: "interleave", Type: Boolean, Default: "false", UsedBy: scheduler, Text: "Whether an instance waits only for the instance on its node of a clone it is ordered after"},
	{Name: "promotable", Type: Boolean, Default: "false", Since: "2.0.0", UsedBy: scheduler, Text: "Whether instances can be promoted"},
	{Name: "promoted-max", Older: "master-max", Type: Integer, Default: "1", Unit: "instances", Since: "2.0.0", UsedBy: scheduler, Text: "How many instances are promoted in the cluster"},
	{Name: "promoted-node-max", Older: "master-node-max", Type: Integer, Default: "1", Unit: "instances", Since: "2.0.0", UsedBy: scheduler, Text: "How many instances are promoted on one node"},
	{Name: "ordered", Type: Boolean, UsedBy: scheduler, Text: "Whether instances start one after the other (default false), or members of a group do (default true)"},
	{Name: "collocated", Type: Boolean, Default: "true", UsedBy: scheduler, Text: "Whether the members of a group run on one node"},
}

// operationAttributes are the options of op.
var operationAttributes = []Option{
	{Name: "interval", Type: Duration, Default: "0", instead: "0, so that it runs once", UsedBy: scheduler, Text: "How often the operation runs; 0 is once"},
	{Name: "timeout", Type: Duration, Default: "20s", UsedBy: scheduler, Text: "How long the operation may take"},
	{Name: "start-delay", Type: Duration, Default: "0", UsedBy: scheduler, Text: "How long to wait before the first run"},
	{Name: "interval-origin", Type: String, UsedBy: scheduler, Text: "A date and time from which the intervals are counted"},
	{Name: "on-fail", Type: Select, Values: []string{"ignore", "block", "stop", "restart", "fence", "standby", "demote", "restart-container"}, words: []string{"nothing", "migrate"}, UsedBy: scheduler, Text: "What to do when the operation fails: for a stop fence where fencing is enabled, else block; for others restart"},
	{Name: "enabled", Type: Boolean, Default: "true", UsedBy: scheduler, Text: "Whether the operation counts"},
	{Name: "role", Type: Select, Default: "Started", Values: []string{"Stopped", "Started", "Unpromoted", "Promoted"}, words: []string{"Slave", "Master"}, UsedBy: scheduler, Text: "The role in which a monitor runs"},
	{Name: "record-pending", Type: Boolean, Default: "true", UsedBy: controller, Text: "Whether a monitor shows in the status while it runs; starts, stops and other changes of state always do"},
}

// sections are parts of the configuration that the stack has to do something for.
var sections = []Option{
	{Name: "alerts", Type: String, UsedBy: []string{"crmd/alerts"}, Text: "Programs that are told of events in the cluster"},
}
