// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that a manual fencing request succeeds if the CIB daemon of the target hangs or is stopped. The
// request must also succeed if another node has been lost or is restarting its CIB daemon.
func TestManualFencingWorksDuringCIBDaemonOutage(t *testing.T) {
	t.Parallel()
	freeze := func(c *cluster, n int) {
		c.check(c.running[supervisor{n, "cibd"}].Process.Signal(syscall.SIGSTOP))
		c.signalProcesses(n, "cibd", syscall.SIGSTOP)
	}
	for title, tc := range map[string]struct {
		size  int
		fault func(*cluster)
	}{
		"control":         {2, func(*cluster) {}},
		"hung in pair":    {2, func(c *cluster) { freeze(c, 2) }},
		"stopped in pair": {2, func(c *cluster) { c.signal(2, "cibd", syscall.SIGTERM) }},
		"hung and loss":   {3, func(c *cluster) { freeze(c, 2); c.powerOff(3); c.pause(4 * time.Second) }},
		"hung and restart": {3, func(c *cluster) {
			freeze(c, 2)
			c.signalProcesses(3, "cibd", syscall.SIGKILL)
			c.pause(time.Second)
		}},
		"no quorum": {3, func(c *cluster) { c.powerOff(2, 3); c.pause(6 * time.Second) }},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, tc.size)
			for n := 1; n <= tc.size; n++ {
				c.startWithSeparateDaemon(n, "cibd")
				c.awaitOnline([]int{1, 2, 3}[:n]...)
			}
			c.loadConfig(1, fenceDevice+service+"\nlocation home svc 100: node2")
			c.awaitService(2)
			c.awaitIdle(1)
			tc.fault(c)
			before := c.fencings()
			request := c.spawn(1, "quorate", "stonith_admin", "--force", "--reboot", "node2")
			lab.Until(t, limit, "the device has run", func() error {
				if c.fencings() == before {
					return errors.New("the device has not run")
				}
				return nil
			})
			c.powerOff(2)
			c.check(request.Wait())
		})
	}
}

// This test asks the cluster to power a node off, and then to power it on. The power-on request must not be executed
// first. The cluster is allowed to refuse the power-on request instead.
func TestPowerOnDoesNotOvertakePowerOff(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithSeparateCIBs(t, powerStrip("a", "a", 3))
		c.signal(3, "messagingd,lrmd,pengined,transitiond,crmd", syscall.SIGTERM)
		c.awaitIdle(1)
		if faulty {
			c.signal(1, "cibd", syscall.SIGTERM)
		}
		c.spawn(2, "quorate", "stonith_admin", "--fence", "node3")
		c.pause(time.Second)
		want := "a on 3\n"
		if out, err := c.try(2, "stonith_admin --unfence node3"); faulty && strings.Contains(out, "is being fenced") {
			want = "a off 3\n"
		} else {
			c.check(err)
		}
		if faulty {
			c.startDaemons(1, "cibd")
		}
		c.pause(6 * time.Second)
		if log := c.read("outlets.log"); !strings.HasSuffix(log, want) {
			t.Errorf("the last action is not %q:\n%s", want, log)
		}
	})
}

// This test requests the fencing of a node while the cluster is already fencing that node automatically. The request
// must be merged with the running operation. The request must not fence the node a second time after its reboot, even
// if the DC's CIB daemon is down when the request arrives.
func TestManualRequestIsMergedWithFencingInProgress(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithSeparateCIBs(t, fenceDevice+service+preferNode3)
		c.awaitService(3)
		c.write("hold-fencing", 0o644, "")
		c.powerOff(3)
		c.awaitText("fencing.log", "fenced")
		if faulty {
			c.signal(1, "cibd", syscall.SIGTERM)
		}
		c.spawn(2, "quorate", "stonith_admin", "--reboot", "node3")
		c.pause(time.Second)
		c.inNamespace("rm", c.path("hold-fencing"))
		c.pause(300 * time.Millisecond)
		c.start(3)
		c.pause(1500 * time.Millisecond)
		if faulty {
			c.startDaemons(1, "cibd")
		}
		c.pause(8 * time.Second)
		if n := c.fencings(); n != 1 {
			t.Errorf("node3 was fenced %d times", n)
		}
	})
}

