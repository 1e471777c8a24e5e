// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fence

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// This test checks that a fence agent gets the environment variables PCMK_service and HA_service exactly once
// each, and that both contain the name of Pacemaker's fencer. A duplicate entry would be harmful, because some
// programs use the first entry and others use the last. The agent prints its raw environment, which would reveal
// any duplicate.
func TestFenceAgentEnvironmentNamesThePacemakerFencer(t *testing.T) {
	dir := t.TempDir()
	const agent = "#!/bin/sh\ngrep -z _service= /proc/$$/environ | tr '\\0' ' '\n"
	if err := os.WriteFile(filepath.Join(dir, "fence_env"), []byte(agent), 0o755); err != nil {
		t.Fatal(err)
	}
	c := New(Config{Dirs: []string{dir}, Env: []string{"PCMK_service=pacemakerd", "HA_service=pacemakerd"}})
	r := c.Call(t.Context(), Call{Agent: "fence_env", Action: "monitor", Timeout: time.Minute})
	if got, want := string(r.Stdout), "PCMK_service=pacemaker-fenced HA_service=pacemaker-fenced "; got != want {
		t.Errorf("the agent got %q, want %q", got, want)
	}
}
