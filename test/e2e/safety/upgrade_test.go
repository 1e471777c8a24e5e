// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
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
	c.running[supervisor{4, allDaemons}] = c.spawn(4, filepath.Join(bin, "remoted"), "-root", c.path("node4"), "-address", "127.0.0.14")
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

// This test upgrades or downgrades the nodes one at a time. It checks that resources stop only on the node that is
// being replaced, and that failures are still recovered afterward. In maintenance mode, no resource may be affected.
func TestUpgradeAffectsOnlyTheRestartedNode(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	t.Parallel()
	for title, tc := range map[string]struct {
		from, to      string
		inMaintenance bool
	}{
		"upgrade":                {old, present, false},
		"upgrade in maintenance": {old, present, true},
		"downgrade":              {present, old, false},
	} {
		t.Run(title, func(t *testing.T) {
			c := variedCluster(t, tc.from)
			c.run(1, fmt.Sprint("crm_attribute -n maintenance-mode -v ", tc.inMaintenance))
			for n := 1; n <= 3; n++ {
				before, other := c.read("witness.log"), n%3+1
				c.awaitIdle(other)
				c.stop(n)
				c.startFrom(tc.to, n)
				c.awaitOnline(n, other, other%3+1)
				c.awaitIdle(n)
				if n == 3 {
					c.run(other, "crm_attribute -n maintenance-mode -v false")
					c.awaitIdle(n)
				}
				c.pause(2 * time.Second)
				for line := range strings.Lines(strings.TrimPrefix(c.read("witness.log"), before)) {
					stopsOther := strings.HasPrefix(line, "stop") && !strings.Contains(line, name(n))
					if tc.inMaintenance || line == "twice\n" || stopsOther {
						t.Errorf("unexpected action while %s was replaced: %s", name(n), line)
					}
				}
				if c.fencings() > 0 {
					t.Fatal("a node was fenced")
				}
			}
			for _, id := range []string{"far", "vm", "b"} {
				file := c.matching("state-" + id + "-*")[0]
				c.check(os.Remove(file))
				lab.Until(t, 20*time.Second, id+" is recovered", c.fileContains(filepath.Base(file), "0"))
				c.awaitIdle(1)
			}
		})
	}
}

