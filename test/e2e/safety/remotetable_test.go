// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that the fencing of a remote node deletes all of its transient attributes, including dampened
// attributes.
func TestFencingClearsAttributesOfRemoteNode(t *testing.T) {
	t.Parallel()
	for title, update := range map[string]string{"control": "-U 7", "dampened": "-B 7 -d 30s"} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithService(t)
			c.moveServiceToRemoteNode()
			c.awaitIdle(1)
			c.run(1, "attrd_updater -N node4 -n position "+update)
			c.powerOff(4)
			c.awaitText("fencing.log", "node4")
			c.awaitService(3)
			c.pause(30 * time.Second)
			c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
			c.run(1, "crm_resource --cleanup -r node4")
			c.awaitService(4)
			if out, _ := c.try(1, "attrd_updater -Q -N node4 -n position"); strings.Contains(out, `value="7"`) {
				t.Errorf("the attribute survived the fencing and reboot of its node: %s", out)
			}
		})
	}
}

func TestDeletedStatusElementDoesNotDisableRecovery(t *testing.T) {
	c := clusterWithService(t)
	t.Log(c.try(1, "cibadmin --delete --force --xpath /cib/status"))
	c.wantServiceUndisturbed()
	c.powerOff(3)
	lab.Until(t, limit, "the service is recovered", c.runsOn(1, 2))
	c.check(c.fileContains("fencing.log", "node3")())
}

func TestExitReasonWithInvalidCharactersIsRecorded(t *testing.T) {
	c := clusterWithService(t)
	c.write("ocf/test/service", 0o755, strings.Replace(c.read("ocf/test/service"), "case $1 in",
		`printf 'ocf-exit-reason:\033[1m\377\357\277\276\000x\n' >&2`+"\ncase $1 in", 1))
	c.loadConfig(1, service+" op monitor interval=1s")
	c.awaitIdle(1)
	c.inNamespace("rm", c.path("active-node3"))
	lab.Until(t, limit/3, "the service is recovered", c.runsOn(3))
}
