// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// statusAgent is a fence agent like diskAgent, but it also supports the "status" action. Its "off" action blocks
// as long as the file "hold-fencing" exists.
const statusAgent = `#!/bin/sh
cd @DIR@
in=$(cat)
node=$(echo "$in" | sed -n 's/^nodename=//p')
case $in in
*action=on*) touch key-$node; echo "on $node, service on:" active-* >>fencing.log ;;
*action=off*)
	echo "begins off $node" >>fencing.log
	while [ -e hold-fencing ]; do sleep 0.1; done
	rm -f key-$node ;;
*action=status*) [ -e key-$node ] || exit 2 ;;
*action=metadata*) echo '<resource-agent name="fence_disk"><parameters/><actions><action name="status"/>
<action name="on" on_target="1" automatic="1"/><action name="off"/><action name="monitor"/></actions></resource-agent>' ;;
esac
`

// startWithSharedDisk starts three nodes with storage fencing, waits until the service runs on node3, and clears the
// fencing log. It runs node1's controller separately from the other daemons, so that a test can restart it.
func startWithSharedDisk(t *testing.T, deviceParams, config string) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_disk", 0o755, strings.ReplaceAll(statusAgent, "@DIR@", c.Dir))
	}
	c.startWithSeparateDaemon(1, "crmd")
	c.start(2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(2, `primitive disk stonith:fence_disk params pcmk_host_list="node1 node2 node3" `+deviceParams+
		" meta provides=unfencing\n"+service+preferNode3+"\n"+config)
	c.awaitService(3)
	c.awaitIdle(2)
	c.write("fencing.log", 0o644, "")
	c.write("actions.log", 0o644, "")
	return c
}

// checkUnfencedWithoutService waits until node3 is unfenced. It checks that the service had stopped on node3 before
// the node regained access to the disk.
func (c *cluster) checkUnfencedWithoutService() {
	c.t.Helper()
	lab.Until(c.t, 2*limit, "node3 is unfenced", c.fileContains("fencing.log", "on node3"))
	if log := c.read("fencing.log"); strings.Contains(log, "on node3, service on: active-node3") {
		c.t.Errorf("node3 was unfenced while the service ran there:\n%s", log)
	}
	c.awaitService(3)
}

// reservationCluster starts three nodes with Debian's fence_scsi and a service on node3.
func reservationCluster(t *testing.T, params string) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	for n := 1; n <= 3; n++ {
		c.installSCSIAgent(n)
	}
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, "primitive disk stonith:fence_scsi params devices="+c.path("shared")+" "+params+
		` pcmk_host_list="node1 node2 node3" meta provides=unfencing`+"\n"+service+preferNode3+
		"\nlocation spare svc 50: node1\nlocation device disk 100: node1")
	c.awaitService(3)
	c.awaitIdle(1)
	return c
}

// checkTakeoverFollowsRevocation checks that no other node takes over the service until
// node3's reservation key has been revoked. As long as node3 has its key, the service must not
// be active on two nodes, and the status must show node3 as unclean.
func (c *cluster) checkTakeoverFollowsRevocation() {
	c.t.Helper()
	c.pause(20 * time.Second)
	c.t.Log(c.try(1, "stonith_admin --history node3"))
	c.t.Log("at the end:", c.keyOwners(), c.activeNodes())
	if len(c.activeNodes()) > 1 && strings.Contains(c.keyOwners(), "node3") {
		c.t.Errorf("the service is active on %v, and the disk has the keys %s", c.activeNodes(), c.keyOwners())
	}
	if status := c.run(1, "crm_mon -1"); strings.Contains(c.keyOwners(), "node3") && !strings.Contains(status, "node3: UNCLEAN") {
		c.t.Errorf("node3 still has its key, but is not shown as unclean:\n%s", status)
	}
}

