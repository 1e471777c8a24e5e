// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package alerts

import (
	"maps"
	"slices"
	"time"
)

// sampleText describes the event of a test alert.
const sampleText = "test alert (nothing has happened)"

// SampleCalls returns one agent invocation for each alert and recipient, with a made-up event about a node. The event
// is of the given kind, and alerts that do not select that kind are omitted. If kind is "", each alert gets the first
// kind that it selects.
func (c Config) SampleCalls(kind Kind, node string, id uint32, at time.Time) []Call {
	var list []Call
	for _, a := range c {
		attribute := "test"
		if a.attributes != nil {
			attribute = slices.Min(slices.Collect(maps.Keys(a.attributes)))
		}
		// Report a failed operation, because agents commonly ignore successful ones.
		operation, _ := ResourceEvent(Operation{Node: node, Resource: "test", Task: "monitor", Interval: time.Minute, RC: 1})
		for _, e := range []Event{NodeEvent(node, id, ""), FencingEvent(node, "", 0), operation, AttributeEvent(node, id, attribute, "test")} {
			if a.kinds[e.Kind] && (kind == "" || kind == e.Kind) {
				e.Env["CRM_alert_desc"], e.Env["CRM_alert_test"] = sampleText, "true"
				list = append(list, Config{a}.Calls(e, at, 0)...)
				break
			}
		}
	}
	return list
}
