// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// prerequisiteCheckingAgent is the agent of a resource that depends on the service of hookedAgent. If it is
// started on a node where that service is not running, it appends the node's name to the file early-starts.
const prerequisiteCheckingAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/}
case $1 in
meta-data) echo '<resource-agent name="dependent"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) echo "app-start $node" >>actions.log; [ -e active-$node ] || echo $node >>early-starts; touch app-$node ;;
stop) rm -f app-$node ;;
monitor) [ -e app-$node ] || exit 7 ;;
esac
`

// This test checks that a refresh on the target node does not disturb the live migration of a clone instance. The
// migrated instance must keep running, and a dependent resource must not start on the target before the instance
// has arrived. The control case omits the refresh.
func TestRefreshDoesNotDisturbMigrationOfCloneInstance(t *testing.T) {
	withControl(t, func(t *testing.T, refreshes bool) {
		c := newHookedCluster(t, hookedService+"meta allow-migrate=true\nclone many svc meta clone-max=1\nlocation home many 100: node1")
		c.awaitService(1)
		c.write("ocf/test/dependent", 0o755, strings.ReplaceAll(prerequisiteCheckingAgent, "@DIR@", c.dir))
		c.loadConfig(1, "primitive app ocf:test:dependent\norder later Mandatory: many app\ncolocation beside inf: app many")
		c.awaitCreation("app-node1")
		c.awaitIdle(1)
		c.write("hook-migrate_to-node1", 0o644, awaitResume)
		c.loadConfig(1, "location home many 100: node3")
		c.awaitCreation("ran-migrate_to-node1")
		if refreshes {
			c.run(1, "crm_resource --refresh -r svc -N node3")
		}
		c.pause(2 * time.Second)
		c.write("resume", 0o644, "")
		c.awaitCreation("app-node3")
		c.awaitIdle(1)
		_, later, _ := strings.Cut(c.read("actions.log"), "migrate_to")
		if strings.Contains(later, "stop node3") {
			t.Errorf("the migrated instance was stopped on the target: %q", later)
		}
		if c.hasFile("early-starts") {
			t.Errorf("the dependent started without its prerequisite on %s", c.read("early-starts"))
		}
	})
}
