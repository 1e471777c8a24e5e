// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "slices"

// checkReload checks that the cluster reloads a service before other operations use a new value of the reloadable
// parameter "tune". A start or a migration applies the new value too. A recurring monitor or a promotion that gets
// the value earlier is a violation, because such an operation can fail although the service is healthy. Call
// checkReload when an agent begins.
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
