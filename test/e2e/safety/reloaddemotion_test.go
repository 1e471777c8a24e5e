// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
)

// rebindingAgent manages a promotable service, and identifies the service by its port. A reload moves the running
// service to the new port, and then runs the file after-reload-NODE.
const rebindingAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/}
at=$OCF_RESKEY_port-$node
case $1 in
meta-data) echo '<resource-agent name="port"><version>1.1</version><parameters><parameter name="port" reloadable="1"/>
</parameters><actions><action name="reload-agent"/></actions></resource-agent>' ;;
start) touch up-$at ;;
stop) sleep 3; [ ! -e primary-$at ] || rm promoted-$node; rm -f up-$at primary-$at ;;
promote) [ -e up-$at ] || exit 7; touch primary-$at promoted-$node ;;
demote) [ -e up-$at ] || exit 7; rm -f primary-$at promoted-$node ;;
monitor) [ -e up-$at ] || exit 7; [ ! -e primary-$at ] || exit 8 ;;
reload-agent)
	for kind in up primary; do for f in $kind-*-$node; do [ ! -e $f ] || mv $f $kind-$at; done; done
	[ ! -e after-reload-$node ] || . ./after-reload-$node ;;
esac
`

// This test checks that a disk resource keeps running until a promoted instance, which needs the disk, has really been
// demoted. A reload moves the service to a new port, and then fails or is interrupted. A demotion with the old port
// reports "not running", although the instance is still promoted.
func TestPrerequisiteWaitsForDemotionAfterFailedReload(t *testing.T) {
	for fault, hook := range map[string]string{"the reload fails": "exit 1", "the executor crashes": "sleep 5"} {
		t.Run(fault, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.write("ocf/test/port", 0o755, strings.ReplaceAll(rebindingAgent, "@DIR@", c.dir))
			c.setPromotionScore(3, "100")
			c.setPromotionScore(1, "10")
			c.addDiskBelowPromotedRole("primitive svc ocf:test:port params port=5432 op monitor interval=2s " +
				"op monitor interval=3s role=Promoted\nclone db svc meta promotable=true")
			c.awaitCreation("primary-5432-node3")
			c.awaitIdle(1)
			c.write("after-reload-node3", 0o644, "touch reloaded; "+hook)
			c.run(1, "crm_resource -r svc -p port -v 5433")
			c.awaitCreation("reloaded")
			c.run(1, "crm_standby -N node3 -v on")
			if fault == "the executor crashes" {
				c.restartExecutorOfNode3(syscall.SIGKILL)
			}
			c.awaitCreation("promoted-node1")
			if c.hasFile("broken") {
				t.Error("the disk was stopped under the promoted instance")
			}
		})
	}
}
