// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"slices"
	"strings"
)

// These lists hold the less common settings of a scenario, each with a value other than its default. The checkers
// ignore these settings.
var (
	extraClusterOptions = []Arg{
		{"start-failure-is-fatal", "false"},
		{"concurrent-fencing", "false"},
		{"priority-fencing-delay", "5s"},
		{"transition-delay", "2s"},
		{"migration-limit", "1"},
		{"placement-strategy", "balanced"},
		{"node-pending-timeout", "60s"},
		{"cluster-recheck-interval", "20s"},
	}
	extraPrimitiveOptions = []Arg{{"allow-migrate", "true"}, {"multiple-active", "stop_unexpected"}}
	extraCloneOptions     = []Arg{{"interleave", "true"}, {"ordered", "true"}}
	extraOperationOptions = []Arg{{"record-pending", "false"}}
)

// pairsOf looks up the given options in the scenario line l. It adds an nvpair element for each option that has a
// value.
func (x *xmlText) pairsOf(owner string, l Line, options []Arg) {
	for _, o := range options {
		x.pair(owner, o.Name, l.text(o.Name, ""))
	}
}

// startDelayAttr returns the start-delay attribute of an operation, or "" if it has none.
func (r *resource) startDelayAttr(action string) string {
	if !slices.Contains(strings.Split(r.line.text("start-delay-of", ""), ","), action) {
		return ""
	}
	return fmt.Sprintf(` start-delay="%s"`, r.line.text("start-delay", "0"))
}
