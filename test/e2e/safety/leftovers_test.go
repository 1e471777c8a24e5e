// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// restartParameter describes a parameter that cannot be changed without a restart.
const restartParameter = `<parameter name="path" unique="1"><content type="string"/></parameter>`

// reloadableAgent is a promotable agent with a reloadable parameter. It logs "twice" if it promotes a second instance.
const reloadableAgent = `#!/bin/sh
cd @DIR@
file=db-${QUORATE_ROOT##*/}
case $1 in monitor | meta-data) ;; *) echo "$1 ${QUORATE_ROOT##*/}" >>db.log ;; esac
case $1 in
meta-data) echo '<resource-agent name="db"><version>1.1</version><parameters>` + restartParameter + `
<parameter name="size" reloadable="1"><content type="string"/></parameter></parameters>
<actions><action name="promote"/><action name="demote"/><action name="reload-agent"/></actions></resource-agent>' ;;
start | demote) echo 0 >"$file" ;;
promote) echo 8 >"$file"; [ "$(cat db-node* | grep -c 8)" = 1 ] || echo twice >>db.log ;;
stop) rm -f "$file" ;;
monitor) exit "$(cat "$file" 2>/dev/null || echo 7)" ;;
esac
`

// This test checks that a change of DC does not restart any resource if the configuration has a disabled unfencing
// device. When a DC unfences a node, the DC records a digest for each unfencing device. The next DC must accept
// the digest that was recorded for the disabled device. Otherwise that DC would unfence the nodes again, and all
// their resources would restart.
func TestDisabledUnfencingDeviceCausesNoRestarts(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	for title, tc := range map[string]struct{ dc, others string }{
		"from this build to the older release": {present, old},
		"within the older release":             {old, old},
		"within this build":                    {present, present},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.startFrom(tc.dc, 1)
			c.awaitOutput(1, "crm_mon -1", "Current DC: node1")
			c.pause(2 * time.Second)
			c.startFrom(tc.others, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.awaitOutput(1, "crm_mon -1", "Current DC: node1")
			const device = ` stonith:fence_recorded params pcmk_host_list="node1 node2 node3" meta provides=unfencing`
			c.loadConfig(1, "primitive disks"+device+"\nprimitive spare"+device+" target-role=Stopped\n"+service+preferNode3)
			c.awaitService(3)
			c.awaitIdle(1)
			c.write("actions.log", 0o644, "")
			c.stop(1)
			c.awaitOnline(2, 3)
			c.pause(5 * time.Second)
			c.awaitIdle(2)
			if actions := c.read("actions.log"); strings.Contains(actions, "stop") {
				t.Errorf("the healthy service on node3 was stopped:\n%s", actions)
			}
		})
	}
}
