// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
)

// The tests in this file interrupt real agents, or let them leave processes behind.

const hookedClone = hookedService + "op monitor interval=3s role=Promoted meta migration-threshold=1\n" +
	"clone db svc meta promotable=true "

const awaitResume = "until [ -e resume ]; do sleep 0.2; done"

// newTicketSite starts a cluster of one node, whose executor runs under a separate supervisor.
func newTicketSite(t *testing.T, config string) *cluster {
	c := newCluster(t, 1)
	c.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", c.Dir))
	c.startWithSeparateDaemon(1, "lrmd")
	c.awaitOnline(1)
	c.loadConfig(1, fenceDevice+config)
	c.awaitIdle(1)
	return c
}

// This test checks that a live migration cannot complete after its source has been cut off from storage. The agent's
// migrate_to waits for a command that moves the service. The source's executor dies and stays away, so the node is
// fenced once migrate_to has timed out, and the service is recovered on a third node. The command must be dead by
// then, although it runs in a session of its own, as it does under "su -c" or "runuser -c".
func TestMigrationCommandDoesNotOutliveItsTimeoutIfExecutorDies(t *testing.T) {
	c := newCluster(t, 3, "token: 5000")
	c.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", c.Dir))
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_disk", 0o755, strings.ReplaceAll(diskAgent, "@DIR@", c.Dir))
	}
	c.start(1, 2)
	c.startWithSeparateDaemon(3, "lrmd")
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, `primitive disk stonith:fence_disk params pcmk_host_list="node1 node2 node3" meta provides=unfencing`+"\n"+
		hookedService+"op migrate_to timeout=10s meta allow-migrate=true"+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)
	defer c.write("resume", 0o644, "")

	c.write("hook-migrate_to-node3", 0o644,
		"setsid --wait sh -c 'touch migrating; "+awaitResume+"; mv active-node3 active-node1'; exit")
	c.loadConfig(1, "location away svc 500: node1")
	c.awaitCreation("migrating")
	c.loadConfig(1, "location away svc 500: node2")
	c.signal(3, "lrmd", syscall.SIGKILL)
	// The fenced node cannot stop the service, so the recovery also waits until that node has given up and left.
	lab.Until(t, 2*limit, "the service runs on node2", func() error {
		_, err := os.Stat(c.path("active-node2"))
		return err
	})
	c.write("resume", 0o644, "")
	c.pause(2 * time.Second)
	if c.hasFile("active-node1") && c.hasFile("active-node2") {
		t.Errorf("the service runs on node1 and node2; fencing log:\n%s", c.read("fencing.log"))
	}
}

// This test checks that a failed promotion cannot complete after another node has been promoted. The promotion on node3
// takes the service down and fails, but leaves a process that could still bring the service up in the promoted role.
func TestFailedPromotionCannotCompleteAfterFailover(t *testing.T) {
	c := newHookedCluster(t, hookedClone)
	c.write("hook-promote-node3", 0o644, "rm active-node3\n("+awaitResume+"; touch active-node3 promoted-node3) &\nexit 1")
	c.write("hook-stop-node3", 0o644, "sleep 6")
	c.setPromotionScore(3, "100")
	c.setPromotionScore(1, "10")
	c.awaitCreation("promoted-node1")
	c.write("resume", 0o644, "")
	c.pause(time.Second)
	if c.hasFile("promoted-node3") {
		t.Errorf("two nodes are promoted:\n%s", c.run(1, "crm_mon -1"))
	}
}

// This test checks that an interrupted start cannot activate the service on node3 after the service has migrated to
// node1. The start has a child process in a separate session, which waits before it activates the service. The executor
// crashes during the start, and the child process is still waiting when the repeated start finishes.
func TestInterruptedStartCannotCompleteAfterMove(t *testing.T) {
	c := newHookedCluster(t, hookedService+"meta target-role=Stopped allow-migrate=true"+preferNode3)
	c.write("hook-start-node3", 0o644, "setsid -w sh -c 'touch waiting; "+awaitResume+"; touch active-node3'")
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
}