func (c *cluster) cutOffNode4() {
	c.t.Helper()
	c.run(1, "stonith_admin --fence node4")
	c.awaitCreation("active-node1")
	c.awaitIdle(1)
	c.clearSwitchAndAgentLogs()
}

func (c *cluster) clearSwitchAndAgentLogs() {
	c.write("ports.log", 0o644, "")
	c.write("actions.log", 0o644, "")
}

func (c *cluster) restartThreeStacks() {
	c.t.Helper()
	c.stop(3, 2, 1)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.awaitIdle(1)
}

// portAgent simulates a fabric switch or a shared disk. The file UNIT-NODE exists while NODE has access. The
// action "on" first waits while the file hold-UNIT-RUNNER exists, where RUNNER is the node that runs the agent. It
// then sleeps for the number of seconds in the file slow-UNIT-RUNNER.
const portAgent = `#!/bin/sh
cd @DIR@
eval "$(grep -E '^(action|nodename|unit)=')"
self=${QUORATE_ROOT##*/}
case $action in
metadata) echo '<resource-agent name="fence_port"><parameters><parameter name="unit"/></parameters><actions>
<action name="on" automatic="1" @ON@/><action name="off"/><action name="status"/><action name="monitor"/>
</actions></resource-agent>'; exit ;;
status) [ -e "$unit-$nodename" ] || exit 2; exit 0 ;;
on)
	echo "$unit on $nodename by $self" >>calls.log
	while [ -e "hold-$unit-$self" ]; do sleep 0.1; done
	if [ -e "slow-$unit-$self" ]; then sleep "$(cat "slow-$unit-$self")"; fi
	touch "$unit-$nodename" ;;
off) rm -f "$unit-$nodename" ;;
*) exit 0 ;;
esac
echo "$(date +%T) $unit $action $nodename by $self, service on:" active-* >>ports.log
`

// portCluster starts three nodes with the given devices, and runs a service on node3. The service is slow to stop.
func portCluster(t *testing.T, onAttributes, devices string) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_port", 0o755, strings.NewReplacer("@DIR@", c.Dir, "@ON@", onAttributes).Replace(portAgent))
	}
	c.start(1)
	c.awaitOnline(1)
	c.start(2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, devices+"\n"+service+" op stop timeout=120s"+preferNode3+"\nlocation spare svc 50: node1")
	c.awaitService(3)
	c.awaitIdle(1)
	c.write("slow-stop", 0o644, "90")
	c.write("calls.log", 0o644, "")
	c.write("ports.log", 0o644, "")
	return c
}

// persistProgram simulates sg_persist. As on a real disk, each node has one reservation key, and several nodes can
// have the same key.
const persistProgram = `#!/bin/sh
mkdir -p @DIR@/disks/shared && cd @DIR@/disks/shared || exit 1
while [ $# -gt 0 ]; do
	case $1 in
	-K) own=$2 ;;
	-S) key=$2 ;;
	-[kIRAr]) verb=$1 ;;
	esac
	shift
done
[ -z "$own" ] || [ "$(cat @NODE@)" = "$own" ] || exit 1
case $verb in
-k) cat node* 2>/dev/null | sed 's/^/  0x/' ;;
-r) [ ! -e holder ] || echo "  Key=0x$(cat holder)" ;;
-I) echo "$key" >@NODE@ ;;
-R) ln -s @NODE@ holder ;;
-A) rm $(grep -lx "$key" node*) && { [ -e holder ] || ln -sf @NODE@ holder; } ;;
esac
`

