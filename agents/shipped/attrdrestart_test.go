// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/agents"
)

// This test checks that agents run attrd_updater again if it exits with code 102. attrd_updater returns that code while
// the CIB daemon is restarting. The agents must not fail, because a failed stop would cause the node to be fenced.
func TestAgentActionsSucceedWhileCIBDaemonRestarts(t *testing.T) {
	for _, agent := range []string{"attribute", "SysInfo"} {
		t.Run(agent, func(t *testing.T) {
			dir := fakeTools(t)
			tool := filepath.Join(dir, "attrd_updater")
			text := "#!/bin/sh\nrm " + dir + "/down 2>/dev/null && exit 102\n" + readText(tool) + "\n"
			if err := os.WriteFile(tool, []byte(text), 0o755); err != nil {
				t.Fatal(err)
			}
			r := newResource(t, shippedScript, "pacemaker", agent, nil)
			r.want("start", agents.OK)
			for _, action := range []string{"monitor", "stop", "start"} {
				if err := os.WriteFile(dir+"/down", nil, 0o600); err != nil {
					t.Fatal(err)
				}
				if rc := r.run(action, map[string]time.Duration{"monitor": time.Minute}[action]); rc != agents.OK {
					t.Errorf("%s returned %v: %s", action, rc, r.reason)
				}
			}
		})
	}
}
