// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that the loss of a connection's holder does not restart a healthy service on a remote node whose package
// has been upgraded. The upgrade replaces the tools at once, but the older remote daemon runs until it is restarted. The
// service's monitor reads an attribute, but does not depend on the answer. The token timeout is 30 s, which is common
// on cloud machines. In the control cases, the tools and the remote daemon belong to the same release.
func TestLossOfHolderDoesNotTimeOutAMonitorUnderOlderRemoteDaemon(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	t.Parallel()
	for title, bins := range map[string]struct{ daemon, tools string }{
		"control before the upgrade": {old, old},
		"control after the restart":  {present, present},
		"newer tools":                {old, present},
	} {
		t.Run(title, func(t *testing.T) {
			c := startWithRemoteDaemon(t, remoteDaemonIn(bins.daemon), "token: 30000")
			c.addToServiceAgent(`if [ $1 = monitor ] && [ -e "$file" ]; then
	while [ -e hold-node4 ]; do touch held-node4; sleep 0.02; done
	` + filepath.Join(bins.tools, "quorate") + ` crm_attribute -N node4 -l reboot -n hint -G -q >/dev/null 2>>tools.log || true
fi`)
			c.loadConfig(1, fenceDevice+explicitConnection+"op monitor interval=30s timeout=60s\nlocation holder node4 100: node2\n"+
				service+" op monitor interval=10s timeout=20s\nlocation far svc inf: node4")
			c.awaitService(4)
			c.awaitIdle(1)
			c.write("actions.log", 0o644, "")
			c.holdMonitor(func() {
				c.dropPackets("ip daddr 127.0.0.12")
				c.signalProcesses(2, "", syscall.SIGSTOP) // A machine without power does not close its connections.
			})
			c.awaitText("fencing.log", "node2")
			c.pause(15 * time.Second)
			if strings.Contains(c.read("actions.log"), "stop node4") {
				t.Errorf("the healthy service was stopped:\n%s", c.run(1, "crm_mon -1f"))
			}
		})
	}
}