// installSCSIAgent installs a copy of Debian's fence_scsi that uses a simulated disk and the node's own directories.
func (c *cluster) installSCSIAgent(node int) {
	c.t.Helper()
	root := c.path(name(node))
	c.write("shared", 0o644, "")
	c.write(name(node)+"/persist", 0o755,
		strings.NewReplacer("@DIR@", c.Dir, "@NODE@", name(node)).Replace(persistProgram))
	c.write(name(node)+"/cmapctl", 0o755, fmt.Sprintf("#!/bin/sh\nQUORATE_ROOT=%s exec %s/quorate corosync-cmapctl \"$@\"\n", root, c.Bin))
	c.write(name(node)+"/usr/sbin/fence_scsi", 0o755, strings.NewReplacer(
		"/var/run/cluster", root+"/run/cluster/scsi", "S_ISBLK", "S_ISREG", "/usr/bin/sg_turs", "/bin/true",
		"/usr/bin/sg_persist", root+"/persist", "/usr/sbin/corosync-cmapctl", root+"/cmapctl",
	).Replace(c.debianFenceAgent("fence_scsi")))
}

// keyOwners returns the nodes that may write to the simulated disk.
func (c *cluster) keyOwners() (owners string) {
	keys, _ := filepath.Glob(c.path("disks/shared/node*")) // The pattern is valid.
	for _, key := range keys {
		owners += filepath.Base(key) + "=" + strings.TrimSpace(c.read("disks/shared/"+filepath.Base(key))) + " "
	}
	return owners
}

// cutOffCluster starts three nodes with storage fencing and a service on node3. It calls the function "lose",
// which must make the cluster lose node3. It then waits until node3 has been cut off from the disks and the
// service has been recovered on node1. The old copy of the service is still active on node3.
func cutOffCluster(t *testing.T, lose func(*cluster)) *cluster {
	t.Helper()
	c := newCluster(t, 3, "token: 3000")
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_disk", 0o755, strings.ReplaceAll(diskAgent, "@DIR@", c.Dir))
	}
	c.write("ocf/test/service", 0o755, strings.Replace(c.read("ocf/test/service"), "<parameters/>",
		`<parameters><parameter name="mark"><content type="string"/></parameter></parameters>`, 1))
	c.start(1)
	c.awaitOnline(1)
	c.start(2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, `primitive disk stonith:fence_disk params pcmk_host_list="node1 node2 node3" meta provides=unfencing
`+service+preferNode3+"\nlocation spare svc 50: node1")
	c.awaitService(3)
	c.awaitIdle(1)
	lose(c)
	c.awaitText("fencing.log", "off node3")
	c.awaitCreation("active-node1")
	c.awaitIdle(1)
	c.write("fencing.log", 0o644, "")
	c.write("actions.log", 0o644, "")
	return c
}

// checkOldCopyStaysCutOff fails if node3 is unfenced while its old copy of the service is active.
func (c *cluster) checkOldCopyStaysCutOff() {
	c.t.Helper()
	c.pause(15 * time.Second)
	c.t.Logf("the device did:\n%sthe agent did:\n%s", c.read("fencing.log"), c.read("actions.log"))
	c.t.Log(c.try(1, "crm_mon -1"))
	for line := range strings.Lines(c.read("fencing.log")) {
		if strings.HasPrefix(line, "on node3") && strings.Contains(line, "active-node3") {
			c.t.Errorf("the old copy has regained its disks: %s", line)
		}
	}
}

func killStackOfNode3(c *cluster) {
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.signalProcesses(3, "", syscall.SIGKILL)
}

// diskAgent imitates fence_scsi: the file key-NODE is the node's registration on the shared disk.
const diskAgent = `#!/bin/sh
cd @DIR@
in=$(cat)
node=$(echo "$in" | sed -n 's/^nodename=//p')
case $in in
*action=on*) touch key-$node; echo "on $node by ${QUORATE_ROOT##*/}, service on:" active-* >>fencing.log ;;
*action=off*) rm -f key-$node; echo "off $node" >>fencing.log ;;
*action=metadata*) echo '<resource-agent name="fence_disk"><parameters/><actions>
<action name="on" on_target="1" automatic="1"/><action name="off"/><action name="monitor"/></actions></resource-agent>' ;;
esac
`

