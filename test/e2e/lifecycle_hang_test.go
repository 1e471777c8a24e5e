// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"os"
	"runtime"
	"strconv"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that the cluster recovers a failed service although the DC's controller
// hangs. While the controller hangs, an administrator stops the cluster stack on the DC.
func TestClusterRecoversWhenHungDCIsStopped(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"control", "stop"} {
		t.Run(name, func(t *testing.T) {
			c := clusterWithSlowService(t)
			dc := c.dc()
			other := c.otherNode(dc)
			c.startUnitOn("app", other)
			suspendUntilKilled(t, dc.Processes("crmd")[0])
			if name == "stop" {
				c.run(dc, "systemctl", "stop", "--no-block", "pacemaker")
			}
			c.run(other, "systemctl", "kill", "--signal=KILL", "app")
			c.awaitLine(other, "systemctl show -P ActiveState app", "failed")
			lab.Until(t, 90*time.Second, "app runs again", func() error {
				for _, n := range c.members() {
					if n.Running() && c.try(n, "systemctl", "is-active", "app").Code == 0 {
						return nil
					}
				}
				return fmt.Errorf("app runs nowhere; the DC's controller: %v\n%v",
					c.try(dc, "systemctl", "show", "-p", "MainPID,SubState", "quorate-crmd"), c.try(other, "timeout", "5", "crm_mon", "-1"))
			})
		})
	}
}

// suspendUntilKilled stops all threads of a process until it is killed or the test ends. It does not use SIGSTOP,
// because systemd sends SIGCONT when it stops a unit.
func suspendUntilKilled(t *testing.T, pid int) {
	t.Helper()
	result := make(chan error)
	go func() {
		// This thread is the tracer. It exits together with this goroutine, and its exit lets the traced process
		// continue.
		runtime.LockOSThread()
		tasks, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
		var threads []int
		for _, task := range tasks {
			id, _ := strconv.Atoi(task.Name())
			threads = append(threads, id)
			if err == nil {
				err = unix.PtraceSeize(id)
			}
			if err == nil {
				err = unix.PtraceInterrupt(id)
			}
		}
		result <- err
		for t.Context().Err() == nil {
			// Reap the threads. Until their tracer has done so, systemd cannot see that the process has died.
			for _, id := range threads {
				_, _ = unix.Wait4(id, nil, unix.WALL|unix.WNOHANG, nil)
			}
			time.Sleep(50 * time.Millisecond)
		}
	}()
	if err := <-result; err != nil {
		t.Fatal(err)
	}
}
