// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"flag"
	"os"
	osexec "os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/agents/ocf"
)

func TestMain(m *testing.M) {
	exec.ServeSubreaper()
	// The tests mostly wait, so run more of them at once than there are processors.
	_ = flag.Set("test.parallel", "4")
	os.Exit(m.Run())
}

// This test checks that a new executor kills the fence agent of a crashed executor, even if a full file system has
// left the journal empty. The test simulates the crash by starting the new executor while the old executor is
// idle.
func TestLeftoverFenceAgentIsKilledDespiteEmptyJournal(t *testing.T) {
	startFenceAgent := func(e *Executor) (died func(ms int) bool) {
		agent := osexec.CommandContext(t.Context(), "sh", "-c", "echo; sleep 100 & wait")
		agent.Env, agent.SysProcAttr = append(os.Environ(), e.FenceEnv()...), &syscall.SysProcAttr{Setsid: true}
		out, _ := agent.StdoutPipe()
		if err := agent.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			_ = syscall.Kill(-agent.Process.Pid, syscall.SIGKILL)
			_ = agent.Wait()
		})
		_, _ = out.Read(make([]byte, 1))
		return waitDead(t, agent.Process.Pid)
	}
	class := ocf.New(ocf.Config{})
	cfg := config(t, class)
	ours, otherNodes := startFenceAgent(open(t, cfg)), startFenceAgent(open(t, config(t, class)))
	if err := os.Truncate(filepath.Join(cfg.Dir, "journal"), 0); err != nil {
		t.Fatal(err)
	}
	open(t, cfg)
	if !ours(10_000) {
		t.Error("the fence agent of the crashed executor still runs")
	}
	if otherNodes(0) {
		t.Error("the fence agent of another node was killed")
	}
}
