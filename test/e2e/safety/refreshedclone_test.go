// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// prerequisiteCheckingAgent records each start on a node where the hooked service does not run.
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

// An administrator refreshes a clone on the target of its live migration. Nothing fails, so the migrated instance must keep
// running, and its dependent must not start without it. The control omits the refresh.
func TestRefreshDuringCloneMigrationKeepsInstanceAndOrder(t *testing.T) {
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
