// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// This test checks that "load update" either makes a resource default take effect or says that another set
// overrides it. That other set is the one that crm_attribute creates. The control types the same line as a command.
func TestLoadedDefaultTakesEffectOrIsReported(t *testing.T) {
	withControl(t, func(t *testing.T, loaded bool) {
		c := startedCluster(t, fenceDevice+"rsc_defaults resource-stickiness=1\n"+service+preferNode3)
		c.awaitService(3)
		c.run(1, "crm_attribute -t rsc_defaults -n is-managed -v true")
		edit := "rsc_defaults is-managed=false"
		if loaded {
			c.write("defaults.crm", 0o644, edit+"\n")
			edit = "load update " + c.path("defaults.crm")
		}
		out := c.run(1, "crm configure "+edit)
		c.run(1, "crm node standby node3")
		c.awaitIdle(1)
		if err := c.runsOn(3)(); err != nil && !strings.Contains(out, "precedence") {
			t.Errorf("%v, and the command printed only %q", err, out)
		}
	})
}

// This test checks that setting the target-role of a group either stops the whole group or says which member it
// has changed. In the fault case, the role exists only on the group's second member.
func TestSettingRoleOfGroupStopsItOrNamesChangedMember(t *testing.T) {
	withControl(t, func(t *testing.T, onMember bool) {
		c := startedCluster(t, fenceDevice+service+"\nprimitive second ocf:test:service params mark=second\ngroup g svc second")
		c.run(1, "crm resource start "+map[bool]string{false: "g", true: "second"}[onMember])
		c.awaitService(1, 2, 3)
		out := c.run(1, "crm configure set g.target-role Stopped")
		c.awaitIdle(1)
		if nodes := c.activeNodes(); len(nodes) > 0 && !strings.Contains(out, "only for second") {
			t.Errorf("the first member still runs on %v, and the command printed %q", nodes, out)
		}
	})
}
