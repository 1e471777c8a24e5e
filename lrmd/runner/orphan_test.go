// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/agents/ocf"
	"github.com/quorate/quorate/lrmd"
)

// forkingAgent is an agent script that starts a child in the agent's process group. It exits with code 0 on
// SIGUSR1. That leaves the child running, because the executor does not kill the children of an agent that
// exits normally.
const forkingAgent = `#!/bin/sh
trap 'exit 0' USR1
while :; do sleep 1000; done >/dev/null 2>&1 &
echo "$$ $!" >"$OCF_RESKEY_fifo"
while :; do sleep 0.05; done
`

// This test checks which processes a new executor kills after the previous executor has crashed. It must kill the
// child processes of an unfinished start action, and no other processes. When an executor dies, its agents usually
// die of SIGPIPE, but their children keep running. The children of a start action could then bring the service up
// after the cluster has stopped it. The test simulates the crash by starting the new executor on a copy of the
// journal.
func TestChildrenOfAgentAreKilledAfterExecutorCrashes(t *testing.T) {
	unchanged := func(line string) string { return line }
	for name, c := range map[string]orphanCase{
		"unfinished start":   {action: "start", edit: unchanged, killed: true},
		"finished start":     {action: "start", edit: unchanged, finished: true},
		"unfinished monitor": {action: "monitor", edit: unchanged},
		"PID reused by another program": {action: "start", edit: func(line string) string {
			return strings.Replace(line, `"boot":"`, `"boot":"other`, 1)
		}},
		"end of the start unreadable": {action: "start", finished: true, edit: func(line string) string {
			return strings.Replace(line, `"ended":true`, "garbage", 1)
		}},
		"journal of release 70c3bf3": {action: "start", edit: func(line string) string {
			return regexp.MustCompile(`,"origin":\{[^}]*\}`).ReplaceAllString(line, "")
		}},
	} {
		t.Run(name, c.run)
	}
}

type orphanCase struct {
	action   string
	finished bool                     // the executor records the agent's exit before the crash
	edit     func(line string) string // changes a line of the journal
	killed   bool                     // the next executor must kill the agent's child
}

func (c orphanCase) run(t *testing.T) {
	dir := t.TempDir()
	installAgent(t, dir, "Fork", forkingAgent)
	cfg := config(t, ocf.New(ocf.Config{Dirs: []string{dir}, Env: os.Environ()}))
	old := open(t, cfg)
	w, err := old.Watch(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	path, line := fifo(t)
	op := lrmd.Op{
		Resource: "a", Agent: lrmd.Agent{Class: "ocf", Provider: "test", Type: "Fork"}, Action: c.action,
		Timeout: time.Hour, Params: map[string]string{"fifo": path},
	}
	if _, err := old.Execute(t.Context(), op); err != nil {
		t.Fatal(err)
	}
	pids := line()
	childDied := waitDead(t, pids[1])
	defer func() {
		if !childDied(0) {
			_ = syscall.Kill(-pids[0], syscall.SIGKILL)
		}
	}()
	for recorded := false; !recorded; {
		_ = old.runInLoop(t.Context(), func() {
			recorded = len(old.procs) > 0
			old.rewrite() // Rewriting the journal must preserve which operation started the process.
		})
	}
	next := cfg
	next.Dir = copyJournal(t, cfg.Dir, c.edit)
	_ = syscall.Kill(pids[0], syscall.SIGUSR1)
	if _, err := w.Next(t.Context()); err != nil {
		t.Fatal(err)
	}
	if c.finished {
		next.Dir = copyJournal(t, cfg.Dir, c.edit)
	}
	open(t, next)
	wait := 0
	if c.killed {
		wait = 30_000
	}
	if got := childDied(wait); got != c.killed {
		t.Errorf("the agent's child was killed: %t, want %t", got, c.killed)
	}
}
