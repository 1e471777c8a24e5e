// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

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

// This test checks that a parameter change in maintenance mode does not lead to two promoted instances. The
// instance on node3 is promoted and holds an address. The test changes the parameter "address", triggers a probe,
// and raises the promotion score of node2. The probe looks for the new address, so it reports that the instance on
// node3 is unpromoted. That instance still holds the old address, so the cluster must continue to treat it as
// promoted.
func TestInstanceStaysPromotedAfterProbeWithNewParameter(t *testing.T) {
	during := func(step string) string {
		return "CLONE; MAINTENANCE true; SET address -v B;" + step + "; SWITCH; MAINTENANCE false"
	}
	runSizedScenarios(t, map[string]string{
		"control":          during("pause 1"),
		"unchanged":        "CLONE; MAINTENANCE true; REFRESH; SWITCH; MAINTENANCE false",
		"refresh":          during("REFRESH"),
		"executor restart": during("term lrmd"),
		"stack restart":    during("restart 3"),
	})
}

// This test checks that a parameter change is applied to a resource whose earlier probe reported it as degraded.
func TestParameterChangeIsAppliedToDegradedResource(t *testing.T) {
	const plain = "; REFRESH -N node3; SET mode -v B; want 1 stop"
	clone := "; REFRESH -N node2; SET address -v B; SWITCH;" + promotionScore("node3", "900") + "pause 1"
	runSizedScenarios(t, map[string]string{
		"primitive control": "PLAIN" + plain,
		"primitive":         "PLAIN; write exit-probe 190" + plain,
		"clone control":     "CLONE" + clone,
		"clone":             "CLONE; write exit-probe 190" + clone,
	})
}

// This test checks that a parameter change is applied to an instance after a simulated failure (crm_resource
// --fail). The failure must not erase the record of the parameters that the instance runs with.
func TestParameterChangeIsAppliedAfterSimulatedFailure(t *testing.T) {
	const fail, promoting = "crm_resource --fail -r db -N node2;", "CLONE; write slow-promote; SWITCH &; pause 2 &;"
	switches := promotionScore("node3", "90") + "SET address -v B;" + promotionScore("node2", "200") +
		promotionScore("node3", "900") + "pause 1"
	runSizedScenarios(t, map[string]string{
		"control":          promoting + "pause 1;" + fail + switches,
		"during promotion": promoting + fail + switches,
		"ignored":          "CLONE | op_defaults on-fail=ignore; SWITCH;" + fail + switches,
	})
}

// This test checks that a parameter change restarts a promoted instance only once, even if the instance came to
// its node by live migration.
func TestParameterChangeRestartsMigratedInstanceOnce(t *testing.T) {
	steps := " | clone dbs db meta promotable=true clone-max=2 | location l dbs -inf: node1; load location l dbs -inf: node2;" +
		promotionScore("node1", "90") + "SET address -v B; crm_attribute -N node2 -n unrelated -v 1;" +
		"crm_attribute -N node2 -n unrelated -v 2; want 1 stop db node1"
	runSizedScenarios(t, map[string]string{"control": "CLONE" + steps, "migrated": "CLONE meta allow-migrate=true" + steps})
}
