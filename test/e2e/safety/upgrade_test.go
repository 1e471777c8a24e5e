// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// The tests in this file share a cluster between the latest release and this build. Their names begin with TestUpgrade,
// which selects them for the release tier.

// startFrom starts nodes with the programs in the directory bin.
func (c *cluster) startFrom(bin string, nodes ...int) {
	defer func(usual string) { c.Bin = usual }(c.Bin)
	c.Bin = bin
	c.start(nodes...)
}

// startDaemonsFrom starts some daemons of a node with the programs in the directory bin.
func (c *cluster) startDaemonsFrom(bin string, node int, daemons string) {
	defer func(usual string) { c.Bin = usual }(c.Bin)
	c.Bin = bin
	c.startDaemons(node, daemons)
}

// startRemoteFrom starts the daemon of the remote node node4 from the directory bin.
func (c *cluster) startRemoteFrom(bin string) {
	c.running[supervisor{4, allDaemons}] = c.spawn(4, filepath.Join(bin, "remoted"), "-root", c.path("node4"), "-address", "127.0.0.14")
}

// startInOrder starts node1, node2 and so on, each from its directory of programs. The first node becomes the DC.
func (c *cluster) startInOrder(bins ...string) {
	var nodes []int
	for i, bin := range bins {
		c.startFrom(bin, i+1)
		nodes = append(nodes, i+1)
		if i == 0 {
			c.awaitFirstDC()
		}
	}
	c.awaitOnline(nodes...)
}

// awaitUpgradeNotice waits until the status on a node asks for the upgrade of exactly the given nodes.
func (c *cluster) awaitUpgradeNotice(node int, older string) {
	c.t.Helper()
	c.awaitOutput(node, "crm status", "upgrade "+older+", and then end maintenance mode")
}

// upgradeNodeByNode replaces the stacks of the first nodes, and waits after each as the upgrade guide says.
func (c *cluster) upgradeNodeByNode(bin string, size int) {
	c.t.Helper()
	var nodes []int
	var older []string
	for n := 1; n <= size; n++ {
		nodes, older = append(nodes, n), append(older, name(n))
	}
	for _, n := range nodes {
		c.stop(n)
		c.startFrom(bin, n)
		if n < size {
			c.awaitUpgradeNotice(n, strings.Join(older[n:], " and "))
		}
	}
	c.awaitUpgradeEnd(nodes...)
}

// awaitUpgradeEnd waits until the given nodes have a DC again, are online, and have finished their probes.
func (c *cluster) awaitUpgradeEnd(nodes ...int) {
	c.t.Helper()
	lab.Until(c.t, limit, "the status no longer asks for an upgrade", func() error {
		out, err := c.try(nodes[0], "crm status")
		if err == nil && strings.Contains(out, "new release") {
			return errors.New(out)
		}
		return err
	})
	c.awaitOnline(nodes...)
	c.awaitIdle(nodes[0])
}

// checkUndisturbed fails the test if a node was fenced, or witness.log has grown from the given text.
func (c *cluster) checkUndisturbed(before string) {
	c.t.Helper()
	if got := strings.TrimPrefix(c.read("witness.log"), before); got != "" || c.fencings() > 0 {
		c.t.Fatalf("%d fencings and the actions %q, want none", c.fencings(), got)
	}
}

// witnessAgent logs every action that changes a resource. It logs "twice" if it starts a second copy of a primitive,
// or promotes a second instance.
const witnessAgent = `#!/bin/sh
cd @DIR@
id=$OCF_RESOURCE_INSTANCE node=${QUORATE_ROOT##*/}
file=state-$id-$node
case $1 in monitor | meta-data | notify) ;; *) echo "$1 $id $node" >>witness.log ;; esac
case $1 in
meta-data) echo '<resource-agent name="witness"><version>1.1</version><parameters>` + restartParameter + `
<parameter name="size" reloadable="1"><content type="string"/></parameter>
<parameter name="passwd" private="1"><content type="string"/></parameter></parameters>
<actions><action name="promote"/><action name="demote"/><action name="reload-agent"/></actions></resource-agent>' ;;
start) echo 0 >"$file"
	[ -n "$OCF_RESKEY_CRM_meta_clone_max" ] || [ "$(cat state-$id-* | wc -l)" = 1 ] || echo twice >>witness.log ;;
demote) echo 0 >"$file" ;;
promote) echo 8 >"$file"; [ "$(cat state-$id-* | grep -c 8)" = 1 ] || echo twice >>witness.log ;;
stop) rm -f "$file" ;;
migrate_to) mv "$file" "state-$id-$OCF_RESKEY_CRM_meta_migrate_target" ;;
monitor | migrate_from) exit "$(cat "$file" 2>/dev/null || echo 7)" ;;
esac
`