// positionalCluster starts four nodes that use fence_scsi with positional keys, which means that each node's key
// is derived from its position in the nodelist. The service runs on node3, and the given node holds the SCSI
// reservation.
func positionalCluster(t *testing.T, holder int) *cluster {
	t.Helper()
	c := newCluster(t, 4)
	for n := 1; n <= 4; n++ {
		c.installSCSIAgent(n)
	}
	c.start(1, 2, 3, 4)
	c.awaitOnline(1, 2, 3, 4)
	c.loadConfig(1, "primitive disk stonith:fence_scsi params devices="+c.path("shared")+
		` pcmk_host_list="node1 node2 node3 node4" meta provides=unfencing`+"\n"+service+preferNode3+
		"\nlocation spare svc 50: node1\nlocation device disk 100: node1")
	c.awaitService(3)
	c.awaitIdle(1)
	// The first node to be unfenced gets the reservation, and that could be any node. Assign
	// the reservation to the node that the caller has chosen.
	c.check(os.Remove(c.path("disks/shared/holder")))
	c.check(os.Symlink(name(holder), c.path("disks/shared/holder")))
	return c
}

// removeSecondNode stops node2 and removes it from the nodelist, which moves node3 and node4 up by one position.
func (c *cluster) removeSecondNode() {
	c.t.Helper()
	c.stop(2)
	for _, n := range []int{1, 3, 4} {
		conf := name(n) + "/etc/corosync/corosync.conf"
		c.write(conf, 0o644, strings.Replace(c.read(conf), "node {\nname: node2\nnodeid: 2\nring0_addr: 127.0.0.12\n}\n", "", 1))
	}
	c.run(1, "corosync-cfgtool -R")
	c.run(1, "crm_node --force -R node2")
	c.pause(15 * time.Second)
}

// twoDiskCluster starts three nodes on which fence_scsi can use two disks, "shared" and "other". The service runs
// on node3. In the given configuration, @DIR@ stands for the directory that contains the disks.
func twoDiskCluster(t *testing.T, config string) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	c.write("other", 0o644, "")
	for n := 1; n <= 3; n++ {
		c.installSCSIAgent(n)
		file := name(n) + "/persist"
		c.write(file, 0o755, strings.NewReplacer("mkdir", "for disk; do :; done\nmkdir", "disks/shared", "disks/${disk##*/}").Replace(c.read(file)))
	}
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, strings.ReplaceAll(config, "@DIR@", c.Dir)+"\n"+service+preferNode3+"\nlocation spare svc 50: node1")
	c.awaitService(3)
	c.awaitIdle(1)
	return c
}

// hashedDevice returns the configuration of a fence_scsi device that is named after its disk.
func hashedDevice(disk string) string {
	return "primitive " + disk + " stonith:fence_scsi params devices=@DIR@/" + disk +
		` key_value=hash pcmk_host_list="node1 node2 node3" meta provides=unfencing` + "\n"
}

// This test checks that the cluster stops a service before it unfences the service's node, even if no fencing was
// recorded. In maintenance mode, the test stops the daemons on node3, removes node3's reservation key from the
// disk, and starts the daemons again. After the maintenance, the service must stop before node3 regains access to
// the disk.
func TestServiceStopsBeforeNodeRegainsDiskAccess(t *testing.T) {
	c := startWithSharedDisk(t, "", "")
	c.loadConfig(2, "property maintenance-mode=true")
	c.awaitIdle(2)
	c.stop(3)
	c.check(os.Remove(c.path("key-node3")))
	c.start(3)
	c.awaitOutput(2, "crm_mon -1", "svc is still active on node3 and must not regain access to the disks")
	if log := c.read("fencing.log"); log != "" {
		t.Errorf("the device acted in maintenance mode:\n%s", log)
	}
	c.loadConfig(2, "property maintenance-mode=false")
	c.checkUnfencedWithoutService()
}

