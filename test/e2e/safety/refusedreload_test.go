// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
	"time"
)

// This test checks that a resource does not count as failed if the agent's meta-data action fails once during a
// parameter change. The cluster is allowed to restart the service, but must neither block it nor fence its node.
func TestMetadataFailureDuringReloadDoesNotFailResource(t *testing.T) {
	for _, title := range []string{"control", "fence", "block"} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.installVersion("")
			policy := strings.Replace(title, "control", "fence", 1)
			c.loadConfig(1, "op_defaults on-fail="+policy+"\nprimitive svc ocf:test:db op monitor interval=2s"+preferNode3)
			c.awaitService(3)
			c.awaitIdle(1)
			upgradesAgent(c)
			if title != "control" {
				c.write("busy", 0o644, "")
			}
			c.run(1, "crm_resource -r svc -p trace_ra -v 1")
			c.pause(6 * time.Second)
			status := c.run(1, "crm_mon -1f")
			t.Log(c.read("actions.log"), status)
			if c.fencings() > 0 || strings.Contains(status, "blocked") {
				t.Fatalf("the healthy service was blocked, or its node was fenced (%d times)", c.fencings())
			}
		})
	}
}

// This test checks that a probe times out if the OCF agent is a symbolic link to a file on a hung volume. The
// volume hangs before the first probe. In the control case, the agent is a wrapper script that calls the file on
// the volume.
func TestProbeTimesOutIfAgentIsOnAHungFileSystem(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newHookedCluster(t, "")
		c.write("volume/app", 0o755, c.read("ocf/test/hooked"))
		if faulty {
			c.check(os.Symlink(c.path("volume/app"), c.path("ocf/test/app")))
		} else {
			c.write("ocf/test/app", 0o755, "#!/bin/sh\nexec "+c.path("volume/app")+" $1\n")
		}
		c.hangDirectory("volume")
		c.write("new.xml", 0o644, `<primitive id="svc" class="ocf" provider="test" type="app"><operations>
<op id="m" name="monitor" interval="2s" timeout="3s"/></operations></primitive>`)
		c.run(1, "cibadmin -C -o resources -x "+c.path("new.xml"))
		c.awaitOutput(1, "crm_mon -1", "FAILED")
	})
}

// In this test, a reload is refused because the agent's meta-data action fails. The service must not run twice
// afterward. The changed parameter identifies the service. When the service later moves, the copy that was started with
// the old value must have been stopped.
func TestMetadataFailureDuringReloadDoesNotDuplicateService(t *testing.T) {
	busy := func(c *cluster) { c.write("busy", 0o644, "") }
	breaksMetadata := func(c *cluster) {
		c.write("ocf/test/db", 0o755, strings.Replace(c.read("ocf/test/db"), "\nmeta-data)", "\nmeta-data) exit 1;", 1))
	}
	ignores, moves := configures("op_defaults on-fail=ignore"), runsTool("crm_standby -N node3 -v on")
	runVersionScenarios(t, map[string][]remoteStep{
		"control":         {ignores, upgradesAgent, setsPort, moves},
		"broken metadata": {breaksMetadata, setsPort, func(c *cluster) { c.awaitCreation("active-node38080") }, moves},
		"ignore":          {ignores, upgradesAgent, busy, setsPort, moves},
	})
}

// This test checks that the cluster demotes a promoted instance before stopping it when a reload of the instance
// is refused. The reload is refused because the agent's meta-data action fails.
func TestInstanceIsDemotedBeforeStopAfterRefusedReload(t *testing.T) {
	c := newHookedCluster(t, "")
	agent := strings.Replace(c.read("ocf/test/hooked"), "<parameters/><actions/>",
		"<parameters>"+restartParameter+`</parameters><actions><action name="reload-agent"/></actions>`, 1)
	c.write("ocf/test/hooked", 0o755, agent)
	c.loadConfig(1, hookedClone)
	c.setPromotionScore(3, "100")
	c.awaitCreation("promoted-node3")
	c.awaitIdle(1)
	c.write("hook-meta-data-node3", 0o644, "exit 1")
	c.write("hook-stop-node3", 0o644, "[ ! -e promoted-node3 ] || touch undemoted")
	c.write("ocf/test/hooked", 0o755, agent+"\n")
	c.run(1, "crm_resource -r svc -p trace_ra -v 1")
	c.pause(5 * time.Second)
	t.Log(c.run(1, "crm_mon -1f"))
	if c.hasFile("undemoted") || !c.hasFile("promoted-node3") {
		t.Error(c.read("actions.log"))
	}
}
