// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that a node is not reset by its watchdog after its controller has crashed and restarted. During the
// restart, a daemon on another node hangs.
func TestRestartedControllerSurvivesHungDaemonOfPeer(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	for title, tt := range map[string]struct {
		daemon string
		onDC   bool
	}{
		"control":              {},
		"controller of the DC": {"crmd", true},
		"controller of a peer": {"crmd", false},
		"CIB daemon of the DC": {"cibd", true},
	} {
		t.Run(title, func(t *testing.T) {
			c := watchdogClusterOnLastNode(t, bin, 3, "")
			dc := c.currentDC()
			restarts, hangs := dc%3+1, (dc+1)%3+1
			if tt.onDC {
				hangs = dc
			}
			c.loadConfig(1, "location home svc 100: "+name(restarts))
			c.awaitService(restarts)
			c.awaitIdle(1)
			if tt.daemon != "" {
				c.signalProcesses(hangs, tt.daemon, syscall.SIGSTOP)
			}
			c.signalProcesses(restarts, "crmd", syscall.SIGKILL)
			isOff := false
			for began := time.Now(); time.Since(began) < 12*time.Second; c.pause(50 * time.Millisecond) {
				if !isOff && strings.Contains(c.read(name(hangs)+".log"), resetMessage) {
					isOff = true
					c.powerOff(hangs)
				}
				if log := c.read(name(restarts) + ".log"); strings.Contains(log, resetMessage) {
					t.Fatalf("%s was reset after %v:\n%s", name(restarts), time.Since(began).Round(time.Second), log[max(len(log)-3000, 0):])
				}
			}
		})
	}
}
