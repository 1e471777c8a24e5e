// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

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
	c.write("ocf/test/witness", 0o755, strings.ReplaceAll(witnessAgent, "@DIR@", c.dir))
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
// currently being upgraded or downgraded. In maintenance mode, no resource may be affected at all.
func TestRollingUpgradeAffectsOnlyTheRestartedNode(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	for title, bins := range map[string][2]string{"upgrade": {old, present}, "downgrade": {present, old}} {
		for _, maintenance := range []string{"never", "each", "whole"} {
			t.Run(title+" "+maintenance, func(t *testing.T) {
				c := variedCluster(t, bins[0])
				for n := 1; n <= 3; n++ {
					before, other := c.read("witness.log"), n%3+1
					c.run(other, fmt.Sprint("crm_attribute -n maintenance-mode -v ", maintenance != "never"))
					c.awaitIdle(other)
					c.stop(n)
					c.startFrom(bins[1], n)
					c.awaitOnline(n, other, other%3+1)
					c.awaitIdle(n)
					if maintenance == "each" || n == 3 {
						c.run(other, "crm_attribute -n maintenance-mode -v false")
						c.awaitIdle(n)
					}
					c.pause(2 * time.Second)
					actions := strings.TrimPrefix(c.read("witness.log"), before)
					t.Logf("%s: %q", name(n), actions)
					for line := range strings.Lines(actions) {
						stopsOther := strings.HasPrefix(line, "stop") && !strings.Contains(line, name(n))
						if maintenance != "never" || line == "twice\n" || stopsOther {
							t.Errorf("unexpected action: %s", line)
						}
					}
					if c.fencings() > 0 {
						t.Fatal("a node was fenced")
					}
				}
				for _, id := range []string{"far", "vm", "b"} {
					files, _ := filepath.Glob(c.path("state-" + id + "-*")) // The pattern is valid.
					c.check(os.Remove(files[0]))
					lab.Until(t, 20*time.Second, id+" is recovered", c.fileContains(filepath.Base(files[0]), "0"))
					c.awaitIdle(1)
				}
			})
		}
	}
}
