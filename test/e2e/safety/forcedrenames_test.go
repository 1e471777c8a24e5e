// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

func TestForcedUndoOfRenameDoesNotDuplicateResource(t *testing.T) {
	undoFirstOfTwoRenames(t, "crm -F configure undo ")
}

func TestUndoingTheFirstOfTwoRenamesDoesNotDuplicateResource(t *testing.T) {
	undoFirstOfTwoRenames(t, "cib undo ")
}

// undoFirstOfTwoRenames renames a resource twice, and then tries to undo the first renaming with the given
// command. It checks that the service runs at most once, whether the undo succeeds or is refused.
func undoFirstOfTwoRenames(t *testing.T, undo string) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := startedCluster(t, fenceDevice+"property stop-all-resources=true")
		c.write("ocf/test/service", 0o755, strings.ReplaceAll(c.read("ocf/test/service"), "$OCF_RESKEY_mark", "active"))
		c.loadConfig(1, "primitive svc ocf:test:service")
		c.awaitIdle(1)
		c.run(1, "crm configure rename svc wbe")
		version := c.latestVersion()
		if faulty {
			c.run(1, "crm configure rename wbe web")
		}
		t.Log(c.try(1, undo+version))
		c.awaitIdle(1)
		c.run(1, "crm_attribute -n stop-all-resources -v false")
		c.checkAtMostOneInstance(3 * time.Second)
	})
}

// This test checks that a stopped Heartbeat service is started even if its status message contains the word
// "RUNNING". The script always exits with 0, and its message names the missing file RUNNING_PID.
func TestHeartbeatScriptStartsDespiteMisleadingStatusMessage(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newHookedCluster(t, "")
		file := map[bool]string{false: "PID", true: "RUNNING_PID"}[faulty]
		for _, node := range []string{"node1", "node2", "node3"} {
			c.write(node+"/etc/ha.d/resource.d/app", 0o755, "#!/bin/sh\nf="+c.path("active-"+node)+
				"\ncase $1 in start) touch $f;; stop) rm -f $f;;\n"+
				"status) if [ -e $f ]; then echo app is running; else echo app is stopped, no "+file+" file; fi;; esac\n")
		}
		c.loadConfig(1, "primitive svc heartbeat:app op monitor interval=1s\nprimitive web ocf:test:service params mark=web\ngroup g svc web")
		c.pause(5 * time.Second)
		if len(c.activeNodes()) != 1 {
			t.Errorf("the service runs on %v:\n%s", c.activeNodes(), c.run(1, "crm_mon -1f"))
		}
	})
}
