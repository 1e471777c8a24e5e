// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// serviceAgent is a resource agent for a fake service. Its start action creates the file MARK-NODE,
// where MARK is the value of the parameter "mark", and its stop action removes that file. If stop
// is called without the parameter, it misses the file and the service keeps running. To slow an
// action down, write a number of seconds to the file slow-ACTION.
const serviceAgent = `#!/bin/sh
cd @DIR@
file=$OCF_RESKEY_mark-${QUORATE_ROOT##*/}
echo "$1 ${QUORATE_ROOT##*/}" >>actions.log
if [ -e "slow-$1" ]; then sleep "$(cat "slow-$1")"; fi
case $1 in
meta-data) echo '<resource-agent name="service"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) touch "$file" ;;
stop) rm -f "$file" ;;
migrate_to) mv "$file" "$OCF_RESKEY_mark-$OCF_RESKEY_CRM_meta_migrate_target" ;;
monitor | migrate_from) [ -e "$file" ] || exit 7 ;;
esac
`

// fenceAgent simulates a power switch. It records each request, waits as long as the file
// "hold-fencing" exists, and then reports success. The agent does not cut the power; the
// test does.
const fenceAgent = `#!/bin/sh
cd @DIR@
case $(cat) in
*action=off* | *action=reboot*)
	echo fenced >>fencing.log
	while [ -e hold-fencing ]; do sleep 0.1; done ;;
*) echo '<resource-agent name="fence_recorded"><parameters/><actions>
<action name="off"/><action name="reboot"/><action name="monitor"/></actions></resource-agent>' ;;
esac
`

// Tests build their cluster configurations from these snippets.
const (
	noFencing   = "property stonith-enabled=false\n"
	fenceDevice = "primitive switch stonith:fence_recorded params pcmk_host_list=\"node1 node2 node3 node4\"\n"
	service     = "primitive svc ocf:test:service params mark=active"
	preferNode3 = "\nlocation home svc 100: node3"
)

// activeNodes returns the nodes on which the service really runs.
func (c *cluster) activeNodes() []string {
	files, _ := filepath.Glob(c.path("active-*")) // The pattern is valid.
	for i, f := range files {
		files[i] = strings.TrimPrefix(filepath.Base(f), "active-")
	}
	return files
}

// runsOn returns a check function. The check passes if the service is active on exactly one node, and that node is
// among the given nodes.
func (c *cluster) runsOn(nodes ...int) func() error {
	return func() error {
		holders := c.activeNodes()
		for _, n := range nodes {
			if len(holders) == 1 && holders[0] == name(n) {
				return nil
			}
		}
		return fmt.Errorf("the service runs on %v, want one of the nodes %v", holders, nodes)
	}
}

func (c *cluster) awaitService(nodes ...int) {
	c.t.Helper()
	lab.Until(c.t, 2*limit, "the service runs", c.runsOn(nodes...))
}

func (c *cluster) checkAtMostOneInstance(period time.Duration) {
	c.t.Helper()
	lab.For(c.t, period, "at most one instance", func() error {
		if holders := c.activeNodes(); len(holders) > 1 {
			return fmt.Errorf("the service runs on %v", holders)
		}
		return nil
	})
}

func (c *cluster) fencings() int { return strings.Count(c.read("fencing.log"), "\n") }