// variedCluster starts three cluster nodes and the remote node node4, with resources of many kinds.
func variedCluster(t *testing.T, bin string) *cluster {
	c := newCluster(t, 3)
	key := string(lab.NewKey())
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	c.write("ocf/test/witness", 0o755, strings.ReplaceAll(witnessAgent, "@DIR@", c.Dir))
	c.startFrom(bin, 1)
	c.awaitFirstDC()
	c.startFrom(bin, 2, 3)
	c.startRemoteFrom(bin)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+"primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=30s timeout=10s")
	c.awaitOutput(1, "crm_mon -1", "RemoteOnline")
	for n := 1; n <= 4; n++ {
		c.run(1, "crm_attribute -n master-db -v 10 -l forever -N "+name(n))
	}
	const agent = " ocf:test:witness params size=1 path=/a passwd=b op monitor interval=3s"
	c.loadConfig(1, "rsc_defaults resource-stickiness=1000\nprimitive db"+agent+" op monitor interval=2s role=Promoted"+
		"\nclone dbs db meta promotable=true notify=true\nprimitive vm"+agent+" meta allow-migrate=true"+
		"\nprimitive far"+agent+"\nprimitive a"+agent+"\nprimitive b"+agent+"\nprimitive u"+agent+`
clone us u meta globally-unique=true clone-max=2
group g a b
order far-first Mandatory: far g
location far-home far 100: node4
location g-home g 100: node3
location vm-home vm 100: node1
location vm-away vm -inf: node4`)
	c.awaitIdle(1)
	return c
}

// This test follows the procedures of the upgrade guide. No resource may be affected, and failures must be recovered afterward.
func TestUpgradeInMaintenanceDisturbsNothing(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	t.Parallel()
	for title, tc := range map[string]struct {
		from, to string
		replace  func(c *cluster)
	}{
		"node by node": {old, present, func(c *cluster) { c.upgradeNodeByNode(present, 3) }},
		"going back": {present, old, func(c *cluster) {
			for n := 1; n <= 3; n++ {
				c.stop(n)
				c.startFrom(old, n)
				c.awaitOutput(n, "crmadmin -S "+name(n), "S_")
			}
			c.awaitUpgradeEnd(1, 2, 3)
		}},
		"on the old ring, as with DLM": {old, present, func(c *cluster) {
			for n := 1; n <= 3; n++ { // This only gives the messaging daemon its own supervisor.
				c.stop(n)
				c.startDaemonsFrom(old, n, "messagingd")
				c.startDaemonsFrom(old, n, pacemakerDaemons)
				c.awaitUpgradeEnd(1, 2, 3)
			}
			for n, older := range []string{"node2 and node3", "node3", ""} {
				c.signal(n+1, pacemakerDaemons, syscall.SIGTERM)
				c.startDaemonsFrom(present, n+1, pacemakerDaemons)
				if older != "" {
					c.awaitUpgradeNotice(n+1, older)
				}
			}
			c.awaitUpgradeEnd(1, 2, 3)
		}},
	} {
		t.Run(title, func(t *testing.T) {
			c := variedCluster(t, tc.from)
			defer c.logStatusAtEnd(1)
			c.run(1, "crm_attribute -n maintenance-mode -v true")
			c.awaitIdle(1)
			before := c.read("witness.log")
			c.stop(4)
			c.startRemoteFrom(tc.to)
			tc.replace(c)
			c.run(1, "crm_attribute -n maintenance-mode -D")
			c.awaitOutput(1, "crm_mon -1", "RemoteOnline")
			c.awaitIdle(1)
			c.pause(2 * time.Second)
			c.checkUndisturbed(before)
			for _, id := range []string{"far", "vm", "b"} {
				file := c.matching("state-" + id + "-*")[0]
				c.check(os.Remove(file))
				lab.Until(t, 20*time.Second, id+" is recovered", c.fileContains(filepath.Base(file), "0"))
				c.awaitIdle(1)
			}
		})
	}
}