// This test checks that a node keeps its resources while its restarted CIB daemon waits to synchronize with a peer. A
// node stops its resources and leaves the cluster if its CIB daemon is down for too long. The wait for the peer must
// therefore not be added to the daemon's downtime.
func TestNodeKeepsResourcesWhileCIBDaemonSynchronizes(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithSeparateCIBs(t, fenceDevice+service+preferNode3)
		c.awaitService(3)
		c.signal(3, "cibd", syscall.SIGTERM)
		c.pause(13 * time.Second)
		if faulty {
			c.signalProcesses(2, "cibd", syscall.SIGSTOP)
		}
		c.startDaemons(3, "cibd")
		c.pause(7 * time.Second)
		c.signalProcesses(2, "cibd", syscall.SIGCONT)
		c.pause(5 * time.Second)
		if strings.Contains(c.read("actions.log"), "stop node3") || c.fencings() > 0 {
			t.Errorf("%d fencings after:\n%s", c.fencings(), c.read("actions.log"))
		}
	})
}

// This test checks that a node does not count as fenced if the wrong outlet of a power strip was switched. While
// node1 is down, an administrator corrects node3's outlet number in the device's configuration. Node1 then starts
// alone with its outdated CIB, and the administrator asks node1 to fence node3. Once node1 has regained quorum and
// received the current CIB, node3 must be fenced through the correct outlet.
func TestFencingIsRepeatedAfterWrongOutletWasSwitched(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := outletCluster(t, powerStrip("a", "a", 4))
		c.stop(1)
		c.loadConfig(2, powerStrip("a", "a", 3))
		c.awaitIdle(2)
		c.signalProcesses(3, "", syscall.SIGSTOP)
		c.powerOff(2)
		c.start(1)
		c.awaitOutput(1, "crmadmin -D", "node1")
		if faulty {
			c.pause(2 * time.Second)
			t.Log(c.try(1, "stonith_admin --reboot node3 --force"))
		}
		c.start(2)
		c.awaitCreation("active-node1")
		if log := c.read("outlets.log"); !strings.Contains(log, "a reboot 3") {
			t.Errorf("the service is active on %v after only: %s", c.activeNodes(), log)
		}
	})
}

// This test checks that refused manual fencing requests do not delay automatic fencing. The requests never reach a
// fence device, so they must not cause the backoff that follows a failed fencing attempt.
func TestRefusedManualRequestsDoNotDelayAutomaticFencing(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := outletCluster(t, powerStrip("a", "a", 3))
		c.stop(1)
		c.powerOff(2, 3)
		c.start(1)
		c.startDaemons(2, "messagingd")
		c.awaitOutput(1, "crm_mon -1", "Recovery Blocked")
		if faulty {
			for range 7 {
				c.spawn(1, "quorate", "stonith_admin", "--reboot", "node3")
			}
			t.Log(c.try(1, "stonith_admin --reboot node3"))
		}
		began := time.Now()
		c.startDaemons(2, "cibd,lrmd,pengined,transitiond,crmd")
		c.awaitService(1, 2)
		if d := time.Since(began); d > 25*time.Second {
			t.Errorf("the recovery took %v", d)
		}
	})
}

// This test checks that a fencing request is answered while the DC is shutting down. The stop of a resource might
// depend on that fencing.
func TestFencingRequestIsAnsweredDuringShutdownOfDC(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 2)
		c.startWithSeparateDaemon(1, "pengined")
		c.awaitOnline(1)
		c.start(2)
		c.awaitOnline(1, 2)
		c.loadConfig(1, fenceDevice+service+" op stop timeout=120s\nlocation home svc 100: node1")
		c.awaitService(1)
		c.stop(2)
		c.write("slow-stop", 0o644, "25")
		if faulty {
			c.signal(1, "pengined", syscall.SIGTERM)
		}
		c.check(c.running[supervisor{1, "messagingd,cibd,lrmd,transitiond,crmd"}].Process.Signal(syscall.SIGTERM))
		c.awaitText("actions.log", "stop node1")
		c.run(1, "stonith_admin --reboot node2")
	})
}
