// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// strictAgent is an agent that writes to violations.log if a resource is started or promoted twice. It identifies
// a service by the resource's name, the agent's name and the parameter "mark". If the file hook-ACTION-RESOURCE
// exists, the next run of that action executes the file first.
const strictAgent = `#!/bin/sh
cd @DIR@
if [ "$1" = meta-data ]; then
	echo '<resource-agent name="strict"><version>1.1</version><parameters>
<parameter name="mark"><content type="string"/></parameter>
<parameter name="tune" reloadable="1"><content type="string"/></parameter></parameters>
<actions><action name="reload-agent"/></actions></resource-agent>'
	exit
fi
node=${QUORATE_ROOT##*/} rsc=${OCF_RESOURCE_INSTANCE%:*}
id=$rsc-${0##*/}$OCF_RESKEY_mark
bad() { echo "$*" >>violations.log; echo "VIOLATION: $*" >>actions.log; }
[ "$1" = monitor ] || echo "$1 $id $node" >>actions.log
if mv "hook-$1-$rsc" "ran-$1-$rsc" 2>/dev/null; then . "./ran-$1-$rsc"; echo "end of $1 $id $node" >>actions.log; fi
case $1 in
start)
	touch up-$id-$node
	set -- up-$rsc-*
	[ $# = 1 ] || [ -n "$OCF_RESKEY_CRM_meta_clone" ] || bad "two copies: $*" ;;
promote)
	[ -e up-$id-$node ] || exit 7
	touch promoted-$id-$node
	set -- promoted-$rsc-*
	[ $# = 1 ] || bad "two promoted instances: $*" ;;
stop) rm -f up-$id-$node promoted-$id-$node ;;
demote) [ -e up-$id-$node ] || exit 7; rm -f promoted-$id-$node ;;
migrate_to) mv up-$id-$node up-$id-$OCF_RESKEY_CRM_meta_migrate_target ;;
reload-agent) [ -e up-$id-$node ] || exit 7 ;;
monitor | migrate_from) [ -e up-$id-$node ] || exit 7; [ ! -e promoted-$id-$node ] || exit 8 ;;
esac
`

const (
	strictService  = "primitive svc ocf:test:strict params mark=a op monitor interval=2s "
	strictVM       = strictService + "meta allow-migrate=true" + preferNode3
	changeAgent    = "cibadmin --modify --xml-file @DIR@/retype.xml"
	maintenanceOn  = "crm resource maintenance svc on"
	maintenanceOff = "crm resource maintenance svc off"
)

// playStrict runs steps on a new cluster, and fails the test if strictAgent has seen a violation or a node was
// fenced. A step is a command line or one of "idle", "pause", "hook ACTION-RESOURCE SHELL-CODE", "await FILE" and
// "absent TEXT". The step "absent" checks that the status does not contain TEXT.
func playStrict(t *testing.T, config string, steps ...string) {
	t.Helper()
	c := newHookedCluster(t, "")
	for _, agent := range []string{"strict", "other"} {
		c.write("ocf/test/"+agent, 0o755, strings.ReplaceAll(strictAgent, "@DIR@", c.dir))
	}
	c.write("retype.xml", 0o644, `<primitive id="svc" type="other"/>`)
	c.loadConfig(1, config)
	c.awaitIdle(1)
	for _, step := range steps {
		switch verb, rest, _ := strings.Cut(step, " "); verb {
		case "idle":
			c.pause(time.Second)
			c.awaitIdle(1)
		case "pause":
			c.pause(1500 * time.Millisecond)
		case "hook":
			action, code, _ := strings.Cut(rest, " ")
			c.write("hook-"+action, 0o644, code)
		case "absent":
			if out := c.run(1, "crm_mon -1"); strings.Contains(out, rest) {
				t.Errorf("the status contains %q:\n%s", rest, out)
			}
		case "await":
			c.awaitCreation(rest)
		default:
			c.run(1, strings.ReplaceAll(step, "@DIR@", c.dir))
		}
	}
	c.pause(4 * time.Second)
	if c.read("violations.log") != "" || c.fencings() > 0 {
		t.Errorf("%d fencings, and these violations:\n%s\nactions:\n%s", c.fencings(), c.read("violations.log"), c.read("actions.log"))
	}
}