// shortWaits makes a DC of either release fence an absent or silent node within a few seconds.
const shortWaits = "property dc-deadtime=2s join-integration-timeout=2s\n"

// An administrator upgrades node by node without maintenance mode, and ignores the message.
func TestUpgradeWithoutMaintenanceFencesNobody(t *testing.T) {
	old := releasePrograms(t)
	c := newCluster(t, 3, "token: 3000")
	defer c.logStatusAtEnd(1)
	c.startInOrder(old, old, old)
	c.loadConfig(1, shortWaits+fenceDevice+service+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)
	checkWait := func(period time.Duration, active ...string) {
		t.Helper()
		lab.For(t, period, "the cluster waits", func() error {
			if got := c.activeNodes(); !slices.Equal(got, active) || c.fencings() > 0 {
				return fmt.Errorf("the service runs on %v, with %d fencings", got, c.fencings())
			}
			return nil
		})
	}

	c.stop(1)
	c.start(1)
	c.awaitOutput(1, "crm status", "set maintenance-mode=true, upgrade node2 and node3")
	c.awaitText("node1.log", "set maintenance-mode=true")
	c.awaitText("node3.log", "set maintenance-mode=true")
	checkWait(30*time.Second, "node3") // This outlasts an old DC's deadline for a join.

	// The older nodes take over again if the upgraded node is stopped.
	c.stop(1)
	c.check(os.Remove(c.path("active-node3")))
	c.awaitOnline(2, 3)
	c.run(2, "crm_resource --refresh")
	c.awaitService(3)
	c.awaitIdle(2)

	// The upgraded nodes become the majority, and the last older node then stays away for a long time.
	c.start(1)
	c.awaitUpgradeNotice(1, "node2 and node3")
	c.stop(2)
	c.start(2)
	c.awaitUpgradeNotice(2, "node3")
	checkWait(6*time.Second, "node3")
	c.stop(3)
	c.stop(1) // Its next controller learns about node3 from node2.
	c.start(1)
	c.awaitOutput(1, "crm status", "stonith_admin --confirm node3")
	checkWait(15 * time.Second)

	c.start(3)
	c.awaitUpgradeEnd(1, 2, 3)
	c.awaitService(3)
	checkWait(2*time.Second, "node3")
}

// The administrator leaves a remote node for last, without maintenance mode, and then follows the message.
func TestUpgradeWithoutMaintenanceSparesRemoteNode(t *testing.T) {
	c := variedCluster(t, releasePrograms(t))
	defer c.logStatusAtEnd(1)
	c.loadConfig(1, shortWaits)
	for i, older := range []string{" and node2 and node3", " and node3", ""} {
		c.stop(i + 1)
		c.start(i + 1)
		c.awaitUpgradeNotice(i+1, "the remote and guest nodes"+older)
	}
	before := c.read("witness.log")
	c.pause(6 * time.Second)
	c.run(1, "crm_attribute -n maintenance-mode -v true")
	c.awaitUpgradeEnd(1, 2, 3)
	c.stop(4)
	c.startRemoteFrom(c.Bin)
	c.run(1, "crm resource cleanup node4")
	c.awaitIdle(1)
	c.checkUndisturbed(before)
	c.run(1, "crm_attribute -n maintenance-mode -D")
	c.awaitOutput(1, "crm_mon -1", "RemoteOnline")
	c.awaitText("state-b-node3", "0")
	c.awaitIdle(1)
	if log := c.read("witness.log"); c.fencings() > 0 || strings.Contains(log, "twice") {
		t.Errorf("%d fencings, and these actions:\n%s", c.fencings(), log)
	}
}

// The last older node fails during the upgrade.
func TestUpgradeEndsWhenOlderNodeIsConfirmedDown(t *testing.T) {
	old := releasePrograms(t)
	c := newCluster(t, 3, "token: 3000")
	defer c.logStatusAtEnd(1)
	c.startInOrder(old, old, old)
	c.loadConfig(1, shortWaits+fenceDevice+service+preferNode3)
	c.awaitService(3)
	for n, older := range []string{"node2 and node3", "node3"} {
		c.stop(n + 1)
		c.start(n + 1)
		c.awaitUpgradeNotice(n+1, older)
	}
	c.powerOff(3)
	c.awaitOutput(1, "crm status", "stonith_admin --confirm node3")
	c.run(1, "stonith_admin --confirm node3")
	c.awaitService(1, 2)
	c.awaitUpgradeEnd(1, 2)
	if c.fencings() > 0 {
		t.Error("a node was fenced")
	}
}