// This test checks that a leftover process of a failed action cannot make a resource active or promoted on two nodes. A
// start or promotion fails on node3, but leaves a background process running. The cluster reacts with a stop or
// demotion. While that action is running, the executor crashes, and the background process completes the failed action.
func TestLeftoverProcessCannotDuplicateServiceAfterExecutorCrash(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ action, undo, state string }{{"start", "stop", "active"}, {"promote", "demote", "promoted"}} {
		t.Run(tc.undo, func(t *testing.T) {
			config := hookedService + "meta target-role=Stopped" + preferNode3 + "\nlocation second svc 10: node1"
			if tc.action == "promote" {
				config = hookedService + "op promote on-fail=demote\nclone db svc meta promotable=true"
			}
			c := newHookedCluster(t, config)
			file := tc.state + "-node3"
			c.write("hook-"+tc.action+"-node3", 0o644, "("+awaitResume+"; touch "+file+") &\nexit 1")
			c.write("hook-"+tc.undo+"-node3", 0o644, "rm -f "+file+"; sleep 5; touch resume; sleep 2; exit 0")
			if tc.action == "promote" {
				c.setPromotionScore(3, "100")
			} else {
				c.run(1, "crm resource start svc")
			}
			c.awaitCreation("ran-" + tc.undo + "-node3")
			c.write("hook-"+tc.action+"-node1", 0o644, "[ ! -e "+file+" ] || touch twice")
			c.setPromotionScore(1, "1000")
			c.restartExecutorOfNode3(syscall.SIGKILL)
			c.awaitCreation(tc.state + "-node1")
			c.pause(5 * time.Second)
			if c.hasFile("twice") {
				t.Errorf("two nodes were %s:\n%s", tc.state, c.run(1, "crm_mon -1"))
			}
		})
	}
}

// This test checks that a daemon that was launched by a successful promotion does not make the later demotion fail. The
// promotion exits with 190, which means "active but degraded" and also counts as a success.
func TestDaemonStartedByPromotionDoesNotMakeDemotionFail(t *testing.T) {
	c := newHookedCluster(t, hookedClone)
	c.write("hook-promote-node3", 0o644, "setsid sleep 300 &\ntouch promoted-node3; exit 190")
	c.setPromotionScore(3, "100")
	c.awaitCreation("promoted-node3")
	c.awaitIdle(1)
	c.setPromotionScore(1, "1000")
	c.awaitCreation("promoted-node1")
	c.awaitIdle(1)
	if strings.Contains(c.read("actions.log"), "stop node3") {
		t.Errorf("a healthy instance was stopped:\n%s", c.run(1, "crm_mon -1"))
	}
}

// This test checks that a failed stop gets its node fenced, even if the preceding start has left a process behind. The
// stop removes the service's PID file before it fails, so a repeated stop would wrongly report success.
func TestLeftoverProcessDoesNotHideFailedStop(t *testing.T) {
	c := newHookedCluster(t, hookedService+"meta target-role=Stopped"+preferNode3)
	c.write("hook-start-node3", 0o644, "sleep 100 &\ntouch active-node3; exit 1")
	c.write("hook-stop-node3", 0o644, "rm active-node3; exit 5")
	c.run(1, "crm resource start svc")
	c.awaitCreation("ran-stop-node3")
	c.awaitText("fencing.log", "fenced")
}

