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

// hookedAgent is an agent for a fake service that can be promoted and migrated. The files active-NODE and
// promoted-NODE hold the service's state. If the file hook-ACTION-NODE exists, the next run of ACTION on NODE
// first renames the file to ran-ACTION-NODE and executes it as shell code.
const hookedAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/}
echo "$1 $node" >>actions.log
if mv "hook-$1-$node" "ran-$1-$node" 2>/dev/null; then . "./ran-$1-$node"; fi
case $1 in
meta-data) echo '<resource-agent name="hooked"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) touch active-$node ;;
stop) rm -f active-$node promoted-$node ;;
promote) [ -e active-$node ] || exit 7; touch promoted-$node ;;
demote) [ -e active-$node ] || exit 7; rm -f promoted-$node ;;
migrate_to) mv active-$node "active-$OCF_RESKEY_CRM_meta_migrate_target" ;;
monitor | migrate_from) [ -e active-$node ] || exit 7; [ ! -e promoted-$node ] || exit 8 ;;
esac
`

const (
	hookedService = "primitive svc ocf:test:hooked op monitor interval=2s "
	hookedClone   = hookedService + "op monitor interval=3s role=Promoted meta migration-threshold=1\n" +
		"clone db svc meta promotable=true "
)

// newHookedCluster starts three nodes with fencing, and installs hookedAgent. The executor of
// node3 runs under a separate "quorate run" process, so that a test can stop the executor
// alone.
func newHookedCluster(t *testing.T, config string) *cluster {
	c := newCluster(t, 3, "token: 5000")
	c.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", c.dir))
	c.start(1, 2)
	c.startWithSeparateDaemon(3, "lrmd")
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+config)
	c.awaitIdle(1)
	return c
}

func (c *cluster) hasFile(file string) bool {
	_, err := os.Stat(c.path(file))
	return err == nil
}

func (c *cluster) awaitCreation(file string) {
	c.t.Helper()
	lab.Until(c.t, limit, file+" exists", func() error {
		_, err := os.Stat(c.path(file))
		return err
	})
}

func (c *cluster) restartExecutorOfNode3(sig syscall.Signal) {
	c.signal(3, "lrmd", sig)
	c.startDaemons(3, "lrmd")
}

func (c *cluster) setPromotionScore(node int, score string) {
	c.run(1, "crm_attribute -l forever -n master-svc -N "+name(node)+" -v "+score)
}

// This test checks that a failed promotion cannot complete after another node has been promoted. The promotion on
// node3 fails, but leaves a background process that could still bring the service up in the promoted role.
func TestFailedPromotionCannotCompleteAfterFailover(t *testing.T) {
	for title, prelude := range map[string]string{
		"service keeps running": "",
		"service is restarting": "rm active-node3\n",
	} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, hookedClone)
			c.write("hook-promote-node3", 0o644, prelude+
				"(until [ -e resume ]; do sleep 0.1; done; touch active-node3 promoted-node3) &\nexit 1")
			c.write("hook-stop-node3", 0o644, "sleep 6")
			c.setPromotionScore(3, "100")
			c.setPromotionScore(1, "10")
			c.awaitCreation("promoted-node1")
			c.write("resume", 0o644, "")
			c.pause(time.Second)
			if c.hasFile("promoted-node3") {
				t.Errorf("two nodes are promoted:\n%s", c.run(1, "crm_mon -1"))
			}
		})
	}
}

// This test checks that an interrupted start cannot activate the service on node3 after the service has moved to
// node1. The start action has a child process that runs in a separate session, as under "su -c", and waits before
// it activates the service. The executor of node3 crashes during the start, and the start is repeated. The child
// process of the first start is still waiting when the second start finishes.
func TestInterruptedStartCannotCompleteAfterMove(t *testing.T) {
	for _, migrate := range []string{"allow-migrate=false", "allow-migrate=true"} {
		t.Run(migrate, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"meta target-role=Stopped "+migrate+preferNode3)
			c.write("hook-start-node3", 0o644,
				"setsid -w sh -c 'touch waiting; until [ -e resume ]; do sleep 0.1; done; touch active-node3'")
			c.write("hook-migrate_from-node1", 0o644, "sleep 5")
			c.run(1, "crm resource start svc")
			c.awaitCreation("waiting")
			c.restartExecutorOfNode3(syscall.SIGKILL)
			c.awaitService(3)
			c.awaitIdle(1)
			c.loadConfig(1, "location home svc 100: node1")
			c.awaitService(1)
			c.write("resume", 0o644, "")
			c.checkAtMostOneInstance(5 * time.Second)
		})
	}
}

// This test checks that a daemon that was launched by a successful promotion does not make the later demotion
// fail. The exit code 190, which means "active but degraded", also counts as a success.
func TestDaemonStartedByPromotionDoesNotMakeDemotionFail(t *testing.T) {
	for _, code := range []string{"0", "190"} {
		t.Run(code, func(t *testing.T) {
			c := newHookedCluster(t, hookedClone)
			c.write("hook-promote-node3", 0o644, "setsid sleep 300 &\ntouch promoted-node3; exit "+code)
			c.setPromotionScore(3, "100")
			c.awaitCreation("promoted-node3")
			c.awaitIdle(1)
			c.setPromotionScore(1, "1000")
			c.awaitCreation("promoted-node1")
			c.awaitIdle(1)
			if strings.Contains(c.read("actions.log"), "stop node3") {
				t.Errorf("a healthy instance was stopped:\n%s", c.run(1, "crm_mon -1"))
			}
		})
	}
}

// executorDisturbances lists ways to interrupt an operation on node3, or to erase its history.
var executorDisturbances = map[string]func(*cluster){
	"crash":   func(c *cluster) { c.restartExecutorOfNode3(syscall.SIGKILL) },
	"restart": func(c *cluster) { c.restartExecutorOfNode3(syscall.SIGTERM) },
	"refresh": func(c *cluster) { c.run(1, "crm_resource --refresh -r svc -N node3") },
}

func TestSwitchoverSurvivesExecutorRestartOrRefresh(t *testing.T) {
	for _, action := range []string{"notify", "demote"} {
		for title, disturb := range executorDisturbances {
			t.Run(title+" during "+action, func(t *testing.T) {
				c := newHookedCluster(t, hookedClone+"notify=true")
				c.setPromotionScore(3, "100")
				c.awaitCreation("promoted-node3")
				c.awaitIdle(1)
				c.write("hook-"+action+"-node3", 0o644, "sleep 4")
				c.write("hook-promote-node1", 0o644, "[ ! -e promoted-node3 ] || touch twice")
				c.setPromotionScore(1, "1000")
				c.awaitCreation("ran-" + action + "-node3")
				disturb(c)
				c.awaitCreation("promoted-node1")
				c.awaitIdle(1)
				if log := c.read("actions.log"); c.hasFile("twice") || c.fencings() > 0 || strings.Contains(log, "stop") {
					t.Errorf("promoted twice: %v, fencings: %d, actions:\n%s", c.hasFile("twice"), c.fencings(), log)
				}
			})
		}
	}
}

func TestInterruptedMigrationDoesNotDuplicateService(t *testing.T) {
	for title, disturb := range executorDisturbances {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"meta allow-migrate=true"+preferNode3)
			c.write("hook-migrate_to-node3", 0o644, "mv active-node3 active-node1; sleep 6; exit 0")
			c.loadConfig(1, "location home svc 100: node1")
			c.awaitService(1)
			c.loadConfig(1, "location home svc 100: node2")
			disturb(c)
			c.checkAtMostOneInstance(10 * time.Second)
			c.awaitService(2)
		})
	}
}

// This test checks that the members of a group start and stop in order if the executor crashes or restarts during
// a slow start or stop. The slow member uses the Delay agent. Like the apache and mysql agents, Delay returns at
// once if an earlier call has already begun the same action.
func TestGroupKeepsOrderWhenExecutorRestartsDuringSlowAction(t *testing.T) {
	const (
		agent = "/usr/lib/ocf/resource.d/heartbeat/Delay"
		delay = 25 * time.Second
	)
	if _, err := os.Stat(agent); err != nil {
		t.Skip("the resource-agents package is not installed")
	}
	for _, tc := range []struct{ action, params, group, disturbance string }{
		{"start", "startdelay=25 stopdelay=0", "slow svc meta target-role=Stopped", "nothing"},
		{"start", "startdelay=25 stopdelay=0", "slow svc meta target-role=Stopped", "crash"},
		{"start", "startdelay=25 stopdelay=0", "slow svc meta target-role=Stopped", "restart"},
		{"stop", "startdelay=0 stopdelay=25", "svc slow", "nothing"},
		{"stop", "startdelay=0 stopdelay=25", "svc slow", "crash"},
		{"stop", "startdelay=0 stopdelay=25", "svc slow", "restart"},
	} {
		t.Run(tc.disturbance+" during "+tc.action, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.write("ocf/test/Delay", 0o755, "#!/bin/sh\nmkdir -p \"$HA_RSCTMP\"\nexec "+agent+" \"$@\"\n")
			c.loadConfig(1, hookedService+"\nprimitive slow ocf:test:Delay params mondelay=0 "+tc.params+
				" op start timeout=60s op stop timeout=60s\ngroup both "+tc.group+"\nlocation home both 100: node3")
			c.awaitIdle(1)
			began := time.Now()
			c.run(1, "crm resource "+tc.action+" both")
			c.pause(3 * time.Second)
			if disturb := executorDisturbances[tc.disturbance]; disturb != nil {
				disturb(c)
			}
			lab.Until(t, 2*limit, "the next action begins", c.fileContains("actions.log", tc.action+" node3"))
			if took := time.Since(began); took < delay {
				t.Errorf("the next %s began after %v, but the previous one takes %v", tc.action, took, delay)
			}
		})
	}
}

func TestFailedStartOrMigrationCannotCompleteAfterRecovery(t *testing.T) {
	for _, action := range []string{"start", "migrate_from"} {
		for _, code := range []string{"5", "7"} {
			t.Run(action+" returns "+code, func(t *testing.T) {
				meta := "meta migration-threshold=1"
				if action == "migrate_from" {
					meta += " allow-migrate=true"
				}
				c := newHookedCluster(t, hookedService+meta+preferNode3)
				c.write("hook-"+action+"-node1", 0o644,
					"rm -f active-node1; (until [ -e resume ]; do sleep 0.1; done; touch active-node1) &\nsleep 2; exit "+code)
				c.write("hook-stop-node1", 0o644, "sleep 4")
				c.loadConfig(1, "location home svc 100: node1")
				c.awaitCreation("ran-" + action + "-node1")
				c.loadConfig(1, "location home svc 100: node2")
				c.awaitService(2)
				c.write("resume", 0o644, "")
				c.checkAtMostOneInstance(2 * time.Second)
			})
		}
	}
}

func TestResourceStaysBlockedAfterExecutorRestart(t *testing.T) {
	for _, disturbance := range []string{"crash", "restart"} {
		t.Run(disturbance, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"op start on-fail=block meta target-role=Stopped"+preferNode3)
			c.write("hook-start-node3", 0o644, "exit 1")
			c.run(1, "crm resource start svc")
			c.awaitOutput(1, "crm_mon -1", "blocked")
			executorDisturbances[disturbance](c)
			c.pause(6 * time.Second)
			if nodes := c.activeNodes(); len(nodes) > 0 {
				t.Fatalf("the blocked service was started on %v", nodes)
			}
			c.run(1, "crm resource cleanup svc")
			c.awaitService(3)
		})
	}
}

// This test checks that a failed stop gets its node fenced, even if a probe would report that the service is
// stopped. The daemon that the probe looks for has exited, but the failed stop might have left other parts of the
// service running.
func TestFailedStopFencesNodeAlthoughDaemonHasExited(t *testing.T) {
	for _, disturbance := range []string{"nothing", "crash", "restart"} {
		t.Run(disturbance, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+preferNode3)
			c.run(1, "crm_resource -r switch -p pcmk_delay_base -v 5s")
			c.awaitIdle(1)
			c.write("hook-stop-node3", 0o644, "rm active-node3; sleep 3; exit 1")
			c.loadConfig(1, "location home svc 100: node1")
			c.awaitCreation("ran-stop-node3")
			if disturb := executorDisturbances[disturbance]; disturb != nil {
				disturb(c)
			}
			c.awaitService(1)
			if c.fencings() == 0 {
				t.Errorf("the service has moved, but node3 was not fenced:\n%s", c.run(1, "crm_mon -1f"))
			}
		})
	}
}
