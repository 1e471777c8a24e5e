// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// versionedAgent is a resource agent that supports reloads. A test can install a second version that adds the
// parameter "port". A change of that parameter needs a restart.
const versionedAgent = `#!/bin/sh
cd @DIR@
file=active-${QUORATE_ROOT##*/}$OCF_RESKEY_port
case $1 in monitor | meta-data) ;; *) echo "$1 $file" >>actions.log ;; esac
case $1 in
meta-data) echo '<resource-agent name="db"><version>1.1</version><parameters>@NEW@` + restartParameter + `
<parameter name="size" reloadable="1"><content type="string"/></parameter></parameters>
<actions><action name="reload-agent"/></actions></resource-agent>' ;;
start) touch "$file" ;;
stop) rm -f "$file" ;;
monitor) [ -e "$file" ] || exit 7 ;;
esac
`

// sizedAgent is the resource agent of a fake service. The parameter "path" identifies the service, and the
// parameter "size" is reloadable. A promoted instance holds the address in the parameter "address". If the file
// slow-ACTION exists, the next run of that action is delayed. If the file exit-ACTION exists, the next run of that
// action exits with the code in the file.
const sizedAgent = `#!/bin/sh
cd @DIR@
id=$OCF_RESOURCE_INSTANCE node=${QUORATE_ROOT##*/}
file=state-$id-$node$OCF_RESKEY_path role=role-$id-$node$OCF_RESKEY_path$OCF_RESKEY_address
case $1 in monitor | meta-data | notify) ;; *) echo "$1 $id $node$OCF_RESKEY_path $OCF_RESKEY_size" >>witness.log ;; esac
rm slow-$1 2>/dev/null && sleep 4
action=$1; [ "$1${OCF_RESKEY_CRM_meta_interval:-0}" = monitor0 ] && action=probe
code=$(cat exit-$action 2>/dev/null) && rm exit-$action && exit $code
case $1 in
meta-data) echo '<resource-agent name="sized"><version>1.1</version><parameters>
<parameter name="path"/><parameter name="address"/><parameter name="mode"/><parameter name="size" reloadable="1"/></parameters>
<actions><action name="promote"/><action name="demote"/><action name="reload-agent"/></actions></resource-agent>' ;;
start) echo >$file
	[ -n "$OCF_RESKEY_CRM_meta_clone_max" ] || [ "$(cat state-$id-* | wc -l)" = 1 ] || echo twice >>witness.log ;;
promote) echo >$role; [ "$(cat role-$id-* | wc -l)" = 1 ] || echo twice >>witness.log ;;
demote) rm -f $role ;;
stop) rm -f $file $role ;;
migrate_to) mv $file state-$id-$OCF_RESKEY_CRM_meta_migrate_target$OCF_RESKEY_path ;;
monitor | migrate_from) [ -e $file ] || exit 7; [ ! -e $role ] || exit 8 ;;
esac
`

var sizedAbbreviations = strings.NewReplacer(
	"PLAIN", "load location home db 100: node3 | primitive db ocf:test:sized params size=1 op monitor interval=1s",
	"CLONE", promotionScore("node3", "10")+promotionScore("node2", "5")+"load clone dbs db meta promotable=true | "+
		"primitive db ocf:test:sized params size=1 op monitor interval=2s op monitor interval=1s role=Promoted",
	"SET", "crm_resource -r db -p", "MAINTENANCE", "crm_attribute -n maintenance-mode -v",
	"FAIL", "crm_resource --fail -r db -N node3", "REFRESH", "crm_resource --refresh -r db",
	"MOVE", "load location away db 900: node2", "SWITCH", "crm_attribute -n master-db -l forever -N node2 -v 50")

// runSizedScenarios runs scenarios whose steps are separated by semicolons. After each step, it waits until the cluster
// is idle, unless the step ends with an ampersand.
func runSizedScenarios(t *testing.T, scenarios map[string]string) {
	t.Parallel()
	for title, steps := range scenarios {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.write("ocf/test/sized", 0o755, strings.ReplaceAll(sizedAgent, "@DIR@", c.dir))
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice)
			var report, seen string
			for step := range strings.SplitSeq(sizedAbbreviations.Replace(steps), ";") {
				line, noWait := strings.CutSuffix(strings.TrimSpace(step), " &")
				report += c.runSizedStep(line)
				if !noWait {
					if _, err := c.try(1, "crm_resource --wait -T 6s"); err != nil {
						line = "NOT IDLE " + line
					}
				}
				all := c.read("witness.log")
				report += fmt.Sprintf("\n%.36s: %.200s", line, strings.NewReplacer("\n", ",", " db node", "@").Replace(all[len(seen):]))
				seen = all
			}
			t.Log(t.Name(), report, "\n", c.matching("state-*"), c.matching("role-*"))
			if strings.Contains(seen, "twice") || c.fencings() > 0 {
				t.Errorf("%d second copies and %d fencings, want none", strings.Count(seen, "twice"), c.fencings())
			}
		})
	}
}

