// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// strictAgent notes each broken guarantee in violations.log. A service is identified by its resource, its agent and the
// parameter "mark". An action first runs the file hook-ACTION-RESOURCE once, if there is one.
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

// playStrict runs a script on a new cluster, and fails if an agent has seen a violation. A step is a command line,
// "idle", "pause", "hook ACTION-RESOURCE SHELL-CODE", "await FILE", or "absent TEXT", which checks the status.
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

// The administrator changes the agent during maintenance, and sends the service away. Like those of the Dummy agent,
// the migration actions stop the service on the source and start it on the target.
func TestChangedAgentIsNotMigratedFromStandbyNode(t *testing.T) {
	for title, evict := range map[string]string{"control": "crm resource ban svc node3", "standby": "crm node standby node3"} {
		t.Run(title, func(t *testing.T) {
			playStrict(t, strictVM,
				"hook migrate_to-svc rm -f up-$id-$node; exit 0",
				`hook migrate_from-svc touch up-$id-$node; set -- up-svc-*; [ $# = 1 ] || bad "two copies: $*"; exit 0`,
				maintenanceOn, "idle", changeAgent, evict, maintenanceOff, "idle")
		})
	}
}

// The service has been sent to node2 when its agent changes. It is then sent to node1.
func TestAgentChangeDuringMigrationKeepsOneCopy(t *testing.T) {
	for title, wait := range map[string]string{"control": "idle", "during the migration": "await ran-migrate_to-svc"} {
		t.Run(title, func(t *testing.T) {
			playStrict(t, strictVM, "hook migrate_to-svc sleep 6", "crm_resource --move -r svc -N node2", wait,
				changeAgent, "crm_resource --move -r svc -N node1", "idle")
		})
	}
}

// During maintenance, the administrator restarts the service on its own node with a new parameter. The service is due
// to move when the maintenance ends.
func TestServiceReconfiguredDuringMaintenanceKeepsOneCopy(t *testing.T) {
	for title, change := range map[string]string{"control": "mark -v a", "new parameter": "mark -v b"} {
		t.Run(title, func(t *testing.T) {
			playStrict(t, strictService+"\nlocation home svc 100: node1", maintenanceOn, "idle",
				"crm_resource -r svc --force-stop --force", "crm_resource -r svc -p "+change,
				"crm_resource -r svc --force-start --force", "crm resource ban svc node1", maintenanceOff, "idle")
		})
	}
}

// During maintenance, the administrator moves the service from node3 to node1 by hand, and does not refresh it.
func TestServiceMovedByHandDuringMaintenanceKeepsOneCopy(t *testing.T) {
	playStrict(t, strictService+preferNode3, maintenanceOn, "idle",
		"hook start-svc rm up-$id-node3", "crm_resource -r svc --force-start --force", maintenanceOff, "idle", "pause", "idle")
}

// The service is briefly unwell while the administrator works on it.
func TestMaintenanceCancelsMonitorOnStandbyNode(t *testing.T) {
	for title, state := range map[string]string{"control": "online", "standby": "standby"} {
		t.Run(title, func(t *testing.T) {
			playStrict(t, strictService+"on-fail=fence"+preferNode3, "crm resource unmanage svc", "crm node "+state+" node3",
				"idle", maintenanceOn, "idle", "hook monitor-svc exit 1", "pause")
		})
	}
}

// The administrator moves the service from node3 to node1 by hand, as the guide to guests describes.
func TestMaintenanceCancelsMonitorOfStoppedRole(t *testing.T) {
	for title, role := range map[string]string{"control": "Started", "stopped role": "Stopped"} {
		t.Run(title, func(t *testing.T) {
			playStrict(t, strictService+"op monitor interval=1s on-fail=fence role="+role+preferNode3, maintenanceOn, "idle",
				"hook start-svc rm up-$id-node3", "crm_resource -r svc --force-start --force", "pause")
		})
	}
}

// The first run of a monitor fails, and no stop follows that would cancel the monitor.
func TestClusterSettlesAfterFirstMonitorFailsWithoutRecovery(t *testing.T) {
	for _, policy := range []string{"block", "ignore"} {
		t.Run(policy, func(t *testing.T) {
			playStrict(t, strictService+"on-fail="+policy+" meta target-role=Stopped", "hook start-svc exit 0",
				"crm resource start svc", "idle", "absent Monitoring")
		})
	}
}
