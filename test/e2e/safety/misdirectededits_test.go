// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// This test checks that "crm configure load update" does not silently fail to change a
// resource default. An earlier crm_attribute command has stored the same default in another
// attribute set. Either the loaded value must take effect, or the command must say that the
// other set takes precedence. The control case passes the same line directly to "crm
// configure" instead of loading it from a file.
func TestConfigureLoadDoesNotSilentlyIgnoreAResourceDefault(t *testing.T) {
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

// This test checks that "crm configure set" does not silently apply a group's target-role to
// only one member. Before the command runs, target-role is set only on the group's second
// member. The command must either stop the whole group or say which member it has changed. In
// the control case, target-role is set on the group itself.
func TestGroupTargetRoleIsNotSilentlyMisapplied(t *testing.T) {
	withControl(t, func(t *testing.T, onMember bool) {
		c := startedCluster(t, fenceDevice+service+"\nprimitive second ocf:test:service params mark=second\ngroup g svc second")
		c.run(1, "crm resource start "+map[bool]string{false: "g", true: "second"}[onMember])
		c.awaitService(1, 2, 3)
		out := c.run(1, "crm configure set g.target-role Stopped")
		c.awaitIdle(1)
		if nodes := c.activeNodes(); len(nodes) > 0 && !strings.Contains(out, "only for its member second") {
			t.Errorf("the first member still runs on %v, and the command printed %q", nodes, out)
		}
	})
}
