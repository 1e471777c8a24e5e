// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"crypto/md5"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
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

// This test checks that the cluster handles a change to a new parameter, which an upgrade of the resource agent has
// added. The test installs an agent with the new parameter "port", sets the parameter, and puts node3 in standby. The
// service must then run on exactly one node.
func TestNewParameterOfUpgradedAgentRestartsService(t *testing.T) {
	const port = `<parameter name="port"><content type="string"/></parameter>`
	for title, before := range map[string]string{"control": port, "stopped": "", "running": ""} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, "")
			install := func(parameter string) {
				c.write("ocf/test/db", 0o755, strings.NewReplacer("@DIR@", c.dir, "@NEW@", parameter).Replace(versionedAgent))
			}
			install(before)
			c.loadConfig(1, "primitive svc ocf:test:db op monitor interval=2s"+preferNode3)
			c.awaitService(3)
			if title != "running" {
				c.run(1, "crm resource stop svc")
			}
			c.awaitIdle(1)
			install(port)
			for _, line := range []string{
				"crm resource start svc", "crm_resource -r svc -p port -v 8080", "crm_standby -N node3 -v on",
			} {
				c.run(1, line)
				c.pause(2 * time.Second)
				c.awaitIdle(1)
			}
			if holders := c.activeNodes(); len(holders) != 1 {
				t.Errorf("the service runs on %v:\n%s", holders, c.read("actions.log"))
			}
		})
	}
}

// This test checks that a service does not run twice after one of its two secret parameters is lost. The secret
// "mark" identifies the running service, and the secret "password" does not. The test deletes the password on
// node3, where the service runs. The stop action must still get the value of "mark", because it would otherwise
// miss the service and leave it running.
func TestServiceDoesNotRunTwiceAfterSecretIsLost(t *testing.T) {
	for title, mark := range map[string]string{"control": "active", "two secrets": "lrm://"} {
		t.Run(title, func(t *testing.T) {
			const dir = "/var/lib/pacemaker/lrm/secrets/svc/"
			c := newHookedCluster(t, "")
			for n := 1; n <= 3; n++ {
				for param, value := range map[string]string{"mark": "active", "password": "example"} {
					c.write(name(n)+dir+param, 0o600, value)
					c.write(name(n)+dir+param+".sign", 0o600, fmt.Sprintf("%x", md5.Sum([]byte(value))))
				}
			}
			c.loadConfig(1, `primitive svc ocf:test:service params password="lrm://" mark="`+mark+`" op monitor interval=2s`+preferNode3)
			c.awaitService(3)
			c.awaitIdle(1)
			c.check(os.Remove(c.path("node3", dir, "password")))
			c.checkAtMostOneInstance(8 * time.Second)
		})
	}
}

// This test checks that node3 is not fenced if its executor crashes during a slow stop. Between the beginning of
// the stop and the crash, each case runs a different administrative command.
func TestExecutorCrashDuringSlowStopCausesNoFencing(t *testing.T) {
	for title, line := range map[string]string{
		"control": "crm_mon -1",
		"standby": "crm_standby -N node2 -v on",
		"promote": "crm_attribute -l forever -n master-svc -N node1 -v 10",
		"refresh": "crm_resource --refresh -r svc",
		"undo":    "crm_standby -N node3 -v off",
	} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, hookedClone+"notify=true")
			c.write("hook-stop-node3", 0o644, "sleep 8")
			c.run(1, "crm_standby -N node3 -v on")
			c.awaitCreation("ran-stop-node3")
			c.run(1, line)
			c.pause(3 * time.Second)
			c.restartExecutorOfNode3(syscall.SIGKILL)
			c.pause(8 * time.Second)
			if c.fencings() > 0 {
				t.Errorf("node3 was fenced:\n%s", c.run(1, "crm_mon -1"))
			}
		})
	}
}

// This test checks that a node stops its resources before it leaves the cluster, even if its executor has only just
// restarted. The test kills the CIB daemon on node3, which makes node3 leave 18 s later. During those 18 s, the test
// kills node3's executor, and starts it again about 3 s before node3 leaves. The service must move to another node
// without running twice. In the control case, the executor is killed and restarted earlier.
func TestNodeStopsResourcesBeforeLeavingDespiteExecutorRestart(t *testing.T) {
	for title, before := range map[string]time.Duration{"control": time.Second, "recent outage": 8 * time.Second} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 5000")
			c.start(1, 2)
			for _, daemons := range []string{"messagingd,pengined,transitiond,crmd", "cibd", "lrmd"} {
				c.startDaemons(3, daemons)
			}
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, noFencing+service+preferNode3)
			c.awaitService(3)
			c.pause(7 * time.Second)
			c.signal(3, "cibd", syscall.SIGKILL)
			c.pause(before)
			c.signal(3, "lrmd", syscall.SIGKILL)
			c.pause(7 * time.Second)
			c.startDaemons(3, "lrmd")
			c.checkAtMostOneInstance(30 * time.Second)
			c.awaitService(1, 2)
		})
	}
}
