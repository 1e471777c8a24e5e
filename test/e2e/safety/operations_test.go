// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// The test changes the agent of a running resource, as an administrator would to replace an init
// script with a systemd unit. The cluster must stop the running instance with the old agent,
// because the new agent cannot see that instance.
func TestChangingResourceAgentStopsOldService(t *testing.T) {
	c := newCluster(t, 3)
	second := strings.NewReplacer("@DIR@", c.dir, "mark-${QUORATE_ROOT##*/}", "mark-second-${QUORATE_ROOT##*/}",
		`echo "$1 `, `echo "second $1 `).Replace(serviceAgent)
	c.write("ocf/test/second", 0o755, second)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+service+" op monitor interval=2s"+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)
	c.loadConfig(1, "primitive svc ocf:test:second params mark=active op monitor interval=2s")
	c.awaitIdle(1)
	c.run(1, "crm_standby -N node3 -v on")
	c.awaitIdle(1)
	t.Logf("%s\n%s", c.read("actions.log"), c.run(1, "crm_mon -1"))
	c.checkAtMostOneInstance(3 * time.Second)
}

func TestResourceRefreshCausesNoFencingAfterControllerRestart(t *testing.T) {
	c := newCluster(t, 3)
	c.start(1, 2)
	c.startWithSeparateDaemon(3, "crmd")
	c.awaitOnline(1, 2, 3)
	// The timeouts are short only to make the test faster.
	c.loadConfig(1, "property cluster-delay=2s\n"+fenceDevice+service+
		" meta target-role=Stopped op start timeout=300s op stop timeout=3s op monitor interval=10s timeout=3s"+preferNode3)
	c.awaitIdle(1)
	c.write("slow-start", 0o644, "70")
	c.run(1, "crm_resource -r svc --meta -p target-role -v Started")
	lab.Until(t, limit, "the start begins", c.fileContains("actions.log", "start node3"))
	c.pause(time.Second)
	c.check(os.Remove(c.path("slow-start")))
	c.signal(3, "crmd", syscall.SIGKILL)
	c.startDaemons(3, "crmd")
	c.pause(5 * time.Second)
	if c.fencings() > 0 {
		t.Fatal("the node was fenced before the refresh")
	}
	_, _ = c.try(1, "crm_resource --refresh -r svc") // the exit code does not matter here
	for range 60 {
		if c.pause(time.Second); c.fencings() > 0 {
			t.Fatalf("a healthy node was fenced\n%s", c.run(1, "crm_mon -1"))
		}
	}
}

// roleAgent is a promotable agent that stores its role in the file role-NODE. If the test
// creates the file "sick", the next monitor of the promoted instance fails.
const roleAgent = `#!/bin/sh
cd @DIR@
file=role-${QUORATE_ROOT##*/}
echo "db $1 ${QUORATE_ROOT##*/}" >>actions.log
case $1 in
meta-data) echo '<resource-agent name="role"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start | demote) echo 0 >"$file" ;;
promote) echo 8 >"$file" ;;
stop) rm -f "$file" ;;
monitor)
	[ -e "$file" ] || exit 7
	[ "$(cat "$file")" = 8 ] && rm sick 2>/dev/null && exit 9
	exit "$(cat "$file")" ;;
esac
`

func TestInstanceIsStillMonitoredAfterSecondPromotion(t *testing.T) {
	for how, tc := range map[string]struct{ onFail, order string }{
		"demote": {onFail: " on-fail=demote"},
		"order":  {order: "\norder o Mandatory: svc:start dbs:promote"},
	} {
		t.Run(how, func(t *testing.T) {
			c := newCluster(t, 3)
			c.write("ocf/test/role", 0o755, strings.ReplaceAll(roleAgent, "@DIR@", c.dir))
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+service+" op monitor interval=1s"+preferNode3+
				"\nprimitive db ocf:test:role op monitor interval=1s role=Promoted"+tc.onFail+
				"\nclone dbs db meta promotable=true"+tc.order)
			c.run(1, "crm_attribute -N node3 -l reboot -n master-db -v 10")
			lab.Until(t, limit, "the promotion", c.fileContains("role-node3", "8"))
			c.awaitIdle(1)
			c.write("actions.log", 0o644, "")
			if how == "demote" {
				c.write("sick", 0o644, "")
			} else {
				c.run(1, "crm_resource -r svc -p other -v 1")
			}
			lab.Until(t, limit, "the second promotion", c.fileContains("actions.log", "db promote node3"))
			c.awaitIdle(1)
			c.check(os.Remove(c.path("role-node3")))
			c.pause(15 * time.Second)
			if c.read("role-node3") == "" {
				t.Fatalf("the cluster did not detect that db died\n%s\n%s", c.read("actions.log"), c.run(1, "crm_mon -1"))
			}
		})
	}
}
