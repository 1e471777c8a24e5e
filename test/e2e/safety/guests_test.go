// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// In the tests in this file, the agent of a fake virtual machine starts and kills a real remote daemon.

// machineAgent is the agent of a fake virtual machine, node4, which takes five seconds to boot.
const machineAgent = `#!/bin/sh
cd @DIR@
file=machine-${QUORATE_ROOT##*/}
case $1 in
meta-data) echo '<resource-agent name="machine"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start)
	echo booting >machine.log
	sleep 5
	env -i PATH="$PATH" QUORATE_ROOT=@DIR@/node4 OCF_RA_PATH=@DIR@/ocf \
		setsid @BIN@/remoted -root @DIR@/node4 -address 127.0.0.14 >>node4.log 2>&1 </dev/null &
	echo $! >"$file"
	echo running >machine.log ;;
stop)
	[ -e "$file" ] || exit 0
	kill -9 "$(cat "$file")"
	rm -rf "$file" active-node4 node4/run ;;
monitor) [ -e "$file" ] || exit 7 ;;
esac
`

// moveServiceToGuestNode adds node4 as a guest node on node1, and waits until it runs the service.
func (c *cluster) moveServiceToGuestNode() {
	key := string(lab.NewKey())
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	c.write("ocf/test/machine", 0o755, strings.NewReplacer("@DIR@", c.Dir, "@BIN@", c.Bin).Replace(machineAgent))
	c.loadConfig(1, "primitive vm ocf:test:machine meta remote-node=node4 remote-addr=127.0.0.14\n"+
		"location host vm 100: node1\nlocation far svc 200: node4")
	c.awaitService(4)
}

const (
	// guestWithService runs the service in the guest node g, whose container "vm" runs on node3.
	guestWithService = tracedGuest + tracedService + "location inside svc 200: g|file up.svc.vm@node3|idle"
	// stuckGuest is like guestWithService, but the next stops of the service and the container fail and are blocked.
	stuckGuest = "op_defaults on-fail=block\n" + guestWithService + "|sh touch fail.stop.svc fail.stop.vm"
)

// In this test, an administrator tries to remove a connected guest node, or to declare it down with
// "crm node clearstate". The guest's service prefers another node, but must not start a second time.
func TestRemovalOfConnectedGuestDoesNotDuplicateService(t *testing.T) {
	runScript(t, guestWithService+"|crm resource meta svc set resource-stickiness 900|load location inside svc 200: node2|idle"+
		"|try crm_node --force -R g|sleep 4|try crm -F node clearstate g|sleep 4|try crm -F node delete g|sleep 4|calm")
}

// This test checks that the cluster keeps track of a service inside a deleted guest node whose container has failed to
// stop. The service must stay blocked after a cleanup, until an administrator has killed the container and has
// confirmed that.
func TestFailedStopOfRemovedGuestBlocksRecovery(t *testing.T) {
	runScript(t, stuckGuest+"|crm -F configure delete vm|sleep 4|try crm resource cleanup|sleep 3|never start svc"+
		"|sh kill -9 $(cat up.vm.node3); rm up.vm.node3 up.svc.vm@node3|stonith_admin --confirm g|sleep 2"+
		"|crm resource cleanup|file up.svc.node*")
}

// This test checks that cleaning up a container's failed stop does not make the cluster forget the service inside the
// container. In one case, the container is still configured, but not as a guest node. In the other case, the container
// has been deleted, and its host's controller restarts before the cleanup.
func TestCleanupOfReconfiguredContainerDoesNotDuplicateItsService(t *testing.T) {
	t.Parallel()
	const cleanup = "|sleep 4|try crm resource cleanup|sleep 8"
	runScripts(t, map[string]string{
		"no longer a guest":   stuckGuest + "|crm resource meta vm delete remote-node" + cleanup,
		"controller restarts": stuckGuest + "|crm -F configure delete vm|sleep 3|crash 3 crmd" + cleanup,
	})
}

