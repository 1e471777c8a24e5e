// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// This test checks that crm_attribute does not silently fail to set a cluster option. The option takes its value
// from another nvpair through an id-ref. The command must change the option, fail, or print a message.
func TestOptionWithReferencedValueCanBeSet(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithService(t)
		option := map[bool]string{false: `id="option" value="false"`, true: `id-ref="off"`}[faulty]
		c.write("options.xml", 0o600, `<cluster_property_set id="cib-bootstrap-options">
<nvpair id="off" name="stop-all-resources" value="false"/><nvpair name="maintenance-mode" `+option+`/></cluster_property_set>`)
		c.run(1, "cibadmin --modify --scope crm_config --xml-file "+c.path("options.xml"))
		out, err := c.try(1, "crm_attribute --name maintenance-mode --update true")
		c.pause(time.Second)
		if status := c.run(1, "crm_mon -1"); err == nil && out == "" && !strings.Contains(status, "management is DISABLED") {
			t.Errorf("crm_attribute succeeded silently, but maintenance has not begun:\n%s", c.run(1, "cibadmin -Q -o crm_config"))
		}
	})
}

// This test checks that "crm_shadow --commit --all", which promises to commit the status section too, does not
// silently drop the revocation of a ticket. Either the revocation in the shadow copy must take effect, or the
// command must print a message. In the control case, the ticket is also revoked in the live cluster.
func TestShadowCommitDoesNotSilentlyDropTicketRevocation(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithService(t)
		c.run(1, "crm_ticket --ticket site --grant --force")
		c.awaitIdle(1)
		c.run(1, "crm_shadow --batch --create copy")
		inShadow := func(line string) {
			c.inNamespace(append([]string{"env", "QUORATE_ROOT=" + c.path("node1"), "CIB_shadow=copy", "quorate"}, strings.Fields(line)...)...)
		}
		inShadow("crm_attribute --name batch-limit --update 9")
		inShadow("crm_ticket --ticket site --revoke --force")
		if !faulty {
			c.run(1, "crm_ticket --ticket site --revoke --force")
		}
		out, err := c.try(1, "crm_shadow --commit copy --all --force")
		if got := c.run(1, "crm_ticket --ticket site --get-attr granted"); err == nil && out == "" && got != "false\n" {
			t.Errorf("the commit succeeded silently, but the ticket has granted=%s", got)
		}
	})
}