// A node comes back with the older release. It is the preferred node of the service, and has been its own DC.
func TestUpgradedClusterAndOlderNodeLeaveEachOtherAlone(t *testing.T) {
	old := releasePrograms(t)
	c := newCluster(t, 3, "token: 3000")
	defer c.logStatusAtEnd(1)
	c.startInOrder(c.Bin, c.Bin, c.Bin)
	c.loadConfig(1, shortWaits+fenceDevice+service+preferNode3+"\nlocation second svc 50: node1")
	c.awaitService(3)
	c.stop(3)
	c.awaitService(1)
	c.awaitIdle(1)

	c.powerOff(3)
	c.cutOffFromPeers(3)
	c.startFrom(old, 3)
	c.awaitOutput(3, "crm_mon -1", "Current DC: node3")
	c.heal()
	c.awaitUpgradeNotice(1, "node3")
	c.awaitText("node3.log", "upgrade node3")
	lab.For(t, 30*time.Second, "the service stays on node1", c.runsOn(1))

	c.stop(3)
	c.awaitUpgradeEnd(1, 2)
	c.run(1, "crm_standby -N node1 -v on")
	c.awaitService(2)
	if c.fencings() > 0 {
		t.Error("a node was fenced")
	}
}

// This test checks that a configuration change survives an upgrade of the stopped cluster. Node3 is down when the change
// is made. Node1 and node2 then stop, all nodes are upgraded, and node3 starts first. No administrator writes to the
// outdated CIB of node3, so that CIB must not win the merge.
func TestUpgradeOfStoppedClusterKeepsWriteIfOutdatedNodeStartsFirst(t *testing.T) {
	old := releasePrograms(t)
	c := newCluster(t, 3, "token: 3000")
	c.startFrom(old, 1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice)
	c.awaitIdle(1)
	c.stop(3)
	c.loadConfig(1, service)
	c.awaitIdle(1)
	c.stop(2, 1)

	c.start(3)
	c.awaitOutput(3, "crm_mon -1", "Current DC: node3")
	c.pause(25 * time.Second) // Let node3 run alone for longer than dc-deadtime.
	c.start(1)
	c.awaitOnline(1, 3)
	c.start(2)
	c.awaitOnline(1, 2, 3)
	if !strings.Contains(c.run(1, "cibadmin -Q -o resources"), `id="svc"`) {
		t.Errorf("the acknowledged write is lost:\n%s%s", c.run(3, "cib log"), c.run(1, "crm_mon -1"))
	}
}

// This test switches the whole cluster between the two releases, each time after a power loss.
func TestUpgradeAfterPowerLossKeepsWrites(t *testing.T) {
	old := releasePrograms(t)
	c := newCluster(t, 3)
	for i, bin := range []string{old, c.Bin, old, c.Bin} {
		c.startFrom(bin, 1, 2, 3)
		c.awaitOnline(1, 2, 3)
		for j := range i {
			c.run(1, "crm_attribute -G -n written"+name(j))
		}
		c.run(2, "crm_attribute -v 1 -n written"+name(i))
		c.powerOff(1, 2, 3)
	}
}

// randomPairs returns about the given number of kilobytes of name-value pairs. The values are random, so a chunk that
// is lost or out of order changes the result.
func randomPairs(prefix string, kilobytes int) string {
	var pairs strings.Builder
	for i := range kilobytes {
		fmt.Fprintf(&pairs, `<nvpair id="%s-%d" name="%[1]s%[2]d" value="`, prefix, i)
		for range 35 {
			pairs.WriteString(rand.Text())
		}
		pairs.WriteString(`é&amp;&#10;"/>`)
	}
	return pairs.String()
}

// addLargeSets adds 1.2 MB to the configuration and another 1.2 MB to the status section. Each of these sections
// is then so large that every release transfers it in several chunks.
func (c *cluster) addLargeSets(node int, id string) {
	c.t.Helper()
	c.write("large.xml", 0o644, fmt.Sprintf(`<node id="%d"><instance_attributes id="%s">%s</instance_attributes></node>`,
		node, id, randomPairs(id, 1200)))
	c.run(node, "cibadmin --modify --scope nodes --xml-file "+c.path("large.xml"))
	c.write("large.xml", 0o644, fmt.Sprintf(`<status><tickets><ticket_state id="%s">%s</ticket_state></tickets></status>`,
		id, randomPairs(id+"-status", 1200)))
	c.run(node, "cibadmin --modify --scope status --xml-file "+c.path("large.xml"))
}

