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

// wantRecoveryOfKilledService kills the service on a node, and checks that it runs again within 40 s without a fencing.
func (c *cluster) wantRecoveryOfKilledService(node int) {
	c.t.Helper()
	c.check(os.Remove(c.path("active-" + name(node))))
	for began := time.Now(); len(c.activeNodes()) == 0; c.pause(200 * time.Millisecond) {
		if time.Since(began) > 40*time.Second {
			c.t.Errorf("the service is still down after 40 s:\n%s", c.run(1, "crm_mon -1f"))
			lab.Until(c.t, 2*limit, "the service runs", c.runsOn(1, 2, 3, 4))
			c.t.Logf("the recovery took %v", time.Since(began).Round(time.Second))
		}
	}
	if c.fencings() > 0 {
		c.t.Errorf("a healthy node was fenced:\n%s", c.run(1, "crm_mon -1f"))
	}
}

// This test checks that the DC can still recover a service after one of its daemons has
// crashed and restarted while another daemon was stalled. The stall lasts 2.5 s, which is
// longer than the timeout for connecting to a local daemon.
func TestRecoveryWorksAfterOneDaemonCrashesWhileAnotherStalls(t *testing.T) {
	for _, pair := range [][2]string{
		{"crmd", "messagingd"},
		{"crmd", "cibd"},
		{"crmd", "lrmd"},
		{"crmd", "pengined"},
		{"crmd", "transitiond"},
		{"cibd", "crmd"},
		{"lrmd", "crmd"},
		{"transitiond", "crmd"},
		{"messagingd", "cibd"},
		{"messagingd", "lrmd"},
	} {
		crashed, stalled := pair[0], pair[1]
		t.Run(crashed+" crashes while "+stalled+" stalls", func(t *testing.T) {
			c := newCluster(t, 3, "token: 5000")
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
			dc := c.currentDC()
			c.loadConfig(1, fenceDevice+service+" op monitor interval=1s\nlocation home svc 100: "+name(dc))
			c.awaitService(dc)
			c.awaitIdle(1)

			c.signalProcesses(dc, stalled, syscall.SIGSTOP)
			c.signalProcesses(dc, crashed, syscall.SIGKILL)
			c.pause(2500 * time.Millisecond)
			c.signalProcesses(dc, stalled, syscall.SIGCONT)
			c.pause(8 * time.Second)
			if c.fencings() > 0 || strings.Contains(c.read("actions.log"), "stop") {
				t.Fatalf("%d fencings; actions: %q\n%s", c.fencings(), c.read("actions.log"), c.run(1, "crm_mon -1f"))
			}
			c.wantRecoveryOfKilledService(dc)
		})
	}
}

// This test checks that a failed service is recovered in time even if the disk that holds the
// DC's saved scheduler inputs hangs. To simulate the hang, the test replaces the file
// pe-warn.last with a named pipe. The scheduler reads that file the first time that it plans a
// recovery from a failure.
func TestServiceIsRecoveredEvenIfSavingSchedulerInputHangs(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 3, "token: 5000")
		c.start(1, 2, 3)
		c.awaitOnline(1, 2, 3)
		c.loadConfig(1, fenceDevice+service+" op monitor interval=1s"+preferNode3)
		c.awaitService(3)
		c.awaitIdle(1)
		if faulty {
			file := c.path(name(c.currentDC()), "var/lib/pacemaker/pengine/pe-warn.last")
			c.check(os.RemoveAll(file))
			c.check(syscall.Mkfifo(file, 0o640))
		}
		c.wantRecoveryOfKilledService(3)
	})
}
