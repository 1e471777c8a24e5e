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

	"github.com/quorate/quorate/test/e2e/lab"
)

// hangDirectory makes every access to a directory block, as it would on an NFS mount whose server is down.
func (c *cluster) hangDirectory(dir string) {
	fd, err := syscall.Open("/dev/fuse", syscall.O_RDWR|syscall.O_CLOEXEC, 0)
	if err != nil {
		c.t.Skipf("FUSE is not available: %v", err)
	}
	c.t.Cleanup(func() {
		_ = syscall.Close(fd)
		_ = syscall.Unmount(c.path(dir), syscall.MNT_DETACH)
	})
	c.check(syscall.Mount("hung", c.path(dir), "fuse", 0, fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0", fd)))
}

// This test checks that a monitor times out and recovery begins if an init script depends on a volume that hangs.
// In the control case, the file in /etc/init.d is a wrapper that calls a script on the volume. In the second case,
// the file is a symbolic link to that script. In the third case, only the script's interpreter is on the volume.
func TestMonitorTimesOutIfInitScriptIsOnAHungFileSystem(t *testing.T) {
	for _, kind := range []string{"wrapper", "link", "interpreter"} {
		t.Run(kind, func(t *testing.T) {
			c := newHookedCluster(t, "")
			for _, node := range []string{"node1", "node2", "node3"} {
				script, entry := "volume-"+node+"/app", node+"/etc/init.d/app"
				c.write(script, 0o755, "#!/bin/sh\nf="+c.path("active-"+node)+
					"\ncase $1 in start) touch $f;; stop) rm -f $f;; status) [ -e $f ] || exit 3;; esac\n")
				c.write(entry, 0o755, "#!/bin/sh\nexec "+c.path(script)+" $1\n")
				if kind == "interpreter" {
					shell := c.path("volume-"+node, "sh")
					c.check(os.Symlink("/bin/sh", shell))
					c.write(entry, 0o755, strings.Replace(c.read(script), "/bin/sh", shell, 1))
				}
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

// This test checks that a node is not fenced if its executor is interrupted twice during a slow stop. An operation
// counts as failed only when it is interrupted for the third time.
func TestSlowStopSurvivesTwoInterruptions(t *testing.T) {
	for _, first := range []string{"crash", "restart"} {
		t.Run(first, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"op stop timeout=120s"+preferNode3)
			c.write("hook-stop-node3", 0o644, "until [ -e resume ]; do sleep 0.2; done")
			c.loadConfig(1, "location home svc 100: node1")
			c.awaitCreation("ran-stop-node3")
			for _, fault := range []string{first, "crash"} {
				handoverFaults[fault](c)
				c.pause(8 * time.Second)
			}
			c.write("resume", 0o644, "")
			if c.fencings() > 0 {
				t.Fatalf("node3 was fenced:\n%s", c.run(1, "crm_mon -1f"))
			}
			c.awaitService(1)
		})
	}
}

func TestHugeStopTimeoutCausesNoFencing(t *testing.T) {
	for _, timeout := range []string{"9999", "999999999"} {
		t.Run(timeout, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"op stop timeout="+timeout+preferNode3)
			c.loadConfig(1, "location home svc 100: node1")
			c.pause(4 * time.Second)
			if c.fencings() > 0 {
				t.Fatalf("node3 was fenced:\n%s", c.run(1, "crm_mon -1f"))
			}
			c.awaitService(1)
		})
	}
}

// This test checks that a failed stop gets its node fenced, even if the preceding start has left a process behind.
// The stop removes the service's PID file before it fails, so a repeated stop would wrongly report success.
func TestLeftoverProcessDoesNotHideFailedStop(t *testing.T) {
	for title, helper := range map[string]string{"control": "", "leftover": "sleep 100 &\n"} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"meta target-role=Stopped"+preferNode3)
			c.write("hook-start-node3", 0o644, helper+"touch active-node3; exit 1")
			c.write("hook-stop-node3", 0o644, "rm active-node3; exit 5")
			c.run(1, "crm resource start svc")
			c.awaitCreation("ran-stop-node3")
			c.pause(6 * time.Second)
			if c.fencings() == 0 {
				t.Errorf("node3 was not fenced, and the service runs on %v:\n%s", c.activeNodes(), c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test restarts the executor while a clone instance is stopping. The stop action survives the restart, and a later
// clone notification must not kill it. The first stop action takes 35 s. A repeated stop action returns immediately, as
// it does with the Delay agent. The clone depends on a second clone, which must not stop until the first stop action
// has finished.
func TestCloneNotificationDoesNotAbortAStopThatOutlivedTheExecutor(t *testing.T) {
	for _, title := range []string{
		"notify=false restart and controller crash",
		"notify=true restart and controller crash",
		"notify=true restart",
		"notify=true both crash",
	} {
		t.Run(title, func(t *testing.T) {
			notify, fault, _ := strings.Cut(title, " ")
			c := newHookedCluster(t, "primitive base ocf:test:service params mark=base\nclone bases base meta interleave=true\n"+
				hookedService+"timeout=5s op stop timeout=90s\nclone db svc meta interleave=true "+notify+
				"\norder layers Mandatory: bases db")
			c.write("hook-stop-node3", 0o644, "rm active-node3; sleep 35; touch finished")
			c.run(1, "crm_standby -N node3 -v on")
			c.awaitCreation("ran-stop-node3")
			handoverFaults[fault](c)
			lab.Until(t, limit, "the prerequisite stops", func() error {
				if c.hasFile("base-node3") {
					return os.ErrExist
				}
				return nil
			})
			if !c.hasFile("finished") {
				t.Errorf("the prerequisite has stopped, but the stop of its dependent never finished:\n%s", c.run(1, "crm_mon -1f"))
			}
		})
	}
}

func TestCloneWithNotificationsStaysBlockedAfterExecutorRestart(t *testing.T) {
	for _, action := range []string{"demote", "stop"} {
		for _, fault := range []string{"control", "restart"} {
			t.Run(action+"-"+fault, func(t *testing.T) {
				c := newHookedCluster(t, hookedService+"op "+action+" on-fail=block\nclone db svc meta promotable=true notify=true")
				c.setPromotionScore(3, "100")
				c.setPromotionScore(1, "10")
				c.awaitCreation("promoted-node3")
				c.awaitIdle(1)
				c.write("hook-"+action+"-node3", 0o644, "rm -f active-node3; exit 1")
				c.run(1, "crm_standby -N node3 -v on")
				c.awaitOutput(1, "crm_mon -1", "blocked")
				c.pause(2 * time.Second)
				for i := 0; fault == "restart" && i < 2; i++ {
					handoverFaults[fault](c)
					c.pause(4 * time.Second)
				}
				if status := c.run(1, "crm_mon -1"); !strings.Contains(status, "blocked") {
					t.Errorf("the block has ended:\n%s", status)
				}
			})
		}
	}
}

// This test checks that a refresh does not hide the outcome of an action that was running when the executor
// crashed. The refresh is requested while the executor is down. If the action was a start, the cluster must stop
// the service without fencing. If the action was a stop, which fails in this test, the cluster must fence the
// node.
func TestRefreshDoesNotHideActionResultWhileExecutorIsDown(t *testing.T) {
	for _, action := range []string{"start", "stop"} {
		for _, command := range []string{"crm_mon -1", "crm_resource --refresh -r svc", "crm_resource --refresh"} {
			t.Run(action+" "+command, func(t *testing.T) {
				c := newHookedCluster(t, hookedService+"op stop timeout=60s meta target-role=Stopped"+preferNode3)
				if action == "stop" {
					c.run(1, "crm resource start svc")
					c.awaitIdle(1)
				}
				c.write("hook-start-node3", 0o644, "touch active-node3; sleep 15")
				c.write("hook-stop-node3", 0o644, map[string]string{"stop": "rm active-node3; sleep 7; exit 1"}[action])
				c.run(1, "crm resource "+action+" svc")
				c.awaitCreation("ran-" + action + "-node3")
				c.signal(3, "lrmd", syscall.SIGKILL)
				tool := c.spawn(1, strings.Fields("quorate "+command)...)
				c.pause(2 * time.Second)
				c.startDaemons(3, "lrmd")
				c.awaitText("node3.log", "the executor restarted")
				c.pause(9 * time.Second)
				_ = tool.Process.Kill()
				_ = tool.Wait()
				if !c.hasFile("ran-stop-node3") || (c.fencings() > 0) != (action == "stop") {
					t.Errorf("stopped: %v, fencings: %d\n%s", c.hasFile("ran-stop-node3"), c.fencings(), c.run(1, "crm_mon -1f"))
				}
			})
		}
	}
}

func TestExecutorRestartDuringRoleChangeCausesNoSecondPromotion(t *testing.T) {
	for _, action := range []string{"promote", "demote"} {
		for _, fault := range []string{"both crash", "restart and controller crash"} {
			t.Run(action+" "+fault, func(t *testing.T) {
				c := newHookedCluster(t, hookedService+"timeout=4s op "+action+" timeout=90s\nclone db svc meta promotable=true notify=true")
				c.write("hook-"+action+"-node3", 0o644, "touch promoted-node3; sleep 35")
				c.write("hook-stop-node3", 0o644, "sleep 3")
				c.write("hook-promote-node1", 0o644, "[ ! -e promoted-node3 ] || touch twice")
				c.setPromotionScore(3, "100")
				c.awaitCreation("promoted-node3")
				c.setPromotionScore(1, "1000")
				c.awaitCreation("ran-" + action + "-node3")
				handoverFaults[fault](c)
				c.awaitCreation("promoted-node1")
				if c.hasFile("twice") {
					t.Error("two nodes were promoted")
				}
			})
		}
	}
}

// In this test, a start fails and leaves a process behind. The slow stop that follows must not get the node fenced. The
// stop action contains a fixed sleep, so it takes 23 s every time it runs. Its timeout is 40 s.
func TestSlowStopAfterFailedStartCausesNoFencing(t *testing.T) {
	for title, helper := range map[string]string{"control": "", "leftover": "sleep 10 &\n"} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"op stop timeout=40s meta target-role=Stopped"+preferNode3)
			c.write("ocf/test/hooked", 0o755, strings.Replace(c.read("ocf/test/hooked"), "stop)", "stop) sleep 23;", 1))
			c.write("hook-start-node3", 0o644, helper+"exit 1")
			c.run(1, "crm resource start svc")
			lab.Until(t, limit, "the stop ends", func() error {
				if c.fencings() > 0 {
					t.Fatalf("node3 was fenced:\n%s", c.run(1, "crm_mon -1f"))
				}
				return c.runsOn(1, 2)()
			})
		})
	}
}