// Node3 has been cut off from the disks, but the service still runs there. The resource is renamed, and node3 returns.
// Node3 must not be unfenced while the old copy is active.
func TestNodeStaysFencedWhileItRunsOldCopyOfRenamedResource(t *testing.T) {
	c := cutOffCluster(t, killStackOfNode3)
	c.run(1, "crm -w resource stop svc")
	c.run(1, "crm configure rename svc renamed")
	c.run(1, "crm -w resource start renamed")
	c.awaitCreation("active-node1")
	c.start(3)
	c.checkOldCopyStaysCutOff()
}

// When a DC unfences a node, it records a digest for each unfencing device. The next DC must accept the digest of a
// disabled device. Otherwise that DC would unfence the nodes again, and all their resources would restart.
func TestDisabledUnfencingDeviceCausesNoRestarts(t *testing.T) {
	const device = ` stonith:fence_recorded params pcmk_host_list="node1 node2 node3" meta provides=unfencing`
	c := clusterWithSeparateCIBs(t, "primitive disks"+device+"\nprimitive spare"+device+" target-role=Stopped\n"+service+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)
	c.write("actions.log", 0o644, "")
	c.signal(1, "messagingd,lrmd,pengined,transitiond,crmd", syscall.SIGTERM)
	c.awaitOnline(2, 3)
	c.pause(5 * time.Second)
	c.awaitIdle(2)
	c.wantNoInstanceStopped()
}

// Node4 is cut off while it runs a promoted instance. An administrator deletes the failing connection, restarts the
// cluster, and adds the connection again. The old promoted instance must not regain the disks.
func TestRemoteNodeStaysFencedAfterConnectionIsRecreated(t *testing.T) {
	c := remoteFabricCluster(t, true)
	c.cutOffNode4()
	c.run(1, "crm -w resource stop node4")
	c.run(1, "crm_resource --delete -r node4 -t primitive")
	c.awaitIdle(1)
	c.restartThreeStacks()
	c.awaitCreation("active-node1")
	c.write("slow-demote", 0o644, "4")
	c.loadConfig(1, "primitive node4 ocf:pacemaker:remote params server=127.0.0.14")
	c.checkNode4IsNotUnfencedUnderOldCopy()
}

// Node4 is cut off while it runs a promoted instance, and the cluster is restarted in maintenance mode. An administrator
// then restores a configuration that was saved before the fencing. The old promoted instance must not regain the disks.
func TestRemoteNodeStaysFencedAfterBackupIsRestored(t *testing.T) {
	c := remoteFabricCluster(t, true)
	c.write("backup.xml", 0o644, c.run(1, "cibadmin -Q -o configuration"))
	c.cutOffNode4()
	c.loadConfig(1, "property maintenance-mode=true")
	c.awaitIdle(1)
	c.restartThreeStacks()
	c.run(1, "cibadmin --replace -o configuration --xml-file "+c.path("backup.xml"))
	c.loadConfig(1, "property maintenance-mode=false")
	c.checkNode4IsNotUnfencedUnderOldCopy()
}

func TestFencingLevelRevokesAccessToEveryDisk(t *testing.T) {
	c := twoDiskCluster(t, hashedDevice("other")+hashedDevice("shared")+"fencing_topology other,shared")
	c.run(1, "crm_verify -LV")
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.awaitText("actions.log", "start node1")
	c.checkTakeoverFollowsRevocation()
}

// Setting key_value=hash changes the reservation key of every node. If node3 kept its old key, fence_scsi would look only
// for the new key, and would report success because that key is not registered. The service is unmanaged during the
// change, so the cluster cannot stop it in order to register the new key.
func TestFencingIsSafeAfterReservationKeyChange(t *testing.T) {
	c := reservationCluster(t, "")
	c.run(1, "crm resource unmanage svc")
	c.run(1, "crm resource param disk set key_value hash")
	c.pause(5 * time.Second)
	c.awaitIdle(1)
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.awaitOnline(1, 2)
	c.run(1, "crm resource manage svc")
	c.checkTakeoverFollowsRevocation()
}