// This test checks that two releases can exchange a large CIB in both directions. The two nodes restart in turn in maintenance
// mode, and each receives the CIB from a peer of the other release. Finally, the older release reads the CIB from the disk.
func TestUpgradeTransfersLargeCIB(t *testing.T) {
	old := releasePrograms(t)
	c := newCluster(t, 2, "token: 5000")
	c.startInOrder(old, old)
	c.loadConfig(1, fenceDevice+"property maintenance-mode=true")
	for i, step := range []struct {
		source, receiver int
		bin              string
	}{{1, 2, c.Bin}, {2, 1, old}} {
		c.stop(step.receiver)
		c.addLargeSets(step.source, fmt.Sprint("set", i))
		queries := []string{"cibadmin -Q --xpath //instance_attributes[starts-with(@id,'set')]", "cibadmin -Q --xpath //tickets"}
		want := []string{c.run(step.source, queries[0]), c.run(step.source, queries[1])}
		c.startFrom(step.bin, step.receiver)
		c.awaitUpgradeNotice(step.receiver, "node1")
		for j, query := range queries {
			for n := 1; n <= 2; n++ {
				if got := c.run(n, query); got != want[j] || len(got) < 1<<20 {
					t.Fatalf("%s: %s prints %d bytes that differ from the expected %d", name(n), query, len(got), len(want[j]))
				}
			}
		}
	}
	c.run(2, "crm_attribute -n migration-limit -v 7")
	want := c.run(2, "cibadmin -Q -o nodes")
	c.powerOff(1, 2)
	c.startFrom(old, 2)
	c.awaitOutput(2, "cibadmin -Q -o crm_config", "migration-limit")
	if c.run(2, "cibadmin -Q -o nodes") != want {
		t.Error("the older release reads a different CIB from the disk")
	}
	if c.fencings() > 0 {
		t.Error("a node was fenced")
	}
}

// This test deletes the first monitor of every resource while only node1 has been upgraded. The XPath libraries of the
// two releases may select different elements. The write must either fail, or delete on every node exactly what a query
// on the writing node selects.
func TestUpgradeKeepsDeletionByXPathConsistent(t *testing.T) {
	const path = "//op[@name='monitor'][1]"
	old, present := releasePrograms(t), currentPrograms(t)
	t.Parallel()
	for title, writer := range map[string]int{"write on the upgraded node": 1, "write on an older node": 3} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.startInOrder(old, old, old)
			c.stop(1)
			c.startFrom(present, 1)
			c.awaitUpgradeNotice(1, "node2 and node3")
			if writer == 3 {
				c.Bin = old
			}
			c.loadConfig(writer, fenceDevice+
				"primitive a ocf:test:service params mark=a op monitor interval=10s\n"+
				"primitive b ocf:test:service params mark=b op monitor interval=10s")
			selected := c.run(writer, "cibadmin --query --xpath "+path)
			if _, err := c.try(writer, "cibadmin --delete-all --force --xpath "+path); err != nil {
				t.Log("the deletion was refused: ", err)
				selected = ""
			}
			c.pause(3 * time.Second)
			for node := 1; node <= 3; node++ {
				resources := c.run(node, "cibadmin --query --scope resources")
				for _, id := range []string{"a-monitor-10s", "b-monitor-10s"} {
					if was, is := strings.Contains(selected, id), strings.Contains(resources, id); was == is {
						t.Errorf("%s: selected by an acknowledged deletion: %t, still present on %s: %t", id, was, name(node), is)
					}
				}
			}
		})
	}
}

// buildOlderFakeWatchdog is a build script like buildFakeWatchdog, but builds the release $COMMIT.
const buildOlderFakeWatchdog = `set -e
mkdir $OUT/source && git -C ../../.. archive $COMMIT | tar -x -C $OUT/source && cd $OUT/source
sed -i 's/dog.Feed(timeout)/"a fake watchdog", error(nil)/' cmd/internal/lrmd/guard.go
go build -o $OUT/ ./cmd/{quorate,messagingd,cibd,lrmd,pengined,transitiond,crmd}`

