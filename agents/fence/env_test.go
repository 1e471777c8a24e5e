// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fence

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// This test checks that a fence agent gets exactly one PCMK_service and one HA_service variable, and that both
// name Pacemaker's fencer. The agent prints its raw environment in order to reveal duplicate entries, because
// programs differ in which of two duplicates they use.
func TestFenceAgentEnvironmentNamesPacemakerFencer(t *testing.T) {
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
