// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that a node is not fenced if its executor crashes during a rollback. The executor of node3
// crashes while a clone instance is starting, and the interrupted start is rolled back with a stop. The executor
// crashes again during that stop. The agent keeps running and completes the stop successfully, so there is no
// reason to fence node3.
func TestExecutorCrashWhileUndoingACloneStartCausesNoFencing(t *testing.T) {
	for _, notify := range []string{"notify=false", "notify=true"} {
		t.Run(notify, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"\nclone db svc meta target-role=Stopped "+notify)
			defer c.logActions()
			c.write("hook-start-node3", 0o644, "touch starting; until [ -e resume ]; do sleep 0.1; done")
			c.write("hook-stop-node3", 0o644, "touch stopping; until [ -e resume ]; do sleep 0.1; done")
			c.run(1, "crm resource start db")
			c.awaitCreation("starting")
			c.restartExecutorOfNode3(syscall.SIGKILL)
			c.awaitCreation("stopping")
			lab.Until(t, limit, "the other instances have started and been notified", func() error {
				isNotified := notify == "notify=false" || strings.Contains(c.read("actions.log"), "notify node1")
				if !isNotified || !c.hasFile("active-node1") || !c.hasFile("active-node2") {
					return errors.New("not yet")
				}
				return nil
			})
			c.restartExecutorOfNode3(syscall.SIGKILL)
			c.write("resume", 0o644, "")
			lab.Until(t, limit, "node3 runs the instance or is fenced", func() error {
				if c.fencings() == 0 && !c.hasFile("active-node3") {
					return errors.New("not yet")
				}
				return nil
			})
			if c.fencings() > 0 {
				t.Errorf("a healthy node was fenced: %q", c.read("fencing.log"))
			}
		})
	}
}