// This test checks that a node works if one of its daemons runs this build while the others run the latest
// release. That happens if a daemon dies after a package upgrade, because the upgrade itself does not restart any
// daemon.
func TestUpgradeOfOneDaemonDisturbsNothing(t *testing.T) {
	t.Parallel()
	old := releasePrograms(t)
	for daemon := range strings.SplitSeq(allDaemons, ",") {
		t.Run(daemon, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.write("ocf/test/witness", 0o755, strings.ReplaceAll(witnessAgent, "@DIR@", c.Dir))
			c.startDaemonsFrom(old, 1, strings.Trim(strings.Replace(allDaemons+",", daemon+",", "", 1), ","))
			c.startDaemonsFrom(old, 1, daemon)
			c.awaitFirstDC()
			c.startFrom(old, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.run(1, "crm_attribute -n master-db -v 100 -l forever -N node1")
			c.run(1, "crm_attribute -n master-db -v 10 -l forever -N node2")
			const agent = " ocf:test:witness params size=1 path=/a op monitor interval=3s"
			c.loadConfig(1, fenceDevice+service+preferNode3+"\nprimitive db"+agent+" op monitor interval=2s role=Promoted"+
				"\nclone dbs db meta promotable=true notify=true\nprimitive vm"+agent+" meta allow-migrate=true"+
				"\nprimitive u"+agent+"\nclone us u meta globally-unique=true\nlocation vm-home vm 100: node1")
			c.awaitIdle(1)
			defer func() { t.Logf("%q\n%s", c.read("witness.log"), c.run(2, "crm_mon -1")) }()
			before := c.read("witness.log")
			c.signal(1, daemon, syscall.SIGKILL)
			c.startDaemons(1, daemon)
			c.pause(8 * time.Second)
			if got := strings.TrimPrefix(c.read("witness.log"), before); got != "" || c.fencings() > 0 {
				t.Errorf("%d fencings and the actions %q, want none", c.fencings(), got)
			}
			c.check(os.Remove(c.path("state-vm-node1")))
			lab.Until(t, 20*time.Second, "vm is recovered", c.fileContains("state-vm-node1", "0"))
			c.powerOff(3)
			files, _ := filepath.Glob(c.path("state-*-node3")) // The pattern is valid.
			for _, file := range files {
				c.check(os.Remove(file))
			}
			lab.Until(t, 30*time.Second, "svc is recovered", c.runsOn(1, 2))
			c.run(1, "crm_standby -N node1 -v on")
			lab.Until(t, 20*time.Second, "db is promoted", c.fileContains("state-db-node2", "8"))
			c.awaitIdle(1)
			if left := c.matching("state-*-node1"); len(left) > 0 || c.fencings() != 1 || strings.Contains(c.read("witness.log"), "twice") {
				t.Errorf("%d fencings, and node1 still runs %v", c.fencings(), left)
			}
		})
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

// This test checks a rolling upgrade and a rolling downgrade of two nodes and their arbitration server. The service
// depends on a ticket, and must stop only on the node that is being replaced. The other node accepts a CIB write during
// the replacement, and that write must survive.
func TestUpgradeAndDowngradeWithArbiter(t *testing.T) {
	t.Parallel()
	old, present := releasePrograms(t), currentPrograms(t)
	for title, bins := range map[string][2]string{"upgrade": {old, present}, "downgrade": {present, old}} {
		t.Run(title, func(t *testing.T) {
			c := newClusterWithArbiter(t, 2, bins[0])
			c.startInOrder(bins[0], bins[0])
			c.loadConfig(1, fenceDevice+service+" op monitor interval=1s meta resource-stickiness=100\nrsc_ticket site-svc site: svc")
			c.run(1, "crm_ticket -t site --grant --force")
			c.awaitService(1, 2)
			for n := 1; n <= 2; n++ {
				other := 3 - n
				c.awaitOutput(other, "corosync-quorumtool -s", "Total votes:      3")
				stops := strings.Count(c.read("actions.log"), "stop "+name(other))
				c.stop(n)
				c.awaitService(other)
				c.run(other, "crm_attribute -v 1 -n written"+name(n))
				c.startFrom(bins[1], n)
				c.awaitOnline(n, other)
				c.awaitIdle(n)
				c.run(n, "crm_attribute -G -n written"+name(n))
				if n == 1 {
					c.stop(arbiterNode)
					c.startArbiter(bins[1])
				}
				c.pause(4 * time.Second)
				if strings.Count(c.read("actions.log"), "stop "+name(other)) > stops || c.fencings() > 0 {
					t.Fatalf("replacing %s disturbed %s, with %d fencings", name(n), name(other), c.fencings())
				}
			}
		})
	}
}

// This test checks a network split between two nodes that run different releases. The service runs on node2, but
// the arbitration server gives its vote to node1. The service must not start on node1 until node2 has been fenced.
// A write that node1 accepts in the meantime must survive the return of node2.
func TestUpgradeIsSafeDuringNetworkSplit(t *testing.T) {
	t.Parallel()
	old, present := releasePrograms(t), currentPrograms(t)
	for title, bins := range map[string][2]string{"older winner": {old, present}, "newer winner": {present, old}} {
		t.Run(title, func(t *testing.T) {
			c := newClusterWithArbiter(t, 2, bins[1])
			c.startInOrder(bins[0], bins[1])
			c.loadConfig(1, fenceDevice+service+" op monitor interval=1s\nlocation home svc 100: node2")
			c.awaitService(2)
			c.awaitIdle(1)
			c.write("hold-fencing", 0o644, "")
			c.dropPackets(linkOfTwo)
			c.awaitText("fencing.log", "fenced")
			c.run(1, "crm_attribute -n migration-limit -v 7")
			c.pause(3 * time.Second)
			if c.runsOn(1)() == nil || len(c.activeNodes()) > 1 || c.fencings() != 1 {
				t.Fatalf("the service runs on %v with %d unfinished fencings", c.activeNodes(), c.fencings())
			}
			c.powerOff(2)
			c.check(os.Remove(c.path("hold-fencing")))
			c.awaitService(1)
			c.startFrom(bins[1], 2)
			c.awaitOutput(2, "crm_mon -1", "Current DC: node2")
			lab.For(t, 5*time.Second, "the service stays on node1", c.runsOn(1))
			c.heal()
			c.awaitOnline(2, 1)
			c.run(2, "crm_attribute -G -n migration-limit")
			c.awaitService(2)
			if c.fencings() != 1 {
				t.Errorf("%d fencings, want 1", c.fencings())
			}
		})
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

// This test checks that two releases can exchange a large CIB in both directions. The two nodes restart in turn.
// After each restart, the node receives the CIB from its peer, which runs a different release. Finally, node2
// switches back to its original release, which must be able to read the CIB that is stored on disk.
func TestUpgradeTransfersLargeCIB(t *testing.T) {
	t.Parallel()
	old, present := releasePrograms(t), currentPrograms(t)
	for title, bins := range map[string][2]string{"upgrade": {old, present}, "downgrade": {present, old}} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 2, "token: 5000")
			c.startFrom(bins[0], 1, 2)
			c.awaitOnline(1, 2)
			c.loadConfig(1, fenceDevice+service+" op monitor interval=1s")
			c.awaitService(1, 2)
			for i, step := range []struct{ source, receiver int }{{1, 2}, {2, 1}, {1, 2}} {
				c.stop(step.receiver)
				c.awaitService(step.source)
				id := fmt.Sprint("set", i)
				c.addLargeSets(step.source, id)
				queries := []string{"cibadmin -Q --xpath //instance_attributes[starts-with(@id,'set')]", "cibadmin -Q --xpath //tickets"}
				want := []string{c.run(step.source, queries[0]), c.run(step.source, queries[1])}
				c.startFrom([]string{bins[1], bins[0], bins[1]}[i], step.receiver)
				c.awaitOnline(step.receiver, step.source)
				c.awaitIdle(step.receiver)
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
			c.startFrom(bins[0], 2)
			c.awaitOutput(2, "cibadmin -Q -o crm_config", "migration-limit")
			if c.run(2, "cibadmin -Q -o nodes") != want {
				t.Error("the other release reads a different CIB from the disk")
			}
			if c.fencings() > 0 {
				t.Error("a node was fenced")
			}
		})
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
			c.startInOrder(present, old, old)
			if writer == 3 {
				c.Bin = old
			}
			c.loadConfig(writer, fenceDevice+
				"primitive a ocf:test:service params mark=a op monitor interval=10s\n"+
				"primitive b ocf:test:service params mark=b op monitor interval=10s")
			c.awaitIdle(writer)
			selected := c.run(writer, "cibadmin --query --xpath "+path)
			if _, err := c.try(writer, "cibadmin --delete-all --force --xpath "+path); err != nil {
				t.Log("the deletion was refused: ", err)
				selected = ""
			}
			c.pause(3 * time.Second)
			c.awaitIdle(writer)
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
		c.pause(6 * time.Second)
		c.startFrom(present, n)
		c.awaitOnline(n, 3-n)
		c.awaitIdle(n)
	}
	c.run(1, "crm_attribute -n maintenance-mode -D")
	c.pause(6 * time.Second)
	if strings.Contains(c.read("actions.log"), "stop") || strings.Contains(c.read("node1.log")+c.read("node2.log"), resetMessage) {
		t.Fatalf("a node was reset or a resource was stopped:\n%s", c.read("actions.log"))
	}
	c.dropPackets("ip saddr 127.0.0.12 ip daddr != 127.0.0.12 drop; ip daddr 127.0.0.12 ip saddr != 127.0.0.12")
	c.checkOneSurvivor()
}