// This test checks that fencing stays safe after an attempt to rename the cluster with a reload of corosync.conf.
// The fence agent derives the reservation keys partly from the cluster name, so the reload must not change the
// name that the agent reads.
func TestFencingIsSafeAfterReloadWithNewClusterName(t *testing.T) {
	c := reservationCluster(t, "key_value=hash")
	for n := 1; n <= 3; n++ {
		conf := name(n) + "/etc/corosync/corosync.conf"
		c.write(conf, 0o644, strings.Replace(c.read(conf), "cluster_name: bare", "cluster_name: other", 1))
	}
	t.Log(c.try(1, "corosync-cfgtool -R"))
	c.pause(3 * time.Second)
	t.Log(c.run(1, "corosync-cmapctl totem.cluster_name"))
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.checkTakeoverFollowsRevocation()
}

// This test checks that a node does not revoke the wrong reservation key while its CIB daemon is still synchronizing. An
// administrator has changed how fence_scsi derives the keys. Without a current CIB, the node must not assume that the
// target's key is unchanged.
func TestNodeWithoutCurrentCIBDoesNotRevokeWrongSCSIKey(t *testing.T) {
	c := reservationCluster(t, "pcmk_delay_base=4s")
	c.signalProcesses(1, "crmd", syscall.SIGKILL) // Node1 runs the device, and must not be the DC.
	c.pause(5 * time.Second)
	c.awaitIdle(1)
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.awaitText("node1.log", "delay=4s")
	c.run(1, "crm resource param disk set key_value hash")
	c.awaitText("node1.log", "reservation key has changed")
	c.pause(5 * time.Second) // Wait for the DC's retries of the fencing, which come after 1, 3 and 7 s.
	c.signalProcesses(2, "cibd", syscall.SIGSTOP)
	c.signalProcesses(1, "cibd", syscall.SIGKILL)
	c.signalProcesses(1, "crmd", syscall.SIGKILL)
	c.pause(8 * time.Second)
	c.signalProcesses(2, "cibd", syscall.SIGCONT)
	c.checkTakeoverFollowsRevocation()
}

// The removal of node2 from the nodelist changes the positional keys of node3 and node4. The status must advise setting
// key_value=hash, and node3 can be fenced again once the administrator has done so.
func TestStatusRecommendsHashedKeysAfterNodeRemoval(t *testing.T) {
	c := positionalCluster(t, 2)
	c.run(1, "crm_attribute -n fencing-check-interval -v 10s")
	before := strings.Fields(c.keyOwners())
	c.removeSecondNode()
	c.awaitOutput(1, "crm_mon -1", "set key_value=hash")
	c.run(1, "crm -w resource param disk set key_value hash")
	if owners := c.keyOwners(); strings.Contains(owners, before[2]) || strings.Contains(owners, before[3]) {
		t.Errorf("a node still has its former key: %s", owners)
	}
	c.write("actions.log", 0o644, "")
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.awaitText("actions.log", "start node1")
	if owners := c.keyOwners(); strings.Contains(owners, "node3") {
		t.Errorf("the service was recovered, but the disk has the keys %s", owners)
	}
}

// The positional key of node3 changes when node2 is removed. Node3 then loses power, and an administrator confirms the
// fencing, as the status advises. The confirmation leaves the former key on the disk. When node3 returns and fails
// again, the cluster must not take its service over while that key is registered.
func TestFormerReservationKeyIsRevokedAfterManualConfirmation(t *testing.T) {
	c := positionalCluster(t, 2)
	c.removeSecondNode()
	c.powerOff(3)
	c.awaitOutput(1, "crm_mon -1", "stonith_admin --confirm node3")
	c.run(1, "stonith_admin --confirm node3")
	c.awaitService(1)
	c.start(3)
	c.awaitService(3)
	c.awaitIdle(1)
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.checkTakeoverFollowsRevocation()
}
