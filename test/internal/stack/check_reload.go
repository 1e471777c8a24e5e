// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "slices"

// checkReload reports a violation if a recurring monitor or a promotion runs with a new value of the reloadable
// parameter "tune" before a start, migration or reload has applied that value to the service. Such an operation
// can fail although the service is healthy. Call checkReload when an agent begins.
func (r *agentRun) checkReload() {
	s, value := r.m.services[r.op.Resource], r.op.Params["tune"]
	if !s.active() {
		return
	}
	switch actionName(r.op) {
	case "start", "migrate_from", "reload", "reload-agent":
		s.tunings = append(s.tunings, value)
	case "monitor", "promote":
		if !s.forgotten && !slices.Contains(s.tunings, value) {
			r.w.fail("G3", "an operation gets a new parameter before the reload", "%s of %s on %s", r.op.Action, s.name, r.m.name)
		}
	}
}
