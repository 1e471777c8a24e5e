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

// markedDatabaseAgent is a fake database. The file running-NODE exists while an instance runs, and the file active-NODE
// exists while it is promoted.
const markedDatabaseAgent = `#!/bin/sh
cd @DIR@
self=${QUORATE_ROOT##*/}
echo "$(date +%T) $1 $self" >>actions.log
if [ -e "slow-$1" ]; then sleep "$(cat "slow-$1")"; fi
case $1 in
meta-data) echo '<resource-agent name="database"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) touch "running-$self" ;;
promote) touch "active-$self" ;;
demote) rm -f "active-$self" ;;
stop) rm -f "running-$self" "active-$self" ;;
monitor) [ -e "active-$self" ] && exit 8; [ -e "running-$self" ] || exit 7 ;;
esac
`

// replicatingAgent manages a fake database that follows two habits of the pgsql agent. First, it rejects a call that
// lacks the meta-attributes of a promotable clone, and a stop then reports success without stopping anything. Second,
// the primary's monitor records the state of node1's replica in a permanent attribute, and retries until that works.
const replicatingAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/}
attribute() { "$QUORATE_PROGRAM" crm_attribute "$@"; }
echo "$1 $node" >>actions.log
if [ "$1" = meta-data ]; then
	echo '<resource-agent name="replicating"><version>1.1</version><parameters/><actions/></resource-agent>'
	exit 0
fi
if [ -z "$OCF_RESKEY_CRM_meta_master_max" ]; then
	echo "$1 $node" >>rejected.log
	case $1 in stop) exit 0 ;; monitor) exit 7 ;; *) exit 6 ;; esac
fi
case $1 in
start) touch active-$node; attribute -p -v 1${node#node} ;;
stop) rm -f active-$node promoted-$node ;;
promote) touch promoted-$node ;;
demote) rm -f promoted-$node ;;
monitor)
	[ -e active-$node ] || exit 7
	[ -e promoted-$node ] || exit 0
	state=connected
	[ -e active-node1 ] || state=disconnected
	until [ "$(attribute -l forever -N node1 -n replica -G -q)" = $state ]; do
		attribute -l forever -N node1 -n replica -v $state 2>>refusals.log || sleep 1
	done
	exit 8 ;;
esac
`

// hookedAgent is an agent for a fake service that can be promoted and migrated. The files active-NODE and
// promoted-NODE hold the service's state. If the file hook-ACTION-NODE exists, the next run of ACTION on NODE
// first renames the file to ran-ACTION-NODE and executes it as shell code.
const hookedAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/}
echo "$1 $node" >>actions.log
if mv "hook-$1-$node" "ran-$1-$node" 2>/dev/null; then . "./ran-$1-$node"; fi
case $1 in
meta-data) echo '<resource-agent name="hooked"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) touch active-$node ;;
stop) rm -f active-$node promoted-$node ;;
promote) [ -e active-$node ] || exit 7; touch promoted-$node ;;
demote) [ -e active-$node ] || exit 7; rm -f promoted-$node ;;
migrate_to) mv active-$node "active-$OCF_RESKEY_CRM_meta_migrate_target" ;;
monitor | migrate_from) [ -e active-$node ] || exit 7; [ ! -e promoted-$node ] || exit 8 ;;
esac
`

// listAgent manages each item in its comma-separated parameter "items", as the exportfs agent does with its
// clients. The file ITEM-NODE exists while an item is active. An action starts, stops or checks only the items
// that it is given.
const listAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/}
echo "$1 $node $OCF_RESKEY_items" >>list.log
[ "$1" != meta-data ] || echo '<resource-agent name="list"><version>1.1</version><parameters/><actions/></resource-agent>'
for item in $(echo "$OCF_RESKEY_items" | tr , ' '); do
	case $1 in
	start) touch "$item-$node" ;;
	stop) rm -f "$item-$node" ;;
	monitor) [ -e "$item-$node" ] || exit 7 ;;
	esac
done
`

// targetRecorder is a fence agent that records the name of each target and reports success.
const targetRecorder = `#!/bin/sh
input=$(cat)
case $input in
*action=off* | *action=reboot*) echo "$input" | sed -n 's/^nodename=//p' >>@DIR@/fencing.log ;;
*) echo '<resource-agent name="fence_recorded"><parameters/><actions>
<action name="off"/><action name="reboot"/><action name="monitor"/></actions></resource-agent>' ;;
esac
`