// runSizedStep runs one step, and returns any output that belongs in the report.
func (c *cluster) runSizedStep(line string) string {
	verb, rest, _ := strings.Cut(line, " ")
	first, second, _ := strings.Cut(rest, " ")
	n, _ := strconv.Atoi(first) // Ignore the error, because only some steps have a numeric argument.
	switch verb {
	case "load":
		c.loadConfig(1, strings.ReplaceAll(rest, " | ", "\n"))
	case "write":
		c.write(first, 0o644, second)
	case "remove":
		c.check(os.Remove(c.path(first)))
	case "pause":
		c.pause(time.Duration(n) * time.Second)
	case "kill", "term":
		c.signalProcesses(3, rest, map[string]syscall.Signal{"kill": syscall.SIGKILL, "term": syscall.SIGTERM}[verb])
		c.pause(2 * time.Second)
	case "restart":
		c.stop(n)
		c.start(n)
		c.pause(3 * time.Second)
	case "crash":
		// The file is missing if the resource was not running. The test's report already shows that, so ignore the
		// error.
		_ = os.Remove(c.path("state-db-" + rest))
		c.pause(3 * time.Second)
	case "want":
		if got := strings.Count(c.read("witness.log"), second); got != n {
			c.t.Errorf("%q ran %d times, want %d", second, got, n)
		}
	default:
		if out, err := c.try(1, line); err != nil || verb == "crm_mon" || verb == "cibadmin" {
			return "\n" + out
		}
	}
	return ""
}

// These constants are building blocks for the test scripts in this file.
const (
	serviceAndApp = "primitive svc ocf:test:traced params serves=up.app op monitor interval=60s\nprimitive app ocf:test:traced\n"
	bundleAndApp  = serviceAndApp + serviceBundle + "order o Mandatory: box app|sh echo 4 >slow.stop.app"
)

// checkDStaysStoppedWithoutC turns off stop-all-resources, and checks that resource d does not
// start. Resource d must stay stopped because its prerequisite, c, is disabled.
func (c *cluster) checkDStaysStoppedWithoutC() {
	c.t.Helper()
	c.t.Log(c.run(1, "crm configure show type:order"))
	c.run(1, "crm_attribute -n stop-all-resources -v false")
	c.awaitText("starts.log", "x")
	c.awaitIdle(1)
	if log := c.read("starts.log"); strings.Contains(log, "d") {
		c.t.Errorf("d has started although c is stopped: %v", strings.Fields(log))
	}
}

// A heldMigration is a live migration that the test has paused. The migrate_to action has begun, but has not moved
// the service yet. Neither the source nor the target is the DC.
type heldMigration struct {
	*cluster
	dc, source, target int
}

func (m heldMigration) prefer(node int) { m.loadConfig(m.dc, "location home svc 100: "+name(node)) }

// newPromotedCluster returns a cluster with a promotable clone whose instance on node3 is promoted. The fence
// agent of this cluster hangs, so no fencing completes.
func newPromotedCluster(t *testing.T, stopPolicy string) *cluster {
	c := newHookedCluster(t, hookedService+"op monitor interval=3s role=Promoted op stop timeout=60s "+stopPolicy+
		"\nclone db svc meta promotable=true")
	c.setPromotionScore(3, "100")
	c.setPromotionScore(1, "10")
	c.awaitCreation("promoted-node3")
	c.awaitIdle(1)
	c.write("hold-fencing", 0o644, "")
	return c
}

func (c *cluster) checkNode1IsNotPromotedBesideNode3(period time.Duration) {
	c.t.Helper()
	lab.For(c.t, period, "at most one node is promoted", func() error {
		if c.hasFile("promoted-node1") && c.hasFile("promoted-node3") {
			return errors.New("node1 and node3 are promoted:\n" + c.read("actions.log") + c.run(1, "crm_mon -1f"))
		}
		return nil
	})
}

// These constants are configuration snippets and steps for the test scripts that [runNestedCases] runs.
const (
	stepsColdStart = "|off 1|off 2|off 3|start 1|start 2|start 3|online"
	exclusiveRule  = "resource-discovery=exclusive rule 0: defined ready"
	banningRule    = "rule -inf: not_defined ready"
)

const remoteNode4 = "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=2s timeout=4s op start timeout=5s\n"

func (c *cluster) unlistNode4WithoutWaiting() {
	c.editNodeList([]string{listedNode4, ""}, 3, 2, 1)
	c.run(1, "corosync-cfgtool -R")
}
