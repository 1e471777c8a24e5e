// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that the node attribute "terminate" works on a DC that is shutting down. The shutdown is
// blocked by a resource whose stop hangs. After the attribute is set, the DC must be fenced exactly once, and its
// service must be recovered on node2.
func TestTerminateAttributeFencesDCDuringShutdown(t *testing.T) {
	c := newCluster(t, 3, "token: 5000")
	c.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", c.dir))
	c.start(1)
	c.awaitOnline(1)
	c.start(2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+hookedService+"op stop timeout=600s\nlocation home svc 100: node1\nlocation spare svc 50: node2")
	c.awaitService(1)
	c.awaitIdle(1)
	t.Log(c.run(2, "crmadmin -D"))
	c.write("hook-stop-node1", 0o644, awaitResume)
	c.check(c.running[supervisor{1, allDaemons}].Process.Signal(syscall.SIGTERM))
	c.awaitCreation("ran-stop-node1")
	c.run(2, "crm_attribute -N node1 -n terminate -v true -l reboot")
	c.awaitText("fencing.log", "fenced")
	c.powerOff(1) // The fake fence device only logs its calls, so the test has to cut the power.
	lab.Until(t, limit, "the service starts on node2", c.fileContains("actions.log", "start node2"))
	c.pause(5 * time.Second)
	if c.fencings() != 1 {
		t.Errorf("want one fencing, got:\n%s", c.read("fencing.log"))
	}
}
