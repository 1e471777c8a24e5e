// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/bare"
)

// fillLogPipe fills a daemon's log pipe. It writes in several rounds, so that any buffers
// downstream of the pipe fill up too. This only saves time, because the daemon's own messages
// would eventually fill the pipe.
func (c *cluster) fillLogPipe(node int, daemon string) {
	pid := bare.Processes(c.path(name(node)), daemon)[0]
	fd, err := syscall.Open(fmt.Sprintf("/proc/%d/fd/2", pid), syscall.O_WRONLY|syscall.O_NONBLOCK, 0)
	c.check(err)
	defer syscall.Close(fd)
	for range 6 {
		for range 2000 {
			_, _ = syscall.Write(fd, []byte("an ordinary line that waits for a reader of the output\n"))
		}
		c.pause(100 * time.Millisecond)
	}
}

// This test starts a node with "quorate run", and then blocks the process that reads the command's output. The node
// must not be fenced.
func TestBlockedOutputOfSupervisorCausesNoFencing(t *testing.T) {
	c := newCluster(t, 3)
	r, w, err := os.Pipe()
	c.check(err)
	defer r.Close()
	defer w.Close()
	cmd := c.Node(3).Command(context.Background(), "quorate", "run", "--root", c.path(name(3)))
	cmd.Stdout, cmd.Stderr = w, w
	c.check(cmd.Start())
	go func() { _, _ = io.Copy(io.Discard, r) }()
	c.start(1, 2)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+service+preferNode3)
	c.awaitIdle(1)
	c.check(r.SetReadDeadline(time.Now()))
	c.fillLogPipe(3, "messagingd")
	c.stop(2)
	c.start(2)
	c.pause(25 * time.Second)
	if history := c.run(1, "stonith_admin --history *"); strings.Contains(history, "node3") {
		t.Errorf("node3 was fenced: %s", history)
	}
}

// This test checks that the DC can still recover a service after its controller has crashed and restarted while its
// messaging daemon was stalled. The stall is longer than the timeout for connecting to a local daemon.
func TestRecoveryWorksAfterOneDaemonCrashesWhileAnotherStalls(t *testing.T) {
	c := newCluster(t, 3, "token: 5000")
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	dc := c.currentDC()
	c.loadConfig(1, fenceDevice+service+" op monitor interval=1s\nlocation home svc 100: "+name(dc))
	c.awaitService(dc)
	c.awaitIdle(1)
	c.signalProcesses(dc, "messagingd", syscall.SIGSTOP)
	c.signalProcesses(dc, "crmd", syscall.SIGKILL)
	c.pause(2500 * time.Millisecond)
	c.signalProcesses(dc, "messagingd", syscall.SIGCONT)
	c.checkNoFencingOrStop(8 * time.Second)
	c.wantRecoveryOfKilledService(dc)
}

// To simulate a hung disk for the DC's saved scheduler inputs, this test replaces the file pe-warn.last with a named
// pipe. The scheduler reads that file the first time that it plans a recovery from a failure.
func TestServiceIsRecoveredEvenIfSavingSchedulerInputHangs(t *testing.T) {
	c := startedCluster(t, fenceDevice+service+" op monitor interval=1s"+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)
	file := c.path(name(c.currentDC()), "var/lib/pacemaker/pengine/pe-warn.last")
	c.check(os.RemoveAll(file))
	c.check(syscall.Mkfifo(file, 0o640))
	c.wantRecoveryOfKilledService(3)
}

// With the mount option nofail, the mount command exits with 0 if the disk is missing.
func TestServiceDoesNotStartWithoutFileSystem(t *testing.T) {
	c := startedCluster(t, fenceDevice)
	c.write("ocf/test/Filesystem", 0o755, "#!/bin/sh\nexec quorate ocf Filesystem \"$@\"\n")
	c.loadConfig(1, service+"\nprimitive fs ocf:test:Filesystem params device=\"LABEL=quorate-absent\" fstype=ext4"+
		" directory="+c.path("data")+" options=defaults,nofail op monitor interval=20s\ngroup both fs svc")
	c.awaitOutput(1, "crm_mon -1", "Failed Resource Actions")
	c.pause(5 * time.Second)
	if log := c.read("actions.log"); strings.Contains(log, "start") {
		t.Errorf("the service was started without its file system:\n%s%s", log, c.run(1, "crm_mon -1"))
	}
}

// Probes are disabled on node1. During maintenance, an administrator restarts the service there with --force-stop and
// --force-start, and bans it from node1. The service must stop on node1 before it starts elsewhere.
func TestForcedRestartWithoutProbesDoesNotDuplicateService(t *testing.T) {
	c := startedCluster(t, fenceDevice+service+"\nlocation home svc resource-discovery=never 100: node1")
	c.awaitService(1)
	c.run(1, "crm -w maintenance on")
	c.run(1, "crm_resource -r svc --force-stop --force")
	c.run(1, "crm_resource -r svc --force-start --force")
	c.awaitIdle(1)
	c.run(1, "crm resource ban svc node1")
	c.run(1, "crm maintenance off")
	c.checkAtMostOneInstance(5 * time.Second)
	c.awaitService(2, 3)
}
