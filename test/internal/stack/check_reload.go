// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "slices"

// checkReload checks that a service is reloaded after a change of its reloadable parameter "tune". A start or a
// migration can take the place of the reload, because those actions apply the new value too. Until the new value has
// been applied, the cluster must not pass that value to a recurring monitor or to a promotion. Such an operation could
// fail although the service is healthy. Call checkReload when an agent begins an action.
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
