// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// holdingAgent is the agent of a fake service. The service becomes active when its start action begins, and stays
// active until its stop action ends. An action waits as long as the file hold-ACTION-RESOURCE-NODE exists.
const holdingAgent = `#!/bin/sh
cd @DIR@
id=$OCF_RESOURCE_INSTANCE-${QUORATE_ROOT##*/}
case $1 in
meta-data) echo '<resource-agent name="holding"><version>1.1</version><parameters/><actions/></resource-agent>'; exit ;;
monitor) [ -e "up-$id" ] || exit 7; exit ;;
start) touch "up-$id" ;;
esac
echo "begin $1 $id" >>holding.log
while [ -e "hold-$1-$id" ]; do sleep 0.1; done
if [ $1 = stop ]; then rm -f "up-$id"; fi
echo "end $1 $id" >>holding.log
`

// This test interrupts the start of a resource on an upgraded node. The DC runs an older release, and must wait until
// that node has stopped the resource. A group consists of the resources fs and db. The executor of node2 dies while db
// is starting, and an administrator then puts node2 in standby. Until db has stopped, fs must keep running, and the
// group must not start elsewhere.
func TestOlderDCWaitsUntilInterruptedStartIsUndone(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	for title, tc := range map[string]struct{ dc, others string }{
		"older DC and upgraded node": {old, present},
		"only this build":            {present, present},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.write("ocf/test/holding", 0o755, strings.ReplaceAll(holdingAgent, "@DIR@", c.dir))
			c.bin = tc.dc
			c.start(1)
			c.awaitOutput(1, "crm_mon -1", "Current DC: node1")
			c.pause(3 * time.Second)
			c.start(3)
			c.bin = tc.others
			c.startWithSeparateDaemon(2, "lrmd")
			c.awaitOnline(1, 2, 3)
			c.awaitOutput(1, "crm_mon -1", "Current DC: node1")
			c.write("hold-start-db-node2", 0o644, "")
			c.write("hold-stop-db-node2", 0o644, "")
			c.loadConfig(1, fenceDevice+`op_defaults timeout=60s
primitive fs ocf:test:holding
primitive db ocf:test:holding
group g fs db
location home g 100: node2`)
			lab.Until(t, limit, "the start begins", c.fileContains("holding.log", "begin start db-node2"))
			c.signal(2, "lrmd", syscall.SIGKILL)
			c.startDaemons(2, "lrmd")
			c.run(1, "crm_standby -N node2 -v on")
			lab.Until(t, limit, "the stop begins", c.fileContains("holding.log", "begin stop db-node2"))
			c.pause(8 * time.Second)
			log := c.read("holding.log")
			if strings.Contains(log, "stop fs-node2") {
				t.Errorf("fs was stopped while db was still active:\n%s", log)
			}
			if strings.Contains(log, "start db-node1") || strings.Contains(log, "start db-node3") {
				t.Error("db is active on two nodes")
			}
			c.check(os.Remove(c.path("hold-stop-db-node2")))
			c.awaitIdle(1)
			c.awaitOutput(1, "crm_resource --locate -r db", "is running on")
		})
	}
}