// This test checks that a service does not start in a guest node's new container while it still runs in the old
// container. An administrator deletes the old container, which then fails to stop, and adds a new container with the
// same guest node name.
func TestServiceWaitsUntilOldGuestContainerStops(t *testing.T) {
	runScript(t, stuckGuest+"|crm -F configure delete vm|event stop vm node3 fails"+
		"|load primitive vm2 ocf:test:traced params guest=127.0.0.16 meta remote-node=g remote-addr=127.0.0.16 "+
		"op monitor interval=2s\nlocation host2 vm2 100: node2\nlocation inside2 svc 200: g|sleep 10")
}

// This test checks that a service that was started by hand in a repaired guest node does not start a second time. The
// guest crashes during a storage outage, and neither the guest nor the service can start anywhere. After the outage, an
// administrator turns on maintenance mode, starts both by hand where they last ran, and refreshes all resources.
func TestServiceInRepairedGuestDoesNotStartTwice(t *testing.T) {
	const (
		config = tracedGuest + "location only vm rule -inf: #uname ne node2\n" + tracedService + "location far svc 200: g\n"
		outage = `|sh sed -i 's/^start)$/& if [ -e outage ]; then note fails; exit 1; fi/' ocf/test/traced; touch outage; ` +
			"kill -9 $(cat up.vm.*)|event start svc node1 fails|event start svc node2 fails|event start svc node3 fails|idle"
		repair = "|sh rm outage|crm_resource --force-start -r vm|file up.vm.node2|sh touch up.svc.vm@node2"
	)
	runScript(t, config+outage+beginMaintenance+repair+refreshAll+endMaintenance+"|file up.svc.vm@node2")
}

// This test checks that the cluster does not promote a second instance after a demotion has failed in a guest node that
// keeps running. The monitor of the guest's container also fails, so the cluster plans to stop the container. An
// administrator prevents that stop by putting the container in maintenance.
func TestFailedDemotionInUnmanagedGuestBlocksPromotion(t *testing.T) {
	const (
		config = tracedGuest + "primitive d ocf:test:traced op stop interval=0 timeout=20s on-fail=block\n" +
			"location dhome d inf: node2\norder o Mandatory: vm d\nprimitive db ocf:test:traced params many=1\n" +
			"clone dbs db meta promotable=true\nlocation lead dbs role=Promoted 100: g|file top.db.vm@node3"
		failDemotion = "|sh echo 3 >slow.demote.db; echo 3 >slow.stop.d; touch fail.demote.db" +
			"|load location lead dbs role=Promoted 200: node1|event demote db vm@node3 begins"
		failMonitor = `|sh sed -i 's/^ip=/if [ $a.$r = monitor.vm ]; then exit 1; fi; &/' ocf/test/traced`
	)
	runScript(t, config+failDemotion+failMonitor+"|event stop d node2 begins|crm resource maintenance vm on|sleep 8")
}

// This test checks that a refresh of all resources makes the cluster accept the new parameters of a service in a guest
// node. The guest's host is in maintenance, so the guest is in maintenance too. An administrator adds item b to the
// service's parameters, and restarts the service by hand. The refresh also erases the history of the guest's container.
// The next stop of the service must use the new parameters, and thus deactivate item b.
func TestGuestServiceStopsWithNewParametersAfterFullRefresh(t *testing.T) {
	c := startedCluster(t, fenceDevice+service)
	c.moveServiceToGuestNode()
	c.write("ocf/test/list", 0o755, strings.ReplaceAll(listAgent, "@DIR@", c.Dir))
	c.loadConfig(1, "primitive shares ocf:test:list params items=a op monitor interval=2s\nlocation place shares 100: node4")
	c.awaitCreation("a-node4")
	c.awaitIdle(1)
	c.run(1, "crm -w node maintenance node1")
	c.run(1, "crm_resource -r shares -p items -v a,b")
	c.write("b-node4", 0o644, "") // Activate item b, as a manual restart with the new parameters would.
	c.run(1, "crm_resource --refresh")
	c.awaitIdle(1)
	c.loadConfig(1, "location place shares 100: node2")
	c.run(1, "crm node ready node1")
	c.awaitCreation("b-node2")
	c.awaitIdle(1)
	if c.hasFile("b-node4") {
		t.Errorf("the item b is active on node2 and node4:\n%s", c.read("list.log"))
	}
}
