// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package output

// fencingObjects describes the output of stonith_admin. docs/operations/json/fencing.md gives the meaning of each field.
var fencingObjects = objects{
	"fencing": {
		{"fence_history", "list[fencing history]/fence_event", "[]fence_event"},
		{"names", "list/item", "[]string"},
		{"last_fenced", "last-fenced", "last_fenced"},
		{"readiness", "fencing-readiness/node", "[]readiness"},
		{"validation", "validate", "validation"},
		{"metadata", "metadata", "string"},
	},
	"last_fenced": {
		{"target", "@target", "string"},
		{"when", "@when", "time"},
	},
	"readiness": {
		{"node", "@name", "string"},
		{"state", "@state", "string"},
		{"when", "@when", "time"},
		{"by", "@by", "string"},
		{"reason", "@reason", "string"},
	},
	"validation": {
		{"agent", "@agent", "string"},
		{"valid", "@valid", "boolean"},
		{"output", "command/output", "string"},
	},
}