// This test checks that a service does not run twice if its agent has changed and it has to leave its node. During
// maintenance, an administrator changes the agent, and bans the service or puts its node in standby. As in the
// Dummy agent, the migration actions stop the service on the source and start it on the target. A migration with
// the new agent would therefore leave the old service running.
func TestAgentChangePreventsMigrationFromStandbyNode(t *testing.T) {
	for title, evict := range map[string]string{"control": "crm resource ban svc node3", "standby": "crm node standby node3"} {
		t.Run(title, func(t *testing.T) {
			playStrict(t, strictVM,
				"hook migrate_to-svc rm -f up-$id-$node; exit 0",
				`hook migrate_from-svc touch up-$id-$node; set -- up-svc-*; [ $# = 1 ] || bad "two copies: $*"; exit 0`,
				maintenanceOn, "idle", changeAgent, evict, maintenanceOff, "idle")
		})
	}
}

// This test checks that a service does not run twice if its agent changes during a live migration. An
// administrator moves the service to node2, changes the agent while migrate_to is running, and then moves the
// service to node1.
func TestAgentChangeDuringMigrationDoesNotDuplicateService(t *testing.T) {
	for title, wait := range map[string]string{"control": "idle", "during the migration": "await ran-migrate_to-svc"} {
		t.Run(title, func(t *testing.T) {
			playStrict(t, strictVM, "hook migrate_to-svc sleep 6", "crm_resource --move -r svc -N node2", wait,
				changeAgent, "crm_resource --move -r svc -N node1", "idle")
		})
	}
}

// This test checks that a service does not run twice after it was restarted by hand with a new parameter. During
// maintenance, an administrator restarts the service on node1 and bans it from node1. The service moves when the
// maintenance ends.
func TestManualRestartWithNewParameterDoesNotDuplicateService(t *testing.T) {
	for title, change := range map[string]string{"control": "mark -v a", "new parameter": "mark -v b"} {
		t.Run(title, func(t *testing.T) {
			playStrict(t, strictService+"\nlocation home svc 100: node1", maintenanceOn, "idle",
				"crm_resource -r svc --force-stop --force", "crm_resource -r svc -p "+change,
				"crm_resource -r svc --force-start --force", "crm resource ban svc node1", maintenanceOff, "idle")
		})
	}
}

// This test checks that a service does not run twice after an administrator has moved it by hand from node3 to
// node1. The administrator does so during maintenance, and does not refresh the resource.
func TestManualMoveDuringMaintenanceDoesNotDuplicateService(t *testing.T) {
	playStrict(t, strictService+preferNode3, maintenanceOn, "idle",
		"hook start-svc rm up-$id-node3", "crm_resource -r svc --force-start --force", maintenanceOff, "idle", "pause", "idle")
}

// This test checks that putting a resource in maintenance cancels its monitor even on a node in standby. The
// monitor has on-fail=fence and would fail during the maintenance, as it might while an administrator works on the
// service.
func TestMaintenanceCancelsMonitorOnStandbyNode(t *testing.T) {
	for title, state := range map[string]string{"control": "online", "standby": "standby"} {
		t.Run(title, func(t *testing.T) {
			playStrict(t, strictService+"on-fail=fence"+preferNode3, "crm resource unmanage svc", "crm node "+state+" node3",
				"idle", maintenanceOn, "idle", "hook monitor-svc exit 1", "pause")
		})
	}
}

// This test checks that putting a resource in maintenance also cancels its monitor for the Stopped role. An
// administrator moves the service from node3 to node1 by hand, as the guide to guest nodes describes. A remaining
// monitor on node1 would fail and get that node fenced.
func TestMaintenanceCancelsMonitorOfStoppedRole(t *testing.T) {
	for title, role := range map[string]string{"control": "Started", "stopped role": "Stopped"} {
		t.Run(title, func(t *testing.T) {
			playStrict(t, strictService+"op monitor interval=1s on-fail=fence role="+role+preferNode3, maintenanceOn, "idle",
				"hook start-svc rm up-$id-node3", "crm_resource -r svc --force-start --force", "pause")
		})
	}
}

// This test checks that the cluster becomes idle after the first run of a monitor has failed with on-fail=block or
// on-fail=ignore. With these policies, the cluster does not stop the resource, so the monitor is never canceled.
// The status must nevertheless stop showing the monitor as pending.
func TestFailedFirstMonitorDoesNotStayPending(t *testing.T) {
	for _, policy := range []string{"block", "ignore"} {
		t.Run(policy, func(t *testing.T) {
			playStrict(t, strictService+"on-fail="+policy+" meta target-role=Stopped", "hook start-svc exit 0",
				"crm resource start svc", "idle", "absent Monitoring")
		})
	}
}