var olderFakeWatchdogPrograms = variantFromScript(buildOlderFakeWatchdog).programs

// This test upgrades both nodes of a cluster with an arbitration server and watchdog fencing in maintenance mode. No
// node may be reset, and no resource may stop. The test then isolates node2 to check that watchdog fencing still works.
func TestUpgradeWithWatchdogsCausesNoReset(t *testing.T) {
	present, old := fakeWatchdogPrograms(t), olderFakeWatchdogPrograms(t)
	c := newClusterWithArbiter(t, 2, releasePrograms(t))
	c.startInOrder(old, old)
	c.loadConfig(1, "property stonith-watchdog-timeout=10s\n"+service+"\nlocation home svc 100: node2\n"+
		"primitive other ocf:test:service params mark=other\nlocation other-home other inf: node1")
	c.awaitService(2)
	c.awaitOutput(1, "corosync-quorumtool -s", "Total votes:      3")
	c.run(1, "crm_attribute -n maintenance-mode -v true")
	c.awaitIdle(1)
	for n := 1; n <= 2; n++ {
		c.stop(n)
		c.checkStoppedUnarmed(n)
		c.pause(6 * time.Second)
		c.startFrom(present, n)
		if n == 1 {
			c.awaitUpgradeNotice(1, "node2")
			c.awaitOutput(1, "corosync-quorumtool -s", "Total votes:      3")
			c.checkNotReset(2, 6*time.Second)
		}
	}
	c.awaitUpgradeEnd(1, 2)
	c.run(1, "crm_attribute -n maintenance-mode -D")
	c.pause(6 * time.Second)
	if strings.Contains(c.read("actions.log"), "stop") || strings.Contains(c.read("node1.log")+c.read("node2.log"), resetMessage) {
		t.Fatalf("a node was reset or a resource was stopped:\n%s", c.read("actions.log"))
	}
	c.dropPackets("ip saddr 127.0.0.12 ip daddr != 127.0.0.12 drop; ip daddr 127.0.0.12 ip saddr != 127.0.0.12")
	c.checkOneSurvivor()
}

// This test does the same with SBD. It then isolates the node of the service, which must get a poison pill.
func TestUpgradeWithSBDCausesNoReset(t *testing.T) {
	present, old := fakeWatchdogPrograms(t), olderFakeWatchdogPrograms(t)
	c := &sbdCluster{newCluster(t, 3), []string{"disk"}} // newSBDCluster waits for a file that the older release does not write.
	c.Bin = old
	c.write("disk", 0o600, strings.Repeat("\x00", 1<<20))
	c.run(1, "sbd -d "+c.path("disk")+" create")
	for n := 1; n <= 3; n++ {
		c.attachDisk(n, "disk")
		c.write(name(n)+"/usr/sbin/fence_quorate_sbd", 0o755, "#!/bin/sh\nexec "+old+"/quorate ocf fence_quorate_sbd \"$@\"\n")
		c.setSlotName(n, name(n))
		c.boot(n)
	}
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fmt.Sprintf("property stonith-timeout=%v\nprimitive sbd stonith:fence_quorate_sbd\n", shortFencingTimeout)+
		service+preferNode3)
	c.awaitService(3)
	for n := 1; n <= 3; n++ {
		c.awaitOutput(1, "crm_attribute -G -q -n self-fence-sbd -N "+name(n), "true")
	}
	defer c.logStatusAtEnd(1)
	c.run(1, "crm_attribute -n maintenance-mode -v true")
	c.awaitIdle(1)
	c.Bin = present
	for i, older := range []string{"node2 and node3", "node3", ""} {
		c.stopPacemaker(i + 1)
		c.signal(i+1, "messagingd", syscall.SIGTERM)
		c.checkStoppedUnarmed(i + 1)
		c.boot(i + 1)
		if older != "" {
			c.awaitUpgradeNotice(i+1, older)
		}
	}
	c.awaitUpgradeEnd(1, 2, 3)
	c.run(1, "crm_attribute -n maintenance-mode -D")
	c.awaitIdle(1)
	c.checkNoFencingOrStop(6 * time.Second)
	c.check(errors.Join(c.resetOf(1), c.resetOf(2), c.resetOf(3)))
	c.cutOffFromPeers(3)
	c.awaitReset(3)
	c.awaitService(1, 2)
}
