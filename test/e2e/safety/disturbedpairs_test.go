// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// checkingAgent is the resource agent of both "svc" and "app", which depends on svc. The agent
// writes to violations.log if a resource becomes active on two nodes, or if an action runs out
// of order. An action pauses halfway for as long as the file hold-RESOURCE-ACTION-NODE exists.
const checkingAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/} rsc=${OCF_RESOURCE_INSTANCE%:*} action=$1
[ "$1" = monitor ] && [ "${OCF_RESKEY_CRM_meta_interval:-0}" = 0 ] && action=probe
[ "$action" = monitor ] || echo "$action $rsc $node" >>actions.log
exists() { [ -e "$1" ]; }
violate() { echo "$action $rsc $node: $1" >>violations.log; }
hold() { while [ -e hold-$rsc-$action-$node ]; do touch held; sleep 0.2; done; }
needed=up-svc-
[ -e has-roles ] && needed=primary-
case $action in
meta-data) echo '<resource-agent name="checking"><version>1.1</version><parameters><parameter name="level" reloadable="1">
<content type="string"/></parameter></parameters><actions><action name="reload-agent" timeout="20s"/></actions></resource-agent>' ;;
start)
	[ -z "$OCF_RESKEY_CRM_meta_clone_max" ] && exists up-$rsc-* && violate "already active"
	[ $rsc = app ] && { ! exists $needed* || exists busy-svc-$node; } && violate "svc is not ready"
	touch up-$rsc-$node busy-$rsc-$node; hold; rm busy-$rsc-$node ;;
stop)
	[ $rsc = svc ] && [ -e $needed$node ] && exists up-app-* && violate "app is active"
	hold; rm -f up-$rsc-$node busy-$rsc-$node; [ $rsc = app ] || rm -f primary-$node ;;
promote)
	[ ! -e primary-$node ] && exists primary-* && violate "already promoted"
	touch primary-$node busy-$rsc-$node; hold; rm busy-$rsc-$node ;;
demote)
	[ -e primary-$node ] && exists up-app-* && violate "app is active"
	hold; rm -f primary-$node busy-$rsc-$node ;;
monitor | probe)
	hold
	[ -e up-$rsc-$node ] || exit 7
	[ $rsc = app ] || [ ! -e primary-$node ] || exit 8 ;;
*) hold ;;
esac
exit 0
`

// This test disturbs node3 twice while an operation is running there. Each disturbance is a
// crash or restart of a daemon, or a refresh. No node may be fenced, no resource may run
// twice, and no action may run out of order. Both resources must end up active and monitored.
func TestOperationSurvivesTwoDaemonRestartsOrRefreshes(t *testing.T) {
	const (
		both = "primitive svc ocf:test:checking op monitor interval=2s timeout=60s op monitor interval=3s role=Promoted timeout=60s\n" +
			"primitive app ocf:test:checking op monitor interval=2s\nop_defaults timeout=60s\n"
		clone = both + "clone db svc meta promotable=true notify=true\norder o Mandatory: db:promote app:start\n" +
			"colocation with inf: app db:Promoted"
	)
	group := strings.Replace(both, " op monitor interval=3s role=Promoted timeout=60s", "", 1) + "group g svc app"
	disturbances := map[string]func(*cluster){
		"crash":      executorDisturbances["crash"],
		"restart":    handoverFaults["restart"],
		"refresh":    func(c *cluster) { _, _ = c.try(1, "crm_resource --refresh") },
		"controller": func(c *cluster) { c.signalDaemonOfNode3("crmd", syscall.SIGKILL) },
	}
	for _, action := range []string{"start", "stop", "promote", "demote", "notify", "probe", "reload-agent"} {
		for _, pair := range []string{
			"crash+controller", "controller+refresh", "refresh+controller", "restart+refresh", "restart+controller", "refresh+crash",
		} {
			t.Run(action+"/"+pair, func(t *testing.T) {
				c := newHookedCluster(t, "")
				c.write("ocf/test/checking", 0o755, strings.ReplaceAll(checkingAgent, "@DIR@", c.dir))
				config, prefer := group, func(node int) { c.loadConfig(1, "location home g 100: "+name(node)) }
				if action != "start" && action != "stop" {
					score := 0
					config, prefer = clone, func(node int) { score += 1000; c.setPromotionScore(node, fmt.Sprint(score)) }
					c.write("has-roles", 0o644, "")
				}
				from, to := 3, 1
				if action == "start" || action == "promote" {
					from, to = 1, 3
				}
				c.loadConfig(1, config)
				prefer(from)
				c.awaitCreation("up-app-" + name(from))
				c.awaitIdle(1)
				hold := "hold-svc-" + action + "-node3"
				c.write(hold, 0o644, "")
				switch action {
				case "probe":
					c.run(1, "crm_resource --refresh -r svc -N node3")
				case "reload-agent":
					c.run(1, "crm_resource -r svc -p level -v 2")
				}
				if action != "reload-agent" {
					prefer(to)
				}
				c.awaitCreation("held")
				prefer(to)
				for d := range strings.SplitSeq(pair, "+") {
					disturbances[d](c)
					c.pause(2 * time.Second)
				}
				c.check(os.Remove(c.path(hold)))
				c.checkSettlesAndIsMonitored()
			})
		}
	}
}

// checkSettlesAndIsMonitored waits until the cluster is idle and "app" is running, and checks
// that there was no fencing or violation. If "svc" runs on node3, the function then makes svc
// fail, and checks that the cluster notices the failure.
func (c *cluster) checkSettlesAndIsMonitored() {
	c.t.Helper()
	active := func(pattern string) []string {
		files, _ := filepath.Glob(c.path(pattern)) // The pattern is valid.
		return files
	}
	isSafe := func() {
		if c.fencings() > 0 || c.read("violations.log") != "" {
			c.t.Fatalf("%d fencings, violations:\n%s\n%s\n%s", c.fencings(), c.read("violations.log"), c.read("actions.log"),
				c.run(1, "crm_mon -1f"))
		}
	}
	lab.Until(c.t, 40*time.Second, "the cluster settles", func() error {
		isSafe()
		if _, err := c.try(1, "crm_resource --wait -T 2s"); err != nil || len(active("up-app-*")) != 1 {
			return errors.Join(err, errors.New(c.read("actions.log")+"\n"+c.run(1, "crm_mon -1f")))
		}
		return nil
	})
	isSafe()
	for _, file := range active("up-svc-node3") {
		before := strings.Count(c.read("actions.log"), "stop svc node3")
		c.check(os.Remove(file))
		lab.Until(c.t, 20*time.Second, "the failure is noticed", func() error {
			if strings.Count(c.read("actions.log"), "stop svc node3") == before {
				return fmt.Errorf("%s\n%s", c.read("actions.log"), c.run(1, "crm_mon -1f"))
			}
			return nil
		})
	}
}