// This test checks that the failure of a stop reaches the cluster although the executor that began the stop is gone.
// The stop removes the service's PID file before it fails, so a repeated stop would wrongly report success.
func TestFailedStopFencesNodeDespiteExecutorRestart(t *testing.T) {
	t.Parallel()
	for fault, seconds := range map[string]string{"hang": "3", "both crash": "8"} {
		t.Run(fault, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"op stop timeout=60s"+preferNode3)
			c.run(1, "crm_resource -r switch -p pcmk_delay_base -v 5s")
			c.awaitIdle(1)
			c.write("hook-stop-node3", 0o644, "rm active-node3; sleep "+seconds+"; exit 1")
			c.loadConfig(1, "location home svc 100: node1")
			c.awaitCreation("ran-stop-node3")
			handoverFaults[fault](c)
			c.awaitService(1)
			if c.fencings() == 0 {
				t.Errorf("the service has moved, but node3 was not fenced:\n%s", c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test checks that a refresh does not hide the failure of a stop that is still running. The executor of node3
// crashes during the stop, but the agent keeps running. An administrator refreshes the resource, and the stop fails
// afterward. Node3 must be fenced.
func TestRefreshDoesNotHideFailedStopAfterExecutorCrash(t *testing.T) {
	c := newHookedCluster(t, hookedService+"op stop timeout=90s start-delay=6s"+preferNode3)
	c.write("hook-stop-node3", 0o644, "rm active-node3; "+awaitResume+"; exit 1")
	c.loadConfig(1, "location home svc 100: node1")
	c.awaitCreation("ran-stop-node3")
	c.restartExecutorOfNode3(syscall.SIGKILL)
	c.pause(3 * time.Second)
	c.run(1, "crm_resource --refresh -r svc -N node3")
	c.pause(2 * time.Second)
	c.write("resume", 0o644, "")
	c.awaitService(1)
	if c.fencings() == 0 {
		t.Errorf("the service has moved, but node3 was not fenced:\n%s", c.read("actions.log"))
	}
}

// This test checks that a stop runs to its end if it takes longer than the executor waits for it at a clean restart.
func TestSlowStopFinishesDespiteExecutorRestart(t *testing.T) {
	c := newHookedCluster(t, hookedService+"timeout=5s op stop timeout=90s"+preferNode3)
	c.write("hook-stop-node3", 0o644, "rm active-node3; sleep 40; touch finished")
	c.loadConfig(1, "location home svc 100: node1")
	c.awaitCreation("ran-stop-node3")
	handoverFaults["restart"](c)
	c.awaitService(1)
	if !c.hasFile("finished") || c.fencings() > 0 {
		t.Errorf("stop finished: %v, fencings: %d", c.hasFile("finished"), c.fencings())
	}
}

// This test checks that the members of a group start and stop in order if the executor crashes during a slow start or
// stop. The slow member uses the Delay agent. Like the apache and mysql agents, Delay returns at once if an earlier
// call has already begun the same action.
func TestGroupKeepsOrderWhenExecutorRestartsDuringSlowAction(t *testing.T) {
	const (
		agent = "/usr/lib/ocf/resource.d/heartbeat/Delay"
		delay = 12 * time.Second
	)
	if _, err := os.Stat(agent); err != nil {
		tier.Missing(t, "the package resource-agents is not installed; make test-full installs it")
	}
	t.Parallel()
	for _, tc := range []struct{ action, params, group string }{
		{"start", "startdelay=12 stopdelay=0", "slow svc meta target-role=Stopped"},
		{"stop", "startdelay=0 stopdelay=12", "svc slow"},
	} {
		t.Run(tc.action, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.write("ocf/test/Delay", 0o755, "#!/bin/sh\nmkdir -p \"$HA_RSCTMP\"\nexec "+agent+" \"$@\"\n")
			c.loadConfig(1, hookedService+"\nprimitive slow ocf:test:Delay params mondelay=0 "+tc.params+
				" op start timeout=60s op stop timeout=60s\ngroup both "+tc.group+"\nlocation home both 100: node3")
			c.awaitIdle(1)
			began := time.Now()
			c.run(1, "crm resource "+tc.action+" both")
			c.pause(3 * time.Second)
			c.restartExecutorOfNode3(syscall.SIGKILL)
			c.awaitText("actions.log", tc.action+" node3")
			if took := time.Since(began); took < delay {
				t.Errorf("the next %s began after %v, but the previous one takes %v", tc.action, took, delay)
			}
		})
	}
}

// This test checks that the cluster waits for the stop that undoes an interrupted start. The executor of node3 crashes
// during the start, and the administrator bans the service from node3 during the slow stop that follows. The service
// must not start elsewhere before that stop has ended.
func TestDCWaitsUntilInterruptedStartIsUndone(t *testing.T) {
	c := newHookedCluster(t, hookedService+"meta target-role=Stopped"+preferNode3)
	c.write("hook-start-node3", 0o644, "touch active-node3; sleep 18")
	c.write("hook-stop-node3", 0o644, "sleep 8")
	c.run(1, "crm resource start svc")
	c.awaitCreation("active-node3")
	c.restartExecutorOfNode3(syscall.SIGKILL)
	c.awaitCreation("ran-stop-node3")
	c.loadConfig(1, "location away svc -inf: node3")
	c.checkAtMostOneInstance(10 * time.Second)
	c.awaitService(1, 2)
	if c.fencings() > 0 {
		t.Errorf("a node was fenced:\n%s", c.run(1, "crm_mon -1f"))
	}
}

// This test grants and revokes a ticket while the executor is down. The start that the grant has caused must not begin
// when the executor returns, because another site may hold the ticket by then.
func TestUndeliveredStartDoesNotBeginAfterTicketIsRevoked(t *testing.T) {
	c := newTicketSite(t, hookedService+"\nrsc_ticket needs-site site: svc loss-policy=stop")
	c.signal(1, "lrmd", syscall.SIGKILL)
	c.run(1, "crm_ticket --ticket site --grant --force")
	c.awaitOutput(1, "cibadmin --query --scope status", `operation_key="svc_start_0"`)
	c.run(1, "crm_ticket --ticket site --revoke --force")
	c.pause(5 * time.Second)
	c.startDaemons(1, "lrmd")
	c.awaitText("node1.log", "the executor restarted")
	c.pause(4 * time.Second)
	if actions := c.read("actions.log"); strings.Contains(actions, "start node1") {
		t.Errorf("the service was started more than 5 s after its ticket was revoked:\n%s", actions)
	}
}

func TestRunningResourceIsFoundWhenJournalDiskIsFull(t *testing.T) {
	c := newCluster(t, 3)
	journal := c.path("node3/run/quorate/lrmd")
	c.check(os.MkdirAll(journal, 0o700))
	c.check(syscall.Mount("tmpfs", journal, "tmpfs", 0, "size=256k"))
	c.start(1, 2)
	c.startWithSeparateDaemon(3, "lrmd")
	c.awaitOnline(1, 2, 3)
	// The parameter "padding" has 4096 bytes. It enlarges the service's records in the executor's journal, so that each
	// record needs a new page in the file system.
	c.loadConfig(1, noFencing+service+" padding="+strings.Repeat("x", 4096)+
		" meta target-role=Stopped resource-stickiness=1000 op monitor interval=2s"+preferNode3)
	c.awaitIdle(1)
	if os.WriteFile(journal+"/filler", make([]byte, 1<<20), 0o600) == nil {
		t.Fatal("the file system is not full")
	}
	c.run(1, "crm_resource -r svc --meta -p target-role -v Started")
	c.awaitService(3)
	c.awaitIdle(1)
	c.check(os.Remove(journal + "/filler"))
	c.loadConfig(1, "location home svc 100: node1")
	c.awaitIdle(1)
	c.pause(5 * time.Second)
	c.signal(3, "lrmd", syscall.SIGKILL)
	c.startDaemons(3, "lrmd")
	c.checkAtMostOneInstance(10 * time.Second)
	c.awaitService(1, 3)
}

// hangDirectory makes every access to a directory block, as it would on an NFS mount whose server is down.
func (c *cluster) hangDirectory(dir string) {
	fd, err := syscall.Open("/dev/fuse", syscall.O_RDWR|syscall.O_CLOEXEC, 0)
	if err != nil {
		tier.Missing(c.t, "this test needs /dev/fuse: %v", err)
	}
	c.t.Cleanup(func() {
		_ = syscall.Close(fd)
		_ = syscall.Unmount(c.path(dir), syscall.MNT_DETACH)
	})
	c.check(syscall.Mount("hung", c.path(dir), "fuse", 0, fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0", fd)))
}

// This test checks that a monitor times out and recovery begins if an init script depends on a volume that hangs. In
// one case, the file in /etc/init.d is a symbolic link to a script on the volume. In the other case, only the script's
// interpreter is on the volume.
func TestMonitorTimesOutIfInitScriptIsOnAHungFileSystem(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"link", "interpreter"} {
		t.Run(kind, func(t *testing.T) {
			c := newHookedCluster(t, "")
			for _, node := range []string{"node1", "node2", "node3"} {
				script, entry := "volume-"+node+"/app", node+"/etc/init.d/app"
				c.write(script, 0o755, "#!/bin/sh\nf="+c.path("active-"+node)+
					"\ncase $1 in start) touch $f;; stop) rm -f $f;; status) [ -e $f ] || exit 3;; esac\n")
				shell := c.path("volume-"+node, "sh")
				c.check(os.Symlink("/bin/sh", shell))
				c.write(entry, 0o755, strings.Replace(c.read(script), "/bin/sh", shell, 1))
				if kind == "link" {
					c.check(os.Remove(c.path(entry)))
					c.check(os.Symlink(c.path(script), c.path(entry)))
				}
			}
			c.loadConfig(1, "primitive svc lsb:app op monitor interval=2s timeout=3s op stop timeout=3s"+preferNode3)
			c.awaitService(3)
			c.awaitIdle(1)
			c.pause(time.Second)
			c.hangDirectory("volume-node3")
			c.check(os.Remove(c.path("active-node3")))
			lab.Until(t, 40*time.Second, "the recovery begins", func() error {
				if c.fencings() == 0 && len(c.activeNodes()) == 0 {
					return fmt.Errorf("the service runs nowhere:\n%s", c.run(1, "crm_mon -1f"))
				}
				return nil
			})
		})
	}
}

// This test checks that a stop timeout of about 30 years does not overflow any daemon's timer.
func TestHugeStopTimeoutCausesNoFencing(t *testing.T) {
	c := newHookedCluster(t, hookedService+"op stop timeout=999999999"+preferNode3)
	c.loadConfig(1, "location home svc 100: node1")
	c.awaitService(1)
	if c.fencings() > 0 {
		t.Errorf("node3 was fenced:\n%s", c.run(1, "crm_mon -1f"))
	}
}

func TestExitReasonWithInvalidCharactersIsRecorded(t *testing.T) {
	c := clusterWithService(t)
	c.write("ocf/test/service", 0o755, strings.Replace(c.read("ocf/test/service"), "case $1 in",
		`printf 'ocf-exit-reason:\033[1m\377\357\277\276\000x\n' >&2`+"\ncase $1 in", 1))
	c.loadConfig(1, service+" op monitor interval=1s")
	c.awaitIdle(1)
	c.inNamespace("rm", c.path("active-node3"))
	lab.Until(t, limit/3, "the service is recovered", c.runsOn(3))
}
